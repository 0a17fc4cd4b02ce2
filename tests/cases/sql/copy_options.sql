CREATE TABLE copy_o (a int, b text, g int GENERATED ALWAYS AS (a + 1) STORED);
CREATE VIEW copy_v AS SELECT a FROM copy_o;
COPY copy_nowhere TO stdout;
COPY copy_v TO stdout;
COPY copy_o (a, x) TO stdout;
COPY copy_o (a, a) TO stdout;
COPY copy_o (g) TO stdout;
-- These use \copy: versions of psql differ in whether a refused COPY FROM stdin consumes the script.
\copy copy_o (g) FROM /dev/null
COPY copy_o TO stdout (FORMAT xml);
COPY copy_o TO stdout (FORMAT csv, FORMAT csv);
COPY copy_o TO stdout (COLOUR red);
COPY copy_o TO stdout (DELIMITER 'ab');
COPY copy_o TO stdout (DELIMITER 'a');
COPY copy_o TO stdout (DELIMITER E'\n');
COPY copy_o TO stdout (NULL E'\n');
COPY copy_o TO stdout (DELIMITER ',', NULL 'a,b');
COPY copy_o TO stdout (QUOTE '"');
COPY copy_o TO stdout (FORMAT csv, QUOTE ',');
COPY copy_o TO stdout (FORMAT csv, FORCE_NULL (a));
\copy copy_o FROM /dev/null (FORMAT csv, FORCE_QUOTE (a))
COPY copy_o TO stdout (FORMAT csv, FORCE_QUOTE (x));
COPY copy_o (a) TO stdout (FORMAT csv, FORCE_QUOTE (b));
COPY copy_o TO stdout (FORMAT binary, DELIMITER ',');
COPY copy_o TO stdout (FORMAT binary, HEADER);
COPY copy_o TO stdout (HEADER match);
COPY copy_o TO stdout (HEADER maybe);
COPY copy_o TO stdout WHERE a > 1;
\copy copy_o FROM /dev/null WHERE a > (SELECT 1)
\copy copy_o FROM /dev/null WHERE count(*) > 1
COPY copy_o TO stdout CSV COLOUR;
COPY (INSERT INTO copy_o VALUES (1)) TO stdout;
\copy (SELECT 1) FROM /dev/null
COPY copy_o FROM stdin WITH (ENCODING 'UTF8', FREEZE off);
1	x
\.
SELECT * FROM copy_o;
DROP VIEW copy_v;
DROP TABLE copy_o;

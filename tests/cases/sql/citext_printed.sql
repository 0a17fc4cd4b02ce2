-- A printed definition names the schema of citext's operators if that is not on the search path.
CREATE SCHEMA printed_ext;
CREATE EXTENSION citext SCHEMA printed_ext;
SET search_path = public, printed_ext;
CREATE TABLE people (name citext, note text);
INSERT INTO people VALUES ('Ada', 'x');
CREATE VIEW ranked AS SELECT rank() OVER (), name = 'ADA' AS a, name IN ('ADA', 'b') AS b, name NOT LIKE 'AD%' AS c,
  name = ANY ('{ADA}') AS d, name NOT IN (SELECT 'ADA'::citext) AS e, note = 'X' AS f FROM people;
CREATE VIEW between_them AS SELECT rank() OVER (), name BETWEEN 'ab' AND 'ae' AS a FROM people;
CREATE POLICY own ON people USING (name IN (SELECT first_value(name) OVER () FROM people));
RESET search_path;
SELECT regexp_count(pg_get_viewdef('ranked'), 'OPERATOR\(printed_ext') >= 5, regexp_count(pg_get_viewdef('between_them'), 'OPERATOR\(printed_ext');
SELECT qual LIKE '%OPERATOR(printed_ext.=) ANY%' FROM pg_policies WHERE policyname = 'own';
DO $$ BEGIN EXECUTE 'CREATE VIEW again AS ' || pg_get_viewdef('ranked'); END $$;
TABLE ranked UNION ALL TABLE again;
DROP TABLE people CASCADE;
DROP SCHEMA printed_ext CASCADE;

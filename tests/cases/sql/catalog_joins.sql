-- Every oid that a catalog shows is found in the catalog that it refers to.
CREATE EXTENSION citext;
CREATE EXTENSION pg_trgm;
CREATE TYPE pair AS (a int, b int);
CREATE TABLE joined (p pair, name citext, words tsvector, body text);
CREATE INDEX joined_p ON joined (p);
CREATE INDEX joined_name ON joined USING gin (name gin_trgm_ops);
SELECT indexrelid::regclass::text, opcname FROM pg_index JOIN pg_opclass c ON c.oid = indclass[0]
WHERE indrelid = 'joined'::regclass ORDER BY 1;
INSERT INTO joined (name) VALUES ('Report.PDF'), ('notes.txt');
SELECT name FROM joined WHERE name LIKE '%port.pdf';
SELECT name FROM joined WHERE name::text LIKE '%port.pdf';
SELECT name FROM joined WHERE name::text LIKE '%port.PDF';
SELECT name FROM joined WHERE name = 'REPORT.pdf';
SELECT name FROM joined WHERE name % 'report.pd';
CREATE TRIGGER words BEFORE INSERT ON joined FOR EACH ROW
    EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', body);
SELECT proname, tgfoid::regproc, typname, typtype
FROM pg_trigger JOIN pg_proc p ON p.oid = tgfoid JOIN pg_type t ON t.oid = prorettype
WHERE tgrelid = 'joined'::regclass;
CREATE FUNCTION nothing_of(int, pair, text[]) RETURNS void LANGUAGE plpgsql AS 'BEGIN END';
SELECT oidvectortypes(proargtypes), typname, format_type(prorettype, NULL), lanispl
FROM pg_proc JOIN pg_type t ON t.oid = prorettype JOIN pg_language l ON l.oid = prolang
WHERE proname = 'nothing_of';
SELECT oidvectortypes(''), oidvectortypes('23 25');
SELECT name, version, trusted, schema, requires FROM pg_available_extension_versions
WHERE installed AND name IN ('citext', 'plpgsql') ORDER BY 1;
SELECT (SELECT count(*) FROM pg_prepared_xacts), (SELECT count(*) FROM pg_stat_user_functions);
CREATE VIEW renamed AS SELECT a.name FROM joined a JOIN joined b ON a.body = b.body
WHERE a.name = 'x';
ALTER TABLE joined RENAME body TO content;
SET search_path = '';
SELECT pg_get_viewdef('public.renamed') LIKE '%OPERATOR(public.=)%';
RESET search_path;
DROP VIEW renamed;
DROP TABLE joined;
DROP FUNCTION nothing_of;
DROP TYPE pair;
DROP EXTENSION citext, pg_trgm;

-- A definition names the schema of pg_trgm's operators if that is not on the path, as in a dump.
CREATE SCHEMA tgs;
CREATE EXTENSION pg_trgm SCHEMA tgs;
SET search_path = tgs;
CREATE TABLE t (n int, name varchar CHECK (name <-> 'smyth' < 2));
CREATE INDEX by_distance ON t ((name <-> 'smyth'));
CREATE VIEW v AS SELECT n % 2 AS odd FROM t
    WHERE name % 'smyth' AND name % ANY ('{smith}') AND name % ANY (SELECT 'smith');
CREATE FUNCTION f(a text) RETURNS bool RETURN a % 'smyth' AND a % ANY (SELECT 'smith');
SELECT pg_get_indexdef('by_distance'::regclass);
SET search_path = '';
SELECT pg_get_indexdef('tgs.by_distance'::regclass);
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conrelid = 'tgs.t'::regclass;
SELECT regexp_count(pg_get_viewdef('tgs.v'), 'OPERATOR\(tgs.%\)'),
       regexp_count(pg_get_functiondef('tgs.f'::regproc), 'OPERATOR\(tgs.%\)');
SELECT pg_get_functiondef('tgs.f'::regproc) \gexec
SELECT pg_get_viewdef('tgs.v') \gexec
SELECT tgs.f('smith');
RESET search_path;
SET client_min_messages = warning;
DROP SCHEMA tgs CASCADE;

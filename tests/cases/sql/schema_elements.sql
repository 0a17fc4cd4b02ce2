-- CREATE SCHEMA with objects in it.
CREATE TABLE se_t (outside int);
CREATE SCHEMA se CREATE VIEW v AS SELECT inside FROM se_t CREATE INDEX i ON se_t (inside) CREATE TABLE se_t (inside int DEFAULT nextval('n')) CREATE SEQUENCE se.n START 7;
INSERT INTO se.se_t DEFAULT VALUES;
SELECT * FROM se.v;
SELECT relname FROM pg_class WHERE relnamespace = 'se'::regnamespace ORDER BY 1;
SELECT count(outside) FROM se_t;
CREATE SCHEMA se2 CREATE TABLE a (x int) CREATE VIEW b AS SELECT y FROM a;
CREATE SCHEMA se2 CREATE TABLE public.a (x int);
CREATE SCHEMA se2 CREATE TEMP TABLE a (x int);
CREATE SCHEMA IF NOT EXISTS se2 CREATE TABLE a (x int);
BEGIN;
CREATE SCHEMA se2 CREATE TABLE a (x int);
SELECT count(*) FROM se2.a;
ROLLBACK;
SELECT count(*) FROM pg_namespace WHERE nspname = 'se2';
DROP SCHEMA se CASCADE;
DROP TABLE se_t;

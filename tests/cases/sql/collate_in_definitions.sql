-- A definition refuses a collation that does not exist, as an expression does.
CREATE TABLE t (name text COLLATE "no such");
CREATE TABLE t (name text COLLATE pg_catalog."default", code text COLLATE "POSIX");
ALTER TABLE t ADD other text COLLATE "no such";
ALTER TABLE t ALTER name TYPE text COLLATE "no such";
ALTER TABLE t ALTER name TYPE text COLLATE "C";
CREATE INDEX ON t (name COLLATE "no such");
CREATE INDEX ON t (name COLLATE "C");
CREATE DOMAIN d AS text COLLATE "no such";
CREATE TYPE c AS (a text COLLATE "no such");
DROP TABLE t;

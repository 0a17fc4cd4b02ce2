-- Definitions that are printed otherwise than they were written. They must not change again.
CREATE TABLE t (a int PRIMARY KEY, b text);
CREATE TYPE mood AS ENUM ('ok');
CREATE FUNCTION f(int) RETURNS int RETURN 1;
CREATE FUNCTION f(mood) RETURNS int RETURN 2;
CREATE FUNCTION caller(x int) RETURNS int RETURN f(x) + f('ok'::mood);
CREATE VIEW overloaded AS SELECT f(a), rank() OVER () FROM t;
CREATE VIEW listed (x) AS SELECT DISTINCT ON (a) a FROM t;
CREATE DOMAIN short AS varchar(20);
CREATE VIEW to_domain AS SELECT 'abc'::short AS x, b::short AS y FROM t;
CREATE TABLE l (a int);
CREATE FUNCTION all_t() RETURNS SETOF t LANGUAGE sql AS 'TABLE public.t';
CREATE VIEW common AS SELECT count(*) FROM l NATURAL JOIN all_t();
ALTER TABLE l ADD later int;
ALTER TABLE t ADD later int;
CREATE TABLE named (r regclass DEFAULT 't_pkey' CHECK (r = 't_pkey'::regclass));
INSERT INTO named DEFAULT VALUES;
CREATE VIEW outer_name AS SELECT FROM t WHERE EXISTS (SELECT FROM l WHERE b = 'x');
ALTER TABLE l ADD b text;

-- The expressions of a new table may name the table itself. Dumps do so.
CREATE SCHEMA own_a;
CREATE SCHEMA own_b;
SET search_path = own_a, own_b;
CREATE TABLE own_b.t (i int);
CREATE TABLE t (me regclass DEFAULT 't', other regclass DEFAULT 'own_b.t',
  both_ regclass[] DEFAULT '{own_a.t,own_b.t}', g oid GENERATED ALWAYS AS ('t'::regclass) STORED,
  CHECK (me = 'own_a.t'::regclass));
CREATE TABLE own_a.u (i int);
CREATE TABLE own_b.u (earlier regclass DEFAULT 'u', me regclass DEFAULT 'own_b.u');
CREATE TABLE own_b.pg_class (builtin regclass DEFAULT 'pg_class');
CREATE TABLE public.off_path (me regclass DEFAULT 'off_path');
CREATE TEMP TABLE t (me regclass DEFAULT 't', too regclass DEFAULT 'pg_temp.t');
INSERT INTO t DEFAULT VALUES RETURNING me = tableoid, too = tableoid;
DROP TABLE pg_temp.t;
RESET search_path;
ALTER TABLE own_a.t RENAME TO renamed;
INSERT INTO own_a.renamed DEFAULT VALUES RETURNING me, other, both_, g = tableoid;
INSERT INTO own_a.renamed (me) VALUES ('own_b.t');
INSERT INTO own_b.u DEFAULT VALUES RETURNING *;
INSERT INTO own_b.pg_class DEFAULT VALUES RETURNING *;
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef
  WHERE adrelid = 'own_a.renamed'::regclass AND adnum < 4 ORDER BY adnum;
DROP TABLE own_b.t;
DROP TABLE own_a.renamed;
DROP SCHEMA own_a, own_b CASCADE;

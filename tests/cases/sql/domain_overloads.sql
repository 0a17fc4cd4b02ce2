-- A value of a domain's base type is not an exact match for the domain.
CREATE DOMAIN dm AS varchar;
CREATE TABLE t (v varchar PRIMARY KEY, d dm);
INSERT INTO t VALUES ('a', 'b');
CREATE FUNCTION ov(dm) RETURNS text LANGUAGE sql AS $$ SELECT 'domain' $$;
SELECT ov(v) FROM t;
CREATE FUNCTION ov(text) RETURNS text LANGUAGE sql AS $$ SELECT 'text' $$;
SELECT ov(v), ov(d), ov(v::dm), ov(d::varchar), ov('x') FROM t;
SELECT ov(d) FROM (SELECT d FROM t) s;
DROP FUNCTION ov(dm), ov(text);
DROP TABLE t;
DROP DOMAIN dm;

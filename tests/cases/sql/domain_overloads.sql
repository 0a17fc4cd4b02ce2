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
-- The fields of an anonymous row keep their domains in a record variable and behind a subquery.
CREATE DOMAIN above AS int CHECK (VALUE > 0);
CREATE TABLE t (n int, a above);
INSERT INTO t VALUES (1, 2);
CREATE FUNCTION which(int) RETURNS text LANGUAGE sql AS $$ SELECT 'int' $$;
CREATE FUNCTION which(above) RETURNS text LANGUAGE sql AS $$ SELECT 'above' $$;
CREATE FUNCTION outputs(OUT n int, OUT a above) LANGUAGE sql AS 'TABLE t';
CREATE FUNCTION fields() RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
    r record := ROW(1, 2::above);
    s record;
BEGIN
    RETURN NEXT which(r.f1) || which(r.f2) || pg_typeof(r.f2);
    s := r;
    RETURN NEXT which(s.f2);
    r := ROW(1, 2);
    RETURN NEXT which(r.f2);
    r := outputs();
    RETURN NEXT which(r.n) || which(r.a);
    r := (SELECT x FROM (SELECT a, n FROM t) x);
    RETURN NEXT which(r.n) || which(r.a);
    BEGIN
        s.f2 := -1;
    EXCEPTION WHEN check_violation THEN
        RETURN NEXT 'checked';
    END;
END $$;
SELECT fields() FROM generate_series(1, 2);
SELECT which((r).f1), which((r).f2) FROM (SELECT ROW(n, a) AS r FROM t) x;
WITH w AS (SELECT ROW(n, a) AS r FROM t) SELECT which((r).f2) FROM (SELECT r FROM w) x;
SELECT (SELECT which((r).a)) FROM (SELECT y AS r FROM (SELECT n, a FROM t) y) x;
DROP FUNCTION fields, outputs, which(int), which(above);
DROP TABLE t;
DROP DOMAIN above;

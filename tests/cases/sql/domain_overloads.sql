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
-- A row takes the domains along, wherever it goes.
CREATE DOMAIN above AS int CHECK (VALUE > 0);
CREATE TABLE t (n int, a above);
CREATE TEMP TABLE own (n int, a above);
CREATE VIEW v AS TABLE t;
INSERT INTO t VALUES (1, 2);
INSERT INTO own TABLE t;
CREATE FUNCTION field(r record) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    type text := pg_typeof(r.a);
BEGIN
    r.a := -1;
    RETURN type;
EXCEPTION WHEN check_violation THEN
    RETURN type || ' checked';
END $$;
CREATE FUNCTION by_columns() RETURNS record LANGUAGE sql AS 'TABLE t';
CREATE FUNCTION by_row() RETURNS record LANGUAGE sql AS 'SELECT v FROM v';
CREATE FUNCTION by_variable() RETURNS record LANGUAGE plpgsql AS $$
DECLARE r t := (1, 2); BEGIN RETURN r; END $$;
CREATE FUNCTION by_outputs(x anyelement, OUT n int, OUT a anyelement) LANGUAGE sql AS 'SELECT 1, x';
SELECT field(t), field(v), field(own), field(t::record), field(x) FROM t, v, own, (TABLE t) x;
SELECT field(by_columns()), field(by_row()), field(by_variable()), field(by_outputs(2::above));
SELECT field(CASE WHEN x.n = 1 THEN x ELSE y END), field(coalesce(x, y)), field((ARRAY[x, y])[1])
FROM (TABLE t) x, (SELECT n, 5 AS a FROM t) y;
SELECT field(r) FROM (SELECT x AS r FROM (TABLE t) x UNION ALL SELECT by_row()) u;
SELECT field(r) FROM (TABLE t) x, LATERAL (VALUES (x), (by_row())) u (r);
SELECT pg_typeof((r).f2) FROM (SELECT ROW(n, a) AS r FROM t UNION ALL SELECT ROW(3, 4) LIMIT 1) x;
SELECT (r).f2 FROM (SELECT ROW(n, a) AS r FROM t UNION ALL SELECT ROW(3, -4)) x;
SELECT pg_typeof((r).f2) FROM (SELECT r FROM (SELECT ROW(n, a) AS r FROM t) x GROUP BY r) y;
WITH RECURSIVE w (r, i) AS (SELECT ROW(n, a), 1 FROM t UNION ALL SELECT ROW(3, 4), 2 FROM w WHERE i = 1)
SELECT * FROM w;
CREATE FUNCTION nested() RETURNS SETOF text LANGUAGE plpgsql AS $$
DECLARE
    r record := ROW(by_columns());
BEGIN
    RETURN NEXT field(r.f1);
    SELECT t AS whole INTO r FROM t;
    RETURN NEXT field(r.whole);
    FOREACH r IN ARRAY ARRAY[ROW(2::above)] LOOP
        RETURN NEXT pg_typeof(r.f1);
    END LOOP;
END $$;
SELECT nested();
CREATE TABLE seen (what text);
CREATE FUNCTION look() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    r record := coalesce(new, old);
BEGIN
    new.n := 1;
    INSERT INTO seen VALUES (field(r) || ', ' || field(new));
    RETURN new;
END $$;
CREATE TRIGGER look BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION look();
CREATE TRIGGER look INSTEAD OF INSERT ON v FOR EACH ROW EXECUTE FUNCTION look();
INSERT INTO t VALUES (5, 6);
INSERT INTO v VALUES (5, 6);
TABLE seen;
DROP TABLE own;
DROP TABLE t, seen CASCADE;
DROP FUNCTION field, by_columns, by_row, by_variable, by_outputs, nested, look;
DROP DOMAIN above;

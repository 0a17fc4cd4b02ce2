-- CREATE TABLE AS keeps the domain of a column or of a cast, unless a cast takes it away.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE DOMAIN code AS varchar(2);
CREATE TABLE t (p positive, ps positive[], c code);
INSERT INTO t VALUES (1, '{1}', 'ab');
CREATE VIEW v AS SELECT p, p::int AS n FROM t;
CREATE TABLE a AS SELECT *, p::int AS n, p + 1 AS m, 2::positive AS q, c::varchar(2) AS d FROM t;
CREATE TABLE b AS SELECT p, n, p::int AS m FROM v;
CREATE TABLE c AS WITH w AS (SELECT p FROM t) SELECT w.p, s.p::int AS n FROM w, (SELECT p FROM t) s ORDER BY 1;
CREATE TABLE d AS SELECT p FROM t UNION ALL SELECT -1;
SELECT attrelid::regclass, attname, format_type(atttypid, atttypmod) FROM pg_attribute
WHERE attrelid IN ('a'::regclass, 'b'::regclass, 'c'::regclass, 'd'::regclass) AND attnum > 0 ORDER BY attrelid::regclass::text, attnum;
SELECT * FROM a;
INSERT INTO a (p) VALUES (-1);
INSERT INTO a (ps) VALUES ('{-1}');
INSERT INTO a (c) VALUES ('abc');
INSERT INTO a (n) VALUES (-1);
DO $$ DECLARE k int = 1; BEGIN CREATE TABLE e AS SELECT p, k FROM t WHERE p = k; END $$;
PREPARE s(int) AS SELECT p, $1 AS k FROM t;
CREATE TABLE f AS EXECUTE s(1);
INSERT INTO e VALUES (-1);
INSERT INTO f VALUES (-1);
CREATE TABLE g AS SELECT p, coalesce(p, p) AS c, coalesce(p, 1) AS n, (SELECT p FROM t) AS s, greatest(p, p) AS m,
    CASE WHEN p > 1 THEN p ELSE p END AS k, CASE WHEN p > 1 THEN p END AS l FROM (SELECT p FROM t UNION SELECT p FROM t) u;
SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = 'g'::regclass AND attnum > 0 ORDER BY attnum;
DROP TABLE g;
CREATE TABLE g AS WITH RECURSIVE r AS (SELECT p FROM t UNION SELECT p FROM r) TABLE r;
DROP TABLE g;
DO $$ DECLARE r t%ROWTYPE; BEGIN SELECT -1, NULL, NULL INTO r; END $$;
DO $$ DECLARE r t%ROWTYPE; BEGIN FOR r IN SELECT 1, '{-1}'::int[], NULL LOOP END LOOP; END $$;
DROP VIEW v;
DROP TABLE t;
DROP DOMAIN positive;
DROP TABLE a, b, c, d, e, f;
DROP DOMAIN positive, code;
-- DEFAULT NULL overrides the default of a domain, so the catalog and dumps must show it.
CREATE DOMAIN preset AS text DEFAULT 'z';
CREATE TABLE overriding (a preset DEFAULT NULL, b preset, c text DEFAULT NULL);
SELECT adnum, pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'overriding'::regclass;
CREATE VIEW passing AS SELECT b FROM overriding;
ALTER VIEW passing ALTER b SET DEFAULT NULL;
SELECT pg_get_expr(adbin, adrelid) FROM pg_attrdef WHERE adrelid = 'passing'::regclass;
INSERT INTO passing DEFAULT VALUES RETURNING b IS NULL;
DROP VIEW passing;
DROP TABLE overriding;
DROP DOMAIN preset;

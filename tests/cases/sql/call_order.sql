-- A volatile function sees the rows of its statement also when a stable one calls it.
CREATE TABLE co_t (k int, n bigint);
CREATE FUNCTION co_count() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM co_t';
CREATE FUNCTION co_wrap() RETURNS bigint LANGUAGE sql STABLE AS 'SELECT co_count()';
INSERT INTO co_t VALUES (1, co_wrap()), (2, co_wrap()), (3, co_wrap()) RETURNING n;
INSERT INTO co_t SELECT i, co_wrap() FROM generate_series(4, 6) i RETURNING n;
UPDATE co_t SET n = co_wrap() WHERE k = 1 RETURNING n;
-- A domain is checked before its row leaves a partition.
CREATE FUNCTION co_ok(v int) RETURNS bool LANGUAGE plpgsql AS 'BEGIN RETURN v = 0 OR v = (SELECT count(*) FROM co_p); END';
CREATE DOMAIN co_d AS int CHECK (co_ok(VALUE));
CREATE TABLE co_p (k int, v co_d) PARTITION BY LIST (k);
CREATE TABLE co_p1 PARTITION OF co_p FOR VALUES IN (1);
CREATE TABLE co_p2 PARTITION OF co_p DEFAULT;
INSERT INTO co_p VALUES (1, 0), (2, 0), (3, 0);
UPDATE co_p SET k = 4, v = k + 1 WHERE k = 1;
UPDATE co_p SET k = 4, v = k + 2 WHERE k = 1;
-- The name alone does not say which overload is meant.
SELECT 'co_ok'::regproc;
CREATE FUNCTION co_ok(text) RETURNS bool RETURN true;
SELECT 'co_ok'::regproc;
SELECT to_regproc('co_ok') IS NULL;
DROP TABLE co_t, co_p;
DROP DOMAIN co_d;
DROP FUNCTION co_count, co_wrap, co_ok(int), co_ok(text);

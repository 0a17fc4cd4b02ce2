-- A volatile call matches the same expression in another clause, and runs once for both.
CREATE TABLE t (n int PRIMARY KEY);
INSERT INTO t VALUES (1), (2), (11);
CREATE FUNCTION bucket(i int) RETURNS int LANGUAGE plpgsql AS 'BEGIN RETURN i / 10; END';
CREATE SEQUENCE s;
SELECT bucket(n), count(*) FROM t GROUP BY bucket(n) ORDER BY bucket(n);
SELECT bucket(n) + 1, count(*) FROM t GROUP BY bucket(n) HAVING bucket(n) > 0;
SELECT bucket(n), count(*) FROM t GROUP BY 1 ORDER BY bucket(n) DESC;
SELECT bucket(n), grouping(bucket(n)), count(*) FROM t GROUP BY ROLLUP (bucket(n)) ORDER BY 1;
SELECT count(*) FROM t GROUP BY GROUPING SETS ((bucket(n)), (bucket(n), n)) ORDER BY bucket(n), 1;
SELECT DISTINCT bucket(n) FROM t ORDER BY bucket(n);
SELECT DISTINCT ON (bucket(n)) n FROM t ORDER BY bucket(n), n DESC;
SELECT array_agg(DISTINCT bucket(n) ORDER BY bucket(n) DESC) FROM t;
SELECT DISTINCT sum(bucket(n)) FROM t ORDER BY sum(bucket(n));
SELECT DISTINCT rank() OVER (ORDER BY bucket(n)) FROM t ORDER BY rank() OVER (ORDER BY bucket(n));
SELECT bucket(n + 1) FROM t GROUP BY bucket(n);
CREATE VIEW v AS SELECT bucket(n), count(*) FROM t GROUP BY 1;
SELECT pg_get_viewdef('v') AS definition \gset
CREATE VIEW restored AS :definition
SELECT * FROM restored ORDER BY 1;
SELECT nextval('s') FROM t ORDER BY nextval('s') DESC;
SELECT nextval('s') FROM t GROUP BY nextval('s'), nextval('s') ORDER BY 1;
SELECT array_agg(nextval('s') ORDER BY nextval('s') DESC) FROM t;
SELECT sum(nextval('s')) FROM t ORDER BY sum(nextval('s'));
-- Separate targets and aggregates run separately.
SELECT nextval('s'), nextval('s') FROM t GROUP BY 1, 2 ORDER BY 1;
SELECT sum(nextval('s')) <> sum(nextval('s')) FROM t;
SELECT currval('s');
DROP VIEW v, restored;
DROP SEQUENCE s;
DROP FUNCTION bucket;
DROP TABLE t;

-- t.* of an outer query, and in rows that are compared.
CREATE TABLE sw (f int PRIMARY KEY, t int);
INSERT INTO sw VALUES (1, 2), (2, NULL), (3, 3);
SELECT x.* FROM sw, LATERAL (SELECT sw.*) x ORDER BY 1;
SELECT f FROM sw WHERE EXISTS (SELECT sw.*) ORDER BY 1;
SELECT x.* FROM sw, (SELECT sw.*) x;
SELECT f, (SELECT count(*) FROM (SELECT o.*, i.f AS g FROM sw i) j WHERE j.t = g) FROM sw o ORDER BY 1;
SELECT (SELECT o.*) FROM (SELECT f FROM sw) o GROUP BY f ORDER BY 1;
SELECT (SELECT o.*) FROM (SELECT f FROM sw) o GROUP BY f + 1;
CREATE VIEW swv AS SELECT x.* FROM sw, LATERAL (SELECT sw.*) x WHERE ROW(sw.*) < ROW(3, 3);
SELECT ROW(x.*) = ROW(y.*) FROM (SELECT 1, NULL::int) x, (SELECT 1, NULL::int) y;
SELECT f, ROW(sw.*) = ROW(1, 2), ROW(sw.*, 5) < (2, 1, 1), ROW(sw.*) IN ((3, 3), (2, 2)), ROW(sw.*) IN (SELECT 1, 2), ROW(sw.*) = (SELECT 3, 3) FROM sw ORDER BY 1;
SELECT ROW(sw.*) = ROW(1) FROM sw;
ALTER TABLE sw ADD later int;
SELECT * FROM swv ORDER BY 1;
SELECT percentile_cont(0.3) WITHIN GROUP (ORDER BY f * interval '1 mon'), percentile_cont(ARRAY[0, 0.75, NULL]) WITHIN GROUP (ORDER BY t * interval '1 s') FROM sw;
SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY later * interval '1 s'), percentile_cont(0.5) WITHIN GROUP (ORDER BY f) FROM sw;
DROP VIEW swv;
DROP TABLE sw;

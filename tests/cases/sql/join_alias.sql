-- Aliases of joins.
CREATE TABLE ja (id int PRIMARY KEY, x text, old int);
CREATE TABLE jb (id int, y text);
INSERT INTO ja VALUES (1, 'a', 10), (2, 'b', 20);
INSERT INTO jb VALUES (2, 'c'), (3, 'd');
SELECT j.* FROM (ja JOIN jb USING (id)) j;
SELECT p, q, j.y FROM (ja FULL JOIN jb USING (id)) AS j (p, q) ORDER BY j.p;
SELECT j FROM (ja LEFT JOIN jb ON ja.id = jb.id) j ORDER BY x;
SELECT ja.x FROM (ja JOIN jb USING (id)) j;
SELECT j.id FROM (ja CROSS JOIN jb) j;
SELECT * FROM (ja CROSS JOIN jb) j (a, b, c, d, e, f);
SELECT * FROM (ja CROSS JOIN jb) j, jb j;
SELECT * FROM jb j, (ja CROSS JOIN jb) j;
SELECT ja.id, j.y FROM ja, (ja JOIN jb USING (id)) j ORDER BY 1;
SELECT j.y, ja.x FROM (ja JOIN jb USING (id)) j JOIN ja ON ja.id < j.id;
SELECT k.* FROM ((ja JOIN jb USING (id)) j (n) JOIN jb ON jb.id > n) k;
SELECT u.id, ja.id, u FROM ja FULL JOIN jb USING (id) AS u ORDER BY 1;
SELECT u.x FROM ja JOIN jb USING (id) AS u;
SELECT * FROM ja JOIN jb USING (id) AS ja;
SELECT x, count(*) FROM (ja CROSS JOIN jb) j GROUP BY j.x ORDER BY 1;
-- What a subquery takes of a merged column has to be there first.
SELECT id, l.n FROM ja FULL JOIN jb USING (id), LATERAL (SELECT id * 2 AS n) l ORDER BY 1;
SELECT n FROM (ja FULL JOIN jb USING (id)) j, LATERAL generate_series(j.id, 2) n ORDER BY 1;
-- In a view the names keep their columns, whatever the tables get.
CREATE VIEW jv AS SELECT e, b FROM (ja CROSS JOIN jb) j (a, b, c, d, e);
CREATE VIEW jw AS SELECT * FROM (ja FULL JOIN jb USING (id)) j;
ALTER TABLE ja ADD COLUMN y int;
SELECT * FROM jv ORDER BY 1, 2;
SELECT * FROM jw ORDER BY 1;
SELECT pg_get_viewdef('jv') AS v, pg_get_viewdef('jw') AS w \gset
CREATE VIEW jv2 AS :v
;
CREATE VIEW jw2 AS :w
;
SELECT * FROM jv2 ORDER BY 1, 2;
SELECT * FROM jw2 ORDER BY 1;
DROP VIEW jv, jw, jv2, jw2;
DROP TABLE ja, jb;

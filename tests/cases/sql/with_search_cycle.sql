-- SEARCH and CYCLE of recursive queries
CREATE TABLE edge (f int, t int, label text);
INSERT INTO edge VALUES (1, 2, 'a'), (1, 3, 'b'), (2, 3, 'c'), (1, 4, 'd'), (4, 5, NULL);
WITH RECURSIVE walk (f, t, label) AS (SELECT * FROM edge WHERE f = 1 UNION ALL SELECT e.* FROM edge e, walk w WHERE e.f = w.t)
    SEARCH DEPTH FIRST BY f, t SET seq SELECT * FROM walk ORDER BY seq;
WITH RECURSIVE walk AS (SELECT * FROM edge WHERE f = 1 UNION SELECT e.* FROM walk JOIN edge e ON e.f = walk.t)
    SEARCH BREADTH FIRST BY t, label SET seq SELECT * FROM walk ORDER BY seq;
INSERT INTO edge VALUES (5, 1, 'back');
WITH RECURSIVE walk AS (SELECT * FROM edge WHERE f = 4 UNION ALL SELECT e.* FROM edge e, walk w WHERE e.f = w.t)
    CYCLE f, label SET closed USING path SELECT * FROM walk ORDER BY path;
WITH RECURSIVE walk AS (SELECT f, t FROM edge WHERE f = 4 UNION SELECT e.f, e.t FROM edge e, walk w WHERE e.f = w.t AND closed = 'N')
    SEARCH BREADTH FIRST BY f, t SET seq CYCLE t SET closed TO 'Y' DEFAULT 'N' USING path SELECT *, pg_typeof(closed) FROM walk ORDER BY seq;
-- the recursive term gets the types of the first one, and no star there shows the new columns
WITH RECURSIVE n (i, s) AS (VALUES (1::bigint, 1.5) UNION ALL SELECT i % 3 + 1, NULL FROM n) CYCLE i, s SET m TO 1 DEFAULT 0 USING p SELECT * FROM n;
WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT * FROM n) SEARCH DEPTH FIRST BY i SET s SELECT * FROM n LIMIT 3;
WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 2) SEARCH BREADTH FIRST BY i SET s CYCLE i SET m USING p SELECT to_json(s), to_json(p) FROM n;
SELECT x, (WITH RECURSIVE n (i) AS (SELECT x UNION ALL SELECT (i + x) % 6 FROM n) CYCLE i SET m USING p SELECT max(cardinality(p)) FROM n) FROM generate_series(1, 3) x;
CREATE VIEW v AS WITH RECURSIVE walk AS (SELECT * FROM edge WHERE f = 5 UNION ALL SELECT e.* FROM edge e, walk w WHERE e.f = w.t)
    SEARCH DEPTH FIRST BY t SET seq CYCLE f SET closed TO 1 DEFAULT 0 USING path SELECT f, t, closed, path::text FROM walk ORDER BY seq;
CREATE VIEW dated AS WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i FROM n) CYCLE i SET m TO date '2020-01-01' DEFAULT date '2021-01-01' USING p SELECT m FROM n;
SELECT * FROM dated;
ALTER TABLE edge ADD more int;
SELECT * FROM v;
SELECT 'CREATE VIEW v2 AS' || ' ' || pg_get_viewdef('v') \gexec
SELECT count(*) FROM v JOIN v2 USING (f, t, closed, path);
WITH n (i) AS (SELECT 1) SEARCH DEPTH FIRST BY i SET s SELECT * FROM n;
WITH RECURSIVE n (i) AS (SELECT 1 UNION SELECT 2) CYCLE i SET m USING p SELECT * FROM n;
WITH RECURSIVE n (i) AS (SELECT 1 UNION SELECT i FROM n) SEARCH DEPTH FIRST BY k SET s SELECT * FROM n;
WITH RECURSIVE n (i) AS (SELECT 1 UNION SELECT i FROM n) SEARCH DEPTH FIRST BY i, i SET s SELECT * FROM n;
WITH RECURSIVE n (i) AS (SELECT 1 UNION SELECT i FROM n) SEARCH WIDTH FIRST BY i SET s SELECT * FROM n;
WITH RECURSIVE n (i) AS (SELECT 1 UNION SELECT i FROM n) CYCLE i SET m USING m SELECT * FROM n;
WITH RECURSIVE n (i) AS (SELECT 1 UNION SELECT i FROM n) CYCLE i SET m TO true DEFAULT 5 USING p SELECT * FROM n;
WITH RECURSIVE n (i) AS (SELECT 1 UNION SELECT i FROM (SELECT i FROM n) inside) CYCLE i SET m USING p SELECT * FROM n;
WITH RECURSIVE n (i) AS (SELECT 1 UNION (SELECT i FROM n UNION SELECT 2)) CYCLE i SET m USING p SELECT * FROM n;
WITH RECURSIVE n (j) AS (SELECT '1'::json UNION ALL SELECT j FROM n) CYCLE j SET m USING p SELECT * FROM n;
SELECT 1 AS search, search.search FROM (SELECT 2 search) search;
DROP VIEW v, v2, dated;
DROP TABLE edge;

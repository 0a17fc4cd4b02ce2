-- Work that the planner drops or postpones must not change an answer or lose an effect.
CREATE TABLE f (id int PRIMARY KEY, ns int, path text, name varchar(20), size int);
INSERT INTO f SELECT i, nullif(i % 4, 3), nullif('/d/' || i, '/d/7'), 'n' || i % 5, i * 7 % 13
    FROM generate_series(1, 12) i;
CREATE INDEX ON f (ns);
CREATE INDEX ON f (path);
CREATE INDEX ON f (lower(name));
CREATE SEQUENCE s;
-- NULL counts as false only where nothing negates or tests it.
PREPARE arms(int, text) AS SELECT
    (SELECT count(*) FROM f WHERE id = $1 OR path LIKE $2),
    (SELECT count(*) FROM f WHERE NOT (id = $1 OR path LIKE $2)),
    (SELECT count(*) FROM f WHERE (id = $1 OR path LIKE $2) IS NULL),
    (SELECT count(*) FROM f WHERE (id = $1 AND starts_with(path, $2)) IS NOT FALSE),
    (SELECT count(*) FROM f WHERE id = 2 OR (ns = 1 AND (path ILIKE $2 OR id = $1))),
    (SELECT count(*) FROM f WHERE concat(path, $2) = '/d/5'),
    (SELECT count(*) FROM f a FULL JOIN f b ON a.id = b.id AND (a.id = $1 OR b.path LIKE $2));
EXECUTE arms(5, NULL);
EXECUTE arms(NULL, '/d/1%');
EXECUTE arms(NULL, NULL);
SELECT count(*) FROM f WHERE id NOT IN (1, NULL);
SELECT count(*) FROM f WHERE NOT (id NOT IN (1, NULL));
SELECT count(*) FROM f WHERE (id NOT IN (1, NULL)) IS NULL;
PREPARE sorted(smallint) AS
    SELECT id FROM f ORDER BY CASE $1 WHEN 1 THEN size WHEN 2.0 THEN -id ELSE id END, id LIMIT 3;
EXECUTE sorted(1);
EXECUTE sorted(2);
EXECUTE sorted(NULL);
-- Casts between text and varchar
SELECT id FROM f WHERE path::varchar = '/d/5' OR path::varchar(4) = '/d/1' ORDER BY 1;
SELECT id FROM f WHERE path::varchar LIKE '/d/1%' AND lower(name::text::varchar) = 'n1' ORDER BY 1;
SELECT id FROM f WHERE path::varchar::bpchar = '/d/5  ';
-- Subqueries after the sort
SELECT id, (SELECT count(*) FROM f g WHERE g.ns = f.ns AND g.path < f.path) FROM f
    ORDER BY size, id LIMIT 3 OFFSET 1;
SELECT ns, (SELECT max(id) + sum(f.size) FROM f g WHERE g.ns = f.ns) FROM f GROUP BY ns
    ORDER BY sum(size), ns LIMIT 2;
SELECT ns, (SELECT min(id) FROM f g WHERE g.ns = f.ns) FROM f
    ORDER BY ns + 0 FETCH FIRST 1 ROW WITH TIES;
SELECT id, rank() OVER (ORDER BY id) + (SELECT count(*) FROM f g WHERE g.id < f.size) FROM f
    ORDER BY size LIMIT 2;
SELECT id, (SELECT g.id FROM f g WHERE g.ns = 1 AND f.id > 1) FROM f ORDER BY id + 0 LIMIT 1;
-- Unused columns
SELECT count(*) FROM (SELECT id, (SELECT g.id FROM f g WHERE g.ns = f.ns) FROM f) q;
SELECT count(*) FROM (SELECT DISTINCT ns, name FROM f) q;
SELECT count(*) FROM (SELECT ns, name FROM f UNION SELECT ns, path FROM f) q;
SELECT count(ns) FROM (SELECT ns, name FROM f UNION ALL SELECT DISTINCT ns, name FROM f) q;
SELECT id FROM (SELECT id, size FROM f UNION ALL SELECT -id, id FROM f ORDER BY 2, 1 LIMIT 3) q;
SELECT id FROM (SELECT DISTINCT ON (ns) id, ns, size FROM f ORDER BY ns, size) q ORDER BY 1;
SELECT count(*) FROM (SELECT id, generate_series(1, ns) FROM f) q;
SELECT q FROM (SELECT id, size FROM f ORDER BY id LIMIT 1) q;
SELECT (SELECT max(x) FROM (SELECT q.size + id AS x FROM f) y)
    FROM (SELECT id, size FROM f ORDER BY id LIMIT 2) q;
SELECT count(*) FROM (SELECT id, nextval('s'), (SELECT nextval('s')) FROM f) q;
SELECT currval('s');
-- Unused left joins
SELECT count(*) FROM f LEFT JOIN (SELECT ns, sum(size) FROM f GROUP BY ns) q ON q.ns = f.id;
SELECT count(*) FROM f LEFT JOIN (SELECT ns FROM f GROUP BY ns, name) q ON q.ns = f.id;
SELECT count(*) FROM f LEFT JOIN (SELECT DISTINCT ns, name FROM f) q ON q.ns = f.id;
SELECT count(*) FROM f LEFT JOIN (SELECT DISTINCT ns, name FROM f) q USING (ns, name);
SELECT count(*) FROM f LEFT JOIN (SELECT DISTINCT ns FROM f) q ON q.ns = q.ns;
SELECT count(*) FROM f LEFT JOIN (SELECT DISTINCT ns FROM f) q ON q.ns = f.id OR f.id = 5;
SELECT count(*) FROM f LEFT JOIN (SELECT DISTINCT id / 10.0 AS x FROM f) q ON q.x::int = f.id;
SELECT count(*) FROM f LEFT JOIN (SELECT DISTINCT ON (name) ns FROM f ORDER BY name, id) q
    ON q.ns = f.id;
SELECT count(*) FROM f LEFT JOIN (SELECT ns FROM f GROUP BY GROUPING SETS (ns, ns)) q
    ON q.ns = f.id;
SELECT count(*) FROM f LEFT JOIN (SELECT ns, generate_series(1, 2) FROM f GROUP BY ns) q
    ON q.ns = f.id;
SELECT count(*) FROM f LEFT JOIN (SELECT DISTINCT ns FROM f) q ON q.ns = f.id WHERE q.ns IS NULL;
SELECT count(g.id) FROM f LEFT JOIN (SELECT DISTINCT ns FROM f) q ON q.ns = f.id
    LEFT JOIN f g ON g.ns = q.ns;
SELECT count(*) FROM f LEFT JOIN (SELECT DISTINCT ns FROM f) q ON q.ns = f.id,
    LATERAL generate_series(1, q.ns);
SELECT count(*) FROM f LEFT JOIN LATERAL (SELECT max(id) FROM f g WHERE g.ns = f.id) q ON true
    WHERE f.id IN (SELECT g.id FROM f g LEFT JOIN (SELECT DISTINCT ns FROM f) r ON r.ns = g.id
                   WHERE g.size > f.ns);
SELECT min(id), max(path) FROM (SELECT DISTINCT ns AS k FROM f) q RIGHT JOIN f ON k = id;
SELECT count(*), sum(size) FROM (SELECT DISTINCT ns AS k FROM f) q RIGHT JOIN f ON k = id;
SELECT v.id, g.size FROM f g JOIN
    (SELECT id, (SELECT m + 1) FROM f LEFT JOIN LATERAL
        (SELECT max(size) AS m FROM f h WHERE h.ns = f.id) q ON true WHERE ns = 2) v
    ON v.id = g.id + 1 ORDER BY 1;
DEALLOCATE arms;
DEALLOCATE sorted;
DROP SEQUENCE s;
DROP TABLE f;

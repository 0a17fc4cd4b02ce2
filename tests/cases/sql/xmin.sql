-- xmin as a row version, as Entity Framework and Hibernate use it.
CREATE TABLE xm (id int PRIMARY KEY, v int, w int);
CREATE INDEX ON xm (w);
CREATE TABLE xm_seen (step int, x xid);
INSERT INTO xm VALUES (1, 0, 1), (2, 0, 2);
INSERT INTO xm VALUES (3, 0, 3);
SELECT pg_typeof(xmin), count(DISTINCT xmin::text) FROM xm GROUP BY 1;
SELECT xmin AS first FROM xm WHERE id = 1 \gset
SELECT id FROM xm WHERE xmin = :'first' ORDER BY id;
SELECT xmin = :'first'::xid FROM xm WHERE w = 2;
SELECT xmin = :'first' FROM xm WHERE id IN (1, 3) ORDER BY id FOR UPDATE;
SELECT xmin = :'first' FROM xm WHERE id = 1 FOR KEY SHARE;
-- RETURNING shows the version that the row keeps after the commit.
UPDATE xm SET v = 1 WHERE id = 1 AND xmin = :'first' RETURNING xmin AS second \gset
UPDATE xm SET v = 2 WHERE id = 1 AND xmin = :'first';
SELECT xmin = :'second', v FROM xm WHERE id = 1;
PREPARE save(int, xid) AS UPDATE xm SET v = v WHERE id = $1 AND xmin = $2;
EXECUTE save(1, :'second');
EXECUTE save(1, :'second');
BEGIN;
INSERT INTO xm VALUES (4, 0, 4) RETURNING xmin AS third \gset
EXECUTE save(4, :'third');
INSERT INTO xm VALUES (5, 0, 5);
COMMIT;
SELECT id FROM xm WHERE xmin = :'third' ORDER BY id;
-- So does a query after the write.
BEGIN;
UPDATE xm SET v = 7 WHERE id = 2;
SELECT xmin AS fourth FROM xm WHERE id = 2 \gset
COMMIT;
SELECT id, v FROM xm WHERE xmin = :'fourth';
INSERT INTO xm VALUES (2, 8, 2) ON CONFLICT (id) DO UPDATE SET v = 8 WHERE xm.xmin = :'first';
INSERT INTO xm VALUES (2, 8, 2) ON CONFLICT (id) DO UPDATE SET v = 8 WHERE xm.xmin = :'fourth' RETURNING xmin AS fifth \gset
INSERT INTO xm VALUES (2, 8, 2) ON CONFLICT (id) DO UPDATE SET v = 9 WHERE excluded.xmin = :'fourth';
ALTER TABLE xm ADD COLUMN more int DEFAULT 1;
DELETE FROM xm WHERE id = 2 AND xmin = :'fourth';
DELETE FROM xm WHERE id = 2 AND xmin = :'fifth' RETURNING v, more, xmin = :'fifth';
-- Joins, subqueries, and a table without a key that its own transaction has created.
INSERT INTO xm_seen SELECT id, xmin FROM xm WHERE id < 5;
UPDATE xm SET v = 3 WHERE id = 3;
UPDATE xm SET v = -1 FROM xm_seen s WHERE s.step = xm.id AND s.x = xm.xmin;
SELECT id, v FROM xm ORDER BY id;
SELECT s.step, xm.xmin IS NULL FROM xm_seen s LEFT JOIN xm ON xm.id = s.step AND xm.v > 0 ORDER BY 1;
SELECT id FROM xm a WHERE EXISTS (SELECT FROM xm b WHERE b.xmin = a.xmin AND b.id <> a.id) ORDER BY 1;
SELECT count(*) FROM (SELECT ctid, xmin, * FROM xm) s;
BEGIN;
CREATE TABLE xm_new (v text);
INSERT INTO xm_new SELECT repeat('x', 1000) FROM generate_series(1, 3000);
SELECT DISTINCT xmin::text AS sixth FROM xm_new \gset
COMMIT;
SELECT count(*) FROM xm_new WHERE xmin = :'sixth';
-- It needs SELECT on the table.
CREATE ROLE xm_reader;
GRANT SELECT (id), UPDATE ON xm TO xm_reader;
GRANT UPDATE ON xm_new TO xm_reader;
SET ROLE xm_reader;
SELECT xmin FROM xm;
UPDATE xm_new SET v = '' WHERE xmin = '1';
RESET ROLE;
DEALLOCATE save;
DROP TABLE xm, xm_seen, xm_new;
DROP ROLE xm_reader;
-- A partitioned table, in which one partition has its columns in another order.
CREATE TABLE xp (id int PRIMARY KEY, v int) PARTITION BY HASH (id);
CREATE TABLE xp0 PARTITION OF xp FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE xp1 (v int, id int PRIMARY KEY);
ALTER TABLE xp ATTACH PARTITION xp1 FOR VALUES WITH (MODULUS 2, REMAINDER 1);
INSERT INTO xp VALUES (1, 1);
INSERT INTO xp VALUES (2, 2);
INSERT INTO xp VALUES (3, 3);
INSERT INTO xp VALUES (4, 4) RETURNING xmin AS inserted \gset
SELECT id FROM xp WHERE xmin = :'inserted';
CREATE TABLE xp_seen AS SELECT id, xmin AS x FROM xp0 UNION ALL SELECT id, xmin FROM xp1;
SELECT id, xmin = (SELECT x FROM xp_seen s WHERE s.id = xp.id) FROM xp ORDER BY id LIMIT 4;
SELECT id, xp.xmin = x FROM xp JOIN xp_seen USING (id) ORDER BY id FOR UPDATE OF xp;
SELECT id, (SELECT xp.xmin = :'inserted') FROM xp ORDER BY v DESC;
UPDATE xp SET v = 5 WHERE id = 4 AND xmin = :'inserted' RETURNING xmin AS updated \gset
UPDATE xp SET v = 6 WHERE id = 4 AND xmin = :'inserted';
SELECT id, v FROM xp WHERE xmin = :'updated';
INSERT INTO xp VALUES (4, 7) ON CONFLICT (id) DO UPDATE SET v = 7 WHERE xp.xmin = :'updated' RETURNING xmin AS upserted \gset
SELECT id, v FROM xp WHERE xmin = :'upserted';
UPDATE xp SET v = 0 FROM xp_seen s WHERE s.id = xp.id AND s.x = xp.xmin;
DELETE FROM xp WHERE xmin = :'upserted' RETURNING id;
BEGIN;
INSERT INTO xp SELECT g, g FROM generate_series(20, 29) g;
SELECT DISTINCT xmin::text AS own FROM xp WHERE id >= 20 \gset
COMMIT;
SELECT count(*) FROM xp WHERE xmin = :'own';
DROP TABLE xp, xp_seen;

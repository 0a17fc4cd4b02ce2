-- A volatile function sees the rows that its statement has written so far, whatever the statement.
CREATE TABLE booking (id int PRIMARY KEY, during int4range);
CREATE FUNCTION is_free(i int, r int4range) RETURNS bool LANGUAGE plpgsql AS $$
BEGIN RETURN NOT EXISTS (SELECT FROM booking WHERE id <> i AND during && r); END $$;
ALTER TABLE booking ADD CHECK (is_free(id, during));
MERGE INTO booking USING (VALUES (1, int4range(1, 5)), (2, int4range(3, 7))) s(i, r) ON id = i WHEN NOT MATCHED THEN INSERT VALUES (i, r);
SELECT count(*) FROM booking;
DROP TABLE booking;
-- The check belongs to one partition.
CREATE TABLE booking (id int, during int4range) PARTITION BY RANGE (id);
CREATE TABLE booking1 PARTITION OF booking FOR VALUES FROM (0) TO (10);
ALTER TABLE booking1 ADD CHECK (is_free(id, during));
INSERT INTO booking VALUES (1, '[1,5)'), (2, '[3,7)');
MERGE INTO booking USING (VALUES (1, int4range(1, 5)), (2, int4range(3, 7))) s(i, r) ON id = i WHEN NOT MATCHED THEN INSERT VALUES (i, r);
INSERT INTO booking VALUES (1, '[1,5)'), (2, '[5,7)');
SELECT count(*) FROM booking;
DROP TABLE booking;
CREATE TABLE item (id int PRIMARY KEY, pos int);
INSERT INTO item VALUES (1, 0), (2, 0), (3, 0);
CREATE FUNCTION next_pos() RETURNS int LANGUAGE plpgsql AS $$ BEGIN RETURN (SELECT max(pos) + 1 FROM item); END $$;
CREATE FUNCTION n_items() RETURNS bigint LANGUAGE sql AS 'SELECT count(*) FROM item';
UPDATE item SET pos = next_pos() FROM generate_series(1, 3) g WHERE id = g;
SELECT pos FROM item ORDER BY 1;
-- A row that the join meets several times is changed once, also if its key changes.
WITH u AS (UPDATE item SET id = id + 10, pos = next_pos() FROM generate_series(1, 30) g WHERE id <= g RETURNING pos) SELECT pos FROM u ORDER BY 1;
SELECT id FROM item ORDER BY 1;
-- The statement itself reads the rows as they were.
UPDATE item a SET pos = b.pos + 0 * next_pos() FROM item b WHERE b.id = 11 + (a.id - 10) % 3;
SELECT pos FROM item ORDER BY 1;
MERGE INTO item USING generate_series(12, 15) g ON id = g WHEN MATCHED THEN UPDATE SET pos = next_pos() WHEN NOT MATCHED THEN INSERT VALUES (g, next_pos());
SELECT count(DISTINCT pos), max(pos) FROM item;
MERGE INTO item USING (VALUES (20), (20)) s(g) ON id = g WHEN MATCHED THEN DELETE WHEN NOT MATCHED THEN INSERT VALUES (g, next_pos());
MERGE INTO item USING (VALUES (11), (11)) s(g) ON id = g WHEN MATCHED THEN UPDATE SET pos = next_pos();
BEGIN;
MERGE INTO item USING generate_series(11, 15) g ON id = g WHEN MATCHED AND n_items() > 3 THEN DELETE;
ROLLBACK;
BEGIN;
DELETE FROM item USING generate_series(11, 15) g WHERE id = g RETURNING n_items();
ROLLBACK;
BEGIN ISOLATION LEVEL READ COMMITTED;
UPDATE item SET pos = 100 WHERE next_pos() + 0 * id < 100;
UPDATE item SET pos = next_pos() FROM generate_series(11, 15) g, generate_series(1, 2) h WHERE id = g;
SELECT min(pos), max(pos) FROM item;
DELETE FROM item USING generate_series(11, 15) g WHERE id = g AND n_items() + 0 * (id + g) > 3;
ROLLBACK;
DROP TABLE item;
DROP FUNCTION is_free, next_pos, n_items;
-- A partition's check may call a function of an extension.
CREATE EXTENSION pg_trgm;
CREATE TABLE named (id int, name text) PARTITION BY LIST (id);
CREATE TABLE named1 PARTITION OF named (CHECK (similarity(name, 'word') > 0)) FOR VALUES IN (1);
INSERT INTO named VALUES (1, 'words');
DROP TABLE named;
DROP EXTENSION pg_trgm;

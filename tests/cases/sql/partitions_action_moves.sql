-- A referential action moves a child whose partition key it changes.
CREATE TABLE folder (id int, zone int, PRIMARY KEY (id, zone)) PARTITION BY LIST (zone);
CREATE TABLE folder1 PARTITION OF folder FOR VALUES IN (1);
CREATE TABLE folder2 PARTITION OF folder DEFAULT;
CREATE TABLE file (id int, folder int, zone int, UNIQUE (id, zone), FOREIGN KEY (folder, zone) REFERENCES folder ON UPDATE CASCADE ON DELETE SET NULL) PARTITION BY LIST (zone);
CREATE TABLE file1 PARTITION OF file FOR VALUES IN (1);
CREATE TABLE file2 (zone int, folder int, id int CHECK (id < 100));
ALTER TABLE file ATTACH PARTITION file2 FOR VALUES IN (2);
CREATE TABLE file0 PARTITION OF file FOR VALUES IN (NULL);
CREATE TABLE block (file int, zone int, FOREIGN KEY (file, zone) REFERENCES file (id, zone) ON UPDATE CASCADE);
INSERT INTO folder VALUES (1, 1), (2, 1);
INSERT INTO file VALUES (10, 1, 1), (11, 1, 1), (20, 2, 1);
INSERT INTO block VALUES (10, 1), (20, 1);
UPDATE folder SET zone = 2;
SELECT tableoid::regclass, * FROM file ORDER BY id;
SELECT * FROM block ORDER BY 1;
UPDATE folder SET zone = 3;
DELETE FROM folder WHERE id = 2;
SELECT tableoid::regclass, * FROM file ORDER BY id;
-- The new partition's constraints apply.
INSERT INTO folder VALUES (3, 1), (4, 1);
INSERT INTO file VALUES (10, 3, 1), (100, 4, 1);
UPDATE folder SET zone = 2 WHERE id = 3;
UPDATE folder SET zone = 2 WHERE id = 4;
-- The partitions' triggers see a DELETE and an INSERT, and the transition tables an UPDATE.
DROP TABLE block;
DELETE FROM file WHERE id <> 11;
CREATE TABLE seen (at serial, what text);
CREATE FUNCTION see() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO seen (what) VALUES (concat_ws(' ', TG_WHEN, TG_OP, TG_TABLE_NAME, OLD, NEW)); RETURN coalesce(NEW, OLD); END $$;
CREATE FUNCTION see_all() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN INSERT INTO seen (what) SELECT concat_ws(' ', o, n) FROM o, n; RETURN NULL; END $$;
CREATE TRIGGER b BEFORE INSERT OR UPDATE OR DELETE ON file FOR EACH ROW EXECUTE FUNCTION see();
CREATE TRIGGER a AFTER INSERT OR UPDATE OR DELETE ON file FOR EACH ROW EXECUTE FUNCTION see();
CREATE TRIGGER s AFTER UPDATE ON file REFERENCING OLD TABLE o NEW TABLE n EXECUTE FUNCTION see_all();
UPDATE folder SET zone = 1 WHERE id = 1;
SELECT what FROM seen ORDER BY at;
DROP TABLE file, folder, seen;
DROP FUNCTION see, see_all;

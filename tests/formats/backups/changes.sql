-- The changes of the incremental backup: several versions of a key, tombstones and dead spans.
UPDATE app.parent SET price = price + 1 WHERE id = 1;
UPDATE app.parent SET price = price + 1 WHERE id = 1;
DELETE FROM app.parent WHERE id = 2;
ALTER TABLE app.parent DROP COLUMN gone;
ALTER TABLE app.parent ADD COLUMN added text DEFAULT 'later';
DELETE FROM wide WHERE k % 7 = 0;
TRUNCATE truncated;
INSERT INTO truncated VALUES (3);
DROP TABLE dropped;
UPDATE tracked SET v = 'second' WHERE k = 1;
DELETE FROM events WHERE id = 4;

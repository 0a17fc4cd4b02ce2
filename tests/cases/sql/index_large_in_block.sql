-- An index that a block creates on more than 20,000 rows is built at COMMIT. The statements in
-- between, and those right after, must not notice.
CREATE TABLE big (id int PRIMARY KEY, n int);
INSERT INTO big SELECT g, g FROM generate_series(1, 20010) g;
CREATE VIEW big_indexes AS SELECT indexrelid::regclass::text AS name, indisvalid
  FROM pg_index WHERE indrelid::regclass::text LIKE 'big%' ORDER BY 1;
BEGIN;
CREATE INDEX big_n ON big (n);
CREATE TABLE big_copy (LIKE big INCLUDING ALL);
SAVEPOINT s;
TRUNCATE big;
SELECT * FROM big_indexes;
ROLLBACK TO s;
COMMIT;
SELECT * FROM big_indexes;
SELECT id FROM big WHERE n = 20005;
DROP TABLE big_copy;
BEGIN;
REINDEX INDEX big_n;
CREATE TABLE big_copy (LIKE big INCLUDING ALL);
CREATE INDEX big_both ON big (n, id);
ALTER TABLE big ALTER n TYPE text;
COMMIT;
SELECT * FROM big_indexes;
SELECT id FROM big WHERE n = '20006';
DROP VIEW big_indexes;
DROP TABLE big, big_copy;

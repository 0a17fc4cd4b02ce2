-- A column may have the row type of a table with domains, whose checks then hold inside it.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TABLE item (p positive, n int);
CREATE TABLE copy AS SELECT * FROM item;
CREATE TYPE boxed AS (c copy);
CREATE TABLE t (k int PRIMARY KEY, c copy, cs copy[], b boxed);
INSERT INTO t VALUES (1, ROW(1, -1), ARRAY[ROW(2, 2)::copy, NULL], ROW(ROW(3, 3))), (2, NULL, NULL, NULL);
INSERT INTO t (k, c) VALUES (3, ROW(-1, 1));
INSERT INTO t (k, c) VALUES (3, '(-1,1)');
INSERT INTO t (k, cs) VALUES (3, '{"(1,1)","(-1,1)"}');
INSERT INTO t (k, b) VALUES (3, '("(-1,1)")');
UPDATE t SET c.p = -1 WHERE k = 1;
UPDATE t SET c.p = 5 WHERE k = 1;
SELECT * FROM t ORDER BY k;
ALTER DOMAIN positive ADD CHECK (VALUE < 3);
DROP TABLE t;
DROP TYPE boxed;
DROP TABLE item, copy;
DROP DOMAIN positive;

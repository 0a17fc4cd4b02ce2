-- Functions that change data: in the transaction of their caller, which does not see what they write.
CREATE TABLE acct (id int PRIMARY KEY, sum int NOT NULL CHECK (sum >= 0));
CREATE TABLE moves (n serial PRIMARY KEY, what text);
INSERT INTO acct VALUES (1, 100), (2, 0);
CREATE FUNCTION note(t text) RETURNS void LANGUAGE sql AS 'INSERT INTO moves (what) VALUES (t)';
CREATE FUNCTION move(a int, b int, x int) RETURNS int LANGUAGE sql AS $$
    SELECT note(a || '>' || b);
    UPDATE acct SET sum = sum + x WHERE id = b;
    UPDATE acct SET sum = sum - x WHERE id = a RETURNING sum
$$;
SELECT move(1, 2, 30);
SELECT move(1, 2, 500);
SELECT * FROM acct ORDER BY 1;
SELECT what FROM moves;
SELECT 1 \; SELECT move(2, 1, 5) \; SELECT sum FROM acct ORDER BY id;
BEGIN;
SELECT move(1, 2, 1);
SAVEPOINT s;
SELECT move(1, 2, 2);
ROLLBACK TO s;
COMMIT;
SELECT * FROM acct ORDER BY 1;
BEGIN READ ONLY;
SELECT move(1, 2, 1);
ROLLBACK;
-- A scan does not meet the rows that its function adds.
CREATE FUNCTION clone(i int) RETURNS int LANGUAGE sql AS 'INSERT INTO acct VALUES (i + 10, 0) RETURNING id';
SELECT clone(id) FROM acct ORDER BY 1;
-- A volatile function sees them, a stable one does not.
CREATE FUNCTION n_now() RETURNS bigint VOLATILE LANGUAGE sql AS 'SELECT count(*) FROM acct';
CREATE FUNCTION n_then() RETURNS bigint STABLE LANGUAGE sql AS 'SELECT count(*) FROM acct';
SELECT clone(i), n_now(), n_then(), (SELECT count(*) FROM acct WHERE id > -i) FROM generate_series(20, 22) i;
BEGIN;
DECLARE c CURSOR FOR SELECT n_now(), n_then();
DELETE FROM acct WHERE id > 30;
FETCH c;
COMMIT;
-- All rows are changed, whichever one is the result.
CREATE FUNCTION raise_all() RETURNS bool LANGUAGE sql AS 'UPDATE acct SET sum = sum + 1 RETURNING true';
SELECT raise_all();
SELECT * FROM acct ORDER BY 1;
UPDATE acct SET sum = 0 WHERE id > 10 AND note('zero ' || id) IS NULL;
SELECT what FROM moves WHERE what LIKE 'zero%' ORDER BY 1;
CREATE FUNCTION sneak() RETURNS int STABLE LANGUAGE sql AS 'DELETE FROM acct RETURNING 1';
SELECT sneak();
-- In a view, a default and a check.
CREATE VIEW noting AS SELECT note('view') IS NULL AS done;
SELECT * FROM noting;
SELECT count(*) FROM moves WHERE what = 'view';
CREATE FUNCTION is_acct(i int) RETURNS bool STABLE LANGUAGE sql AS 'SELECT EXISTS (SELECT FROM acct WHERE id = i)';
CREATE TABLE card (acct int CHECK (is_acct(acct)), n bigint DEFAULT n_now());
INSERT INTO card VALUES (1), (2) RETURNING *;
INSERT INTO card VALUES (99);
DROP TABLE card, acct, moves;
DROP VIEW noting;
DROP FUNCTION note, move, clone, n_now, n_then, raise_all, sneak, is_acct;
-- A sequence that lives in the transaction goes on while the statement reads as of its beginning.
CREATE TEMP TABLE numbered (n serial, t text);
CREATE FUNCTION number_two(text) RETURNS SETOF int LANGUAGE sql AS 'INSERT INTO numbered (t) VALUES ($1), ($1) RETURNING n';
SELECT number_two('a');
INSERT INTO numbered (t) SELECT t FROM numbered RETURNING n;
DROP FUNCTION number_two;
DROP TABLE numbered;

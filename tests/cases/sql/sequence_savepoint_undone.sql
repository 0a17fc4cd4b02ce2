-- Values taken after a change of the sequence was undone stay taken when the transaction rolls back.
CREATE SEQUENCE undone;
SELECT nextval('undone');
BEGIN;
SAVEPOINT a;
ALTER SEQUENCE undone RESTART 500;
SELECT nextval('undone');
ROLLBACK TO a;
SELECT nextval('undone') AS taken \gset
ROLLBACK;
SELECT nextval('undone') - :taken;
BEGIN;
SAVEPOINT a;
DROP SEQUENCE undone;
ROLLBACK TO a;
SELECT setval('undone', 100), nextval('undone');
ALTER SEQUENCE undone RESTART 7;
SELECT nextval('undone');
SELECT 1 / 0;
COMMIT;
SELECT nextval('undone');
-- A change that is committed wins.
BEGIN;
SAVEPOINT a;
ALTER SEQUENCE undone INCREMENT 5;
ROLLBACK TO a;
SELECT nextval('undone') > 102;
ALTER SEQUENCE undone RESTART 20;
COMMIT;
SELECT nextval('undone');
DROP SEQUENCE undone;

-- READ ONLY ends with the savepoint in which it was set.
CREATE TABLE ro (k int PRIMARY KEY);
BEGIN;
SAVEPOINT a;
SET TRANSACTION READ ONLY;
SAVEPOINT b;
RELEASE b;
SHOW transaction_read_only;
SAVEPOINT c;
RELEASE a;
SHOW transaction_read_only;
INSERT INTO ro VALUES (1);
SAVEPOINT a;
SET transaction_read_only = on;
RELEASE a;
SELECT current_setting('transaction_read_only');
INSERT INTO ro VALUES (2);
COMMIT;
-- One from before the savepoint stays.
BEGIN;
SET TRANSACTION READ ONLY;
SAVEPOINT a;
RELEASE a;
INSERT INTO ro VALUES (3);
ROLLBACK;
-- A block with a handler is a savepoint too.
BEGIN;
DO $$ BEGIN
  BEGIN
    PERFORM set_config('transaction_read_only', 'on', true);
  EXCEPTION WHEN division_by_zero THEN NULL;
  END;
  INSERT INTO ro VALUES (4);
END $$;
COMMIT;
SELECT k FROM ro ORDER BY k;
DROP TABLE ro;

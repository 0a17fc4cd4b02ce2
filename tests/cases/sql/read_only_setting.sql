-- current_setting() knows whether the transaction is read-only.
SELECT current_setting('transaction_read_only');
BEGIN READ ONLY;
SELECT current_setting('transaction_read_only');
COMMIT;
BEGIN;
SELECT current_setting('transaction_read_only');
SET TRANSACTION READ ONLY;
SELECT current_setting('transaction_read_only');
COMMIT;
SET default_transaction_read_only = on;
SELECT current_setting('transaction_read_only');
BEGIN READ WRITE;
SELECT current_setting('transaction_read_only');
COMMIT;
RESET default_transaction_read_only;
-- So does pg_settings.
BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY;
SELECT name, setting FROM pg_settings
    WHERE name IN ('transaction_isolation', 'transaction_read_only') ORDER BY 1;
COMMIT;

-- set_config() sees its NULL arguments, and returns the setting as SHOW has it.
CREATE ROLE set_config_role;
SELECT set_config('app.tenant', '42', false);
SELECT set_config('app.tenant', NULL, false), current_setting('app.tenant');
SELECT set_config('app.tenant', '43', NULL);
SHOW app.tenant;
BEGIN;
SELECT set_config('app.tenant', NULL, true), current_setting('app.tenant');
COMMIT;
SHOW app.tenant;
SELECT set_config('app.never_set', NULL, false);
SELECT set_config(NULL, 'a', false);
SELECT set_config('no_such_setting', NULL, false);
SELECT set_config('role', 'set_config_role', false);
SELECT set_config('role', NULL, false);
SELECT current_user = session_user;
SELECT set_config('statement_timeout', '60000', false), set_config('array_nulls', 'true', false);
SELECT set_config('statement_timeout', NULL, false);
SELECT set_config('search_path', '', false);
SELECT set_config('search_path', NULL, false);
RESET app.tenant;
DROP ROLE set_config_role;
CREATE TABLE set_config_rows (a int);
BEGIN;
SELECT set_config('transaction_read_only', 'yes', true);
INSERT INTO set_config_rows VALUES (1);
ROLLBACK;
BEGIN;
SET transaction_read_only = 1;
INSERT INTO set_config_rows VALUES (1);
ROLLBACK;
SELECT set_config('transaction_read_only', 'on', false);
INSERT INTO set_config_rows VALUES (1);
BEGIN ISOLATION LEVEL READ COMMITTED;
SELECT set_config('transaction_isolation', 'serializable', true);
ROLLBACK;
BEGIN READ ONLY;
SELECT set_config('transaction_read_only', 'off', true);
ROLLBACK;
DROP TABLE set_config_rows;
-- A routine's SET clause makes the transaction read-only for the call.
CREATE TABLE set_clause_rows (a int);
CREATE FUNCTION set_clause_report(q text) RETURNS text LANGUAGE plpgsql
    SET transaction_read_only = on
    AS $$BEGIN EXECUTE q; RETURN current_setting('transaction_read_only'); END$$;
CREATE PROCEDURE set_clause_write() LANGUAGE sql SET transaction_read_only = on
    AS 'INSERT INTO set_clause_rows VALUES (1)';
CREATE FUNCTION set_clause_mode() RETURNS text LANGUAGE sql SET transaction_read_only = on
    AS $$SELECT current_setting('transaction_read_only')$$;
SELECT set_clause_report('INSERT INTO set_clause_rows VALUES (1)');
SELECT set_clause_report('CREATE TABLE set_clause_other ()');
CALL set_clause_write();
BEGIN;
INSERT INTO set_clause_rows SELECT length(set_clause_report('TABLE set_clause_rows'));
SELECT set_clause_mode(), current_setting('transaction_read_only');
INSERT INTO set_clause_rows VALUES (3);
COMMIT;
DO $$BEGIN
    CALL set_clause_write();
EXCEPTION WHEN read_only_sql_transaction THEN
    INSERT INTO set_clause_rows VALUES (4);
END$$;
SELECT a FROM set_clause_rows ORDER BY a;
DROP ROUTINE set_clause_report, set_clause_write, set_clause_mode;
DROP TABLE set_clause_rows;

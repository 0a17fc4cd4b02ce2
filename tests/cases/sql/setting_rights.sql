-- settings that only a superuser may set
CREATE ROLE setter LOGIN;
ALTER ROLE setter SET log_statement = 'ddl';
ALTER ROLE setter SET extra.thing = 'kept';
SET session_replication_role = replica;
SET ROLE setter;
SET session_replication_role = origin;
RESET session_replication_role;
SHOW session_replication_role;
\c - setter
SHOW log_statement;
SET session_replication_role = replica;
SET "Log_Statement" TO 'none';
SET log_min_duration_statement = 5;
SET lc_messages = 'C';
RESET log_statement;
SELECT set_config('session_replication_role', 'replica', false);
BEGIN;
SET LOCAL session_replication_role = replica;
ROLLBACK;
SET extra.thing = 'mine';
ALTER ROLE setter SET session_replication_role = replica;
ALTER ROLE setter SET extra.other = 'x';
ALTER ROLE setter RESET log_statement;
ALTER ROLE setter SET lock_timeout = '1s';
ALTER ROLE setter RESET ALL;
SELECT unnest(setconfig) FROM pg_db_role_setting WHERE setrole = 'setter'::regrole ORDER BY 1;
SELECT 'log_statement=ddl' = ANY (rolconfig), rolconfig = useconfig FROM pg_roles, pg_user WHERE rolname = 'setter' AND usename = rolname;
\c - postgres
ALTER ROLE setter RESET ALL;
SELECT count(*) FROM pg_db_role_setting WHERE setrole = 'setter'::regrole;
DROP ROLE setter;

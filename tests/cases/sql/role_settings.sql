-- what sessions of a role, or all of them, begin with
CREATE ROLE ann LOGIN;
CREATE ROLE bob LOGIN;
ALTER ROLE ann SET search_path TO 'a b', public;
ALTER ROLE ann SET statement_timeout = '5s';
ALTER ROLE ann IN DATABASE postgres SET statement_timeout = 7000;
ALTER DATABASE postgres SET lock_timeout TO '3s';
ALTER ROLE ALL SET timezone TO 'Europe/Berlin';
ALTER ROLE ALL SET lock_timeout = '9s';
ALTER ROLE ann SET nonsense = 1;
ALTER ROLE ann SET statement_timeout = 'abc';
ALTER ROLE nobody SET statement_timeout = 1;
ALTER DATABASE nope SET statement_timeout = 1;
ALTER ROLE bob SET extra.thing = 'x';
ALTER ROLE bob SET application_name = 'bobs';
SHOW lock_timeout;
SELECT setdatabase = 0, setrole::regrole, setconfig FROM pg_db_role_setting WHERE setrole <> 0 ORDER BY 1, 2::text;
\c - ann
SHOW search_path;
SHOW statement_timeout;
SHOW lock_timeout;
SET timezone TO utc;
RESET timezone;
SHOW timezone;
\c - bob
SHOW search_path;
SHOW extra.thing;
SHOW application_name;
ALTER ROLE bob SET statement_timeout = 8;
ALTER ROLE ann SET statement_timeout = 8;
ALTER ROLE ALL SET statement_timeout = 8;
ALTER DATABASE postgres SET statement_timeout = 8;
\c - postgres
SHOW lock_timeout;
ALTER ROLE ann RESET statement_timeout;
ALTER ROLE ann IN DATABASE postgres RESET ALL;
ALTER ROLE ann SET search_path TO DEFAULT;
ALTER ROLE ALL RESET ALL;
ALTER DATABASE postgres RESET ALL;
SELECT setrole::regrole, setconfig FROM pg_db_role_setting;
DROP ROLE bob;
DROP ROLE ann;
SELECT count(*) FROM pg_db_role_setting;
-- RESET goes back to the role that a session has begun with.
CREATE ROLE team;
CREATE ROLE ann LOGIN IN ROLE team;
ALTER ROLE ann SET role = team;
\c - ann
SELECT current_user;
SET ROLE NONE;
SELECT current_user;
RESET ROLE;
SELECT current_user;
DISCARD ALL;
SELECT current_user;
\c - postgres
DROP ROLE ann, team;

-- pg_settings says where a session's value comes from.
CREATE ROLE ann LOGIN;
ALTER ROLE ALL SET lock_timeout = '9s';
ALTER DATABASE postgres SET statement_timeout = '1h';
ALTER DATABASE postgres SET work_mem = '5MB';
ALTER ROLE ann SET work_mem = '6MB';
ALTER ROLE ann IN DATABASE postgres SET row_security = on;
CREATE VIEW sources AS SELECT name, setting, source FROM pg_settings WHERE name IN
  ('lock_timeout', 'statement_timeout', 'work_mem', 'row_security', 'bytea_output', 'application_name');
GRANT SELECT ON sources TO ann;
\c - ann
SELECT name, source FROM sources ORDER BY 1;
SET statement_timeout = 0;
SET work_mem = '7MB';
SET bytea_output = escape;
SELECT name, source FROM sources ORDER BY 1;
RESET ALL;
SELECT name, source FROM sources ORDER BY 1;
\c - postgres
ALTER ROLE ALL RESET ALL;
ALTER DATABASE postgres RESET ALL;
DROP VIEW sources;
DROP ROLE ann;

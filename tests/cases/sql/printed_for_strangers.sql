-- A role without USAGE on a schema reads the definitions that name it like any other role.
CREATE ROLE stranger;
CREATE SCHEMA closed_off;
CREATE TABLE closed_off.acl (f int);
CREATE FUNCTION closed_off.allowed(int) RETURNS bool LANGUAGE sql AS 'SELECT true';
CREATE TABLE acl (a int);
CREATE POLICY listed ON acl USING (closed_off.allowed(a) AND a IN (SELECT x.f FROM closed_off.acl x));
CREATE VIEW allowed AS SELECT closed_off.allowed(a) FROM acl;
ALTER TABLE acl RENAME a TO z;
SET ROLE stranger;
SET search_path = closed_off, public;
SELECT qual FROM pg_policies WHERE policyname = 'listed';
SELECT pg_get_viewdef('allowed') LIKE '%closed_off.allowed(acl.%';
RESET ALL;
RESET ROLE;
DROP TABLE acl CASCADE;
DROP SCHEMA closed_off CASCADE;
DROP ROLE stranger;

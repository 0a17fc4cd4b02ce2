-- Default privileges go with their schema, and DROP OWNED takes all its roles out of one list.
CREATE ROLE drd_a;
CREATE ROLE drd_b;
CREATE SCHEMA drd;
ALTER DEFAULT PRIVILEGES IN SCHEMA drd GRANT SELECT ON TABLES TO drd_a;
DROP SCHEMA drd;
SELECT count(*) FROM pg_default_acl WHERE defaclacl::text LIKE '%drd_%';
CREATE SCHEMA drd;
CREATE VIEW drd.v AS SELECT 1 AS a;
GRANT SELECT ON drd.v TO drd_a, drd_b;
ALTER DEFAULT PRIVILEGES IN SCHEMA drd GRANT SELECT ON TABLES TO drd_a, drd_b;
DROP OWNED BY drd_b, drd_a;
DROP ROLE drd_a, drd_b;
DROP VIEW drd.v;
DROP SCHEMA drd;

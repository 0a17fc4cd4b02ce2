-- Stored SQL refers to objects by id under pseudo-schemas. A statement cannot use these names.
-- PostgreSQL finds no such schema (.out); Meridian answers 42939 (.ours).
CREATE TABLE secret (n int);
CREATE TYPE shade AS ENUM ('dark');
CREATE FUNCTION answer() RETURNS int RETURN 42;
SELECT * FROM "meridian.id"."100:1";
SELECT * FROM U&"meridian\002Eid" /* comment */ . "100:1";
INSERT INTO "meridian.id"."100:1" VALUES (1);
DROP TABLE "meridian.id"."100";
GRANT ALL ON "meridian.id"."100" TO PUBLIC;
CREATE VIEW forged AS SELECT * FROM "meridian.id"."100:1";
CREATE FUNCTION forged() RETURNS int LANGUAGE sql AS 'SELECT n FROM "meridian.id"."100:1"';
SELECT '"meridian.id"."100"'::regclass;
SELECT '1'::"meridian.type"."101";
SELECT '"meridian.type"."101"'::regtype;
SELECT "meridian.function.102".answer();
-- An alias would become a qualifier in a view's stored text. A string is only a string.
SELECT * FROM secret AS "meridian.type" ("101") UNION ALL SELECT 1;
SELECT 1, 'meridian.id'::text;
-- Nor does an error show them.
CREATE FUNCTION twice(n int) RETURNS int RETURN 2 * n;
ALTER TABLE secret ADD CHECK (twice(n) > 0);
DO $$ BEGIN ALTER TABLE secret ALTER n TYPE bigint;
EXCEPTION WHEN undefined_function THEN INSERT INTO secret VALUES (length(SQLERRM)); END $$;
SELECT n = length('function twice(bigint) does not exist') FROM secret;
DROP FUNCTION twice CASCADE;
DROP FUNCTION answer;
DROP TYPE shade;
DROP TABLE secret;

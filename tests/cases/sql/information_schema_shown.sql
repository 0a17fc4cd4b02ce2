-- information_schema shows only the objects on which the role has a privilege.
CREATE ROLE onlooker;
CREATE SCHEMA shown;
CREATE SCHEMA shown_not;
GRANT USAGE ON SCHEMA shown TO onlooker;
CREATE TABLE shown.open (a serial PRIMARY KEY, b int);
CREATE TABLE shown.partly (a int, secret int);
CREATE TABLE shown.closed (a serial PRIMARY KEY);
CREATE VIEW shown.counted AS SELECT count(*) FROM shown.open;
CREATE VIEW shown.hidden AS SELECT 1 AS a;
CREATE FUNCTION shown.pass() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
CREATE FUNCTION shown.private() RETURNS int RETURN 1;
REVOKE ALL ON FUNCTION shown.private FROM PUBLIC;
GRANT ALL ON shown.open, shown.counted, shown.open_a_seq TO onlooker;
GRANT SELECT (a) ON shown.partly TO onlooker;
CREATE TRIGGER pass INSTEAD OF INSERT ON shown.counted FOR EACH ROW EXECUTE FUNCTION shown.pass();
SET ROLE onlooker;
SELECT schema_name FROM information_schema.schemata WHERE schema_name LIKE 'shown%';
SELECT table_name FROM information_schema.tables WHERE table_schema = 'shown' ORDER BY 1;
SELECT table_name, column_name FROM information_schema.columns WHERE table_schema = 'shown' ORDER BY 1, 2;
SELECT constraint_name FROM information_schema.key_column_usage WHERE table_schema = 'shown';
SELECT sequence_name FROM information_schema.sequences WHERE sequence_schema = 'shown';
SELECT routine_name FROM information_schema.routines WHERE routine_schema = 'shown';
-- INSTEAD OF triggers make a view writable.
SELECT table_name, is_insertable_into, is_trigger_insertable_into, is_trigger_updatable, is_trigger_deletable
  FROM information_schema.views WHERE table_schema = 'shown';
RESET ROLE;
SELECT pg_relation_is_updatable('shown.counted', t), pg_column_is_updatable('shown.counted', 1::int2, t) FROM unnest('{f,t}'::bool[]) t;
CREATE TRIGGER pass_more INSTEAD OF UPDATE OR DELETE ON shown.counted FOR EACH ROW EXECUTE FUNCTION shown.pass();
SELECT pg_relation_is_updatable('shown.counted', t), pg_column_is_updatable('shown.counted', 1::int2, t) FROM unnest('{f,t}'::bool[]) t;
DROP SCHEMA shown, shown_not CASCADE;
DROP ROLE onlooker;

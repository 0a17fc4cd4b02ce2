-- A value obeys its domain before a BEFORE or INSTEAD OF trigger sees it.
CREATE DOMAIN db_d AS int CHECK (VALUE > 0);
CREATE FUNCTION db_skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
CREATE TABLE db_t (k int, a db_d) PARTITION BY LIST (k);
CREATE TABLE db_t1 (a db_d, k int);
ALTER TABLE db_t ATTACH PARTITION db_t1 DEFAULT;
INSERT INTO db_t VALUES (1, 1);
CREATE TRIGGER x BEFORE INSERT OR UPDATE ON db_t FOR EACH ROW EXECUTE FUNCTION db_skip();
INSERT INTO db_t VALUES (1, -1);
INSERT INTO db_t VALUES (-1, 1);
UPDATE db_t SET a = 0;
UPDATE db_t1 SET a = 0;
UPDATE db_t SET k = -1;
MERGE INTO db_t USING (SELECT 1) s ON false WHEN NOT MATCHED THEN INSERT VALUES (1, 0);
CREATE VIEW db_v AS SELECT a FROM db_t;
CREATE TRIGGER x INSTEAD OF INSERT OR UPDATE ON db_v FOR EACH ROW EXECUTE FUNCTION db_skip();
INSERT INTO db_v VALUES (-1);
INSERT INTO db_v VALUES (1);
UPDATE db_v SET a = 0;
-- The row type of a view has its domains, and so has a record that is assigned a row.
CREATE FUNCTION db_f(db_d) RETURNS text RETURN 'domain';
CREATE FUNCTION db_f(int) RETURNS text RETURN 'base';
SELECT db_f((x).a) FROM (SELECT v AS x FROM db_v v) s;
SELECT ROW(-1)::db_v;
DO $$DECLARE x db_v; BEGIN x.a := -1; END$$;
DO $$DECLARE x db_v.a%TYPE := -1; BEGIN END$$;
DO $$DECLARE x record; BEGIN x := (SELECT t FROM db_t1 t); ASSERT db_f(x.a) = 'domain'; END$$;
DROP VIEW db_v;
DROP TABLE db_t;
DROP FUNCTION db_skip, db_f(db_d), db_f(int);
DROP DOMAIN db_d;
-- COPY leaves an omitted column to the trigger, but checks a NULL that it is given.
CREATE DOMAIN db_given AS int NOT NULL;
CREATE TABLE db_copied (a db_given, b int);
CREATE FUNCTION db_fill() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.a := 7; RETURN NEW; END';
CREATE TRIGGER fill BEFORE INSERT ON db_copied FOR EACH ROW EXECUTE FUNCTION db_fill();
INSERT INTO db_copied (b) VALUES (1);
COPY db_copied (b) FROM STDIN;
2
\.
COPY db_copied FROM STDIN;
\N	3
\.
TABLE db_copied;
DROP TABLE db_copied;
DROP FUNCTION db_fill;
DROP DOMAIN db_given;

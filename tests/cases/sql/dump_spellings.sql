-- What PostgreSQL's dumps and common scripts write.
SET default_with_oids = false;
SET default_with_oids = true;
CREATE TABLE rule (id int PRIMARY KEY, operator text CHECK (operator <> ''));
INSERT INTO rule VALUES (1, 'Eq'), (2, 'Lt');
SELECT lower(operator) operator FROM rule operator WHERE operator.operator OPERATOR(pg_catalog.=) 'Eq';
SELECT operator FROM rule ORDER BY operator DESC;
INSERT INTO rule VALUES (1, 'Ne') ON CONFLICT (id) DO UPDATE SET (id, operator) = ROW(excluded.*);
UPDATE rule SET (operator, id) = ROW(t.*, id + 1) FROM (SELECT 'Gt') t WHERE id = 2;
UPDATE rule SET (id, operator) = ROW(t.*) FROM (SELECT 1) t;
SELECT * FROM rule ORDER BY id;
CREATE ROLE watcher;
CREATE TABLE own (id int, UNIQUE (id) USING INDEX TABLESPACE pg_default)
    WITH (OIDS = FALSE) TABLESPACE pg_default;
CREATE INDEX ON own USING btree (id) TABLESPACE pg_default WHERE id > 0;
CREATE TABLE with_oids (id int) WITH (OIDS = TRUE);
ALTER TABLE own OWNER TO watcher;
CREATE FUNCTION watch() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
SET ROLE watcher;
CREATE CONSTRAINT TRIGGER watch AFTER INSERT ON own FROM rule FOR EACH ROW EXECUTE FUNCTION watch();
RESET ROLE;
DROP TABLE rule, own;
DROP FUNCTION watch;
DROP ROLE watcher;

-- The reader of a security_invoker view needs no USAGE on the schemas of its tables.
CREATE ROLE viu_reader;
CREATE SCHEMA viu_private;
CREATE SCHEMA viu_api;
GRANT USAGE ON SCHEMA viu_api TO viu_reader;
CREATE TABLE viu_private.t (id int PRIMARY KEY);
CREATE TABLE viu_private.other (id int PRIMARY KEY);
INSERT INTO viu_private.t VALUES (1);
CREATE FUNCTION viu_api.others() RETURNS SETOF int LANGUAGE sql STABLE
    AS 'SELECT id FROM viu_private.other';
CREATE VIEW viu_api.v WITH (security_invoker) AS SELECT id FROM viu_private.t;
CREATE VIEW viu_api.w WITH (security_invoker) AS SELECT * FROM viu_api.others();
GRANT SELECT, UPDATE ON viu_api.v, viu_api.w, viu_private.other TO viu_reader;
SET ROLE viu_reader;
SELECT * FROM viu_api.v;
RESET ROLE;
GRANT SELECT, UPDATE ON viu_private.t TO viu_reader;
SET ROLE viu_reader;
UPDATE viu_api.v SET id = id + 1;
SELECT * FROM viu_api.v;
SELECT * FROM viu_api.v, viu_private.t;
SELECT * FROM viu_api.w;
RESET ROLE;
DROP VIEW viu_api.v, viu_api.w;
DROP FUNCTION viu_api.others();
DROP TABLE viu_private.t, viu_private.other;
DROP SCHEMA viu_api, viu_private;
DROP ROLE viu_reader;

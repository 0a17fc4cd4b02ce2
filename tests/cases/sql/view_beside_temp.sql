-- A session that has a temporary table can create views whose binding edits their text.
CREATE TABLE beside (id int, a int);
INSERT INTO beside VALUES (1, 2);
CREATE FUNCTION first_beside() RETURNS beside LANGUAGE sql AS 'TABLE beside';
CREATE FUNCTION doubled(beside) RETURNS int LANGUAGE sql AS 'SELECT 2 * $1.a';
CREATE TEMP TABLE beside_temp (a int);
CREATE VIEW beside_fields AS SELECT (first_beside()).*;
CREATE VIEW beside_call AS SELECT b.doubled FROM beside b;
SELECT * FROM beside_fields, beside_call;
DROP TABLE beside_temp;
DROP VIEW beside_fields, beside_call;
DROP FUNCTION first_beside, doubled;
DROP TABLE beside;

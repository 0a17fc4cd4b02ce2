-- The whole row of a table in a view has the table's columns of today; what a star or a field named stays what it was.
CREATE TABLE wr (id int PRIMARY KEY, a int);
INSERT INTO wr VALUES (1, 2);
CREATE FUNCTION wr_id(wr) RETURNS int LANGUAGE sql AS 'SELECT $1.id';
CREATE VIEW wr_v AS SELECT to_jsonb(wr) AS whole, ROW(wr.*)::text AS star, (wr).a AS field, wr_id(wr) FROM wr;
CREATE VIEW wr_below AS SELECT (s.r).a, to_jsonb(s.r) FROM (SELECT wr AS r FROM wr) s;
CREATE VIEW wr_above AS SELECT to_jsonb(b) FROM wr_below b;
ALTER TABLE wr RENAME a TO y;
ALTER TABLE wr ADD a int DEFAULT 3;
ALTER VIEW wr_below RENAME a TO z;
SELECT * FROM wr_v;
SELECT * FROM wr_below;
SELECT * FROM wr_above;
SELECT to_jsonb(w), (w).k, (w).* FROM wr w(k, l);
-- A star over columns that USING has merged, beside others of the same name.
CREATE TABLE wr2 (id bigint, b int);
INSERT INTO wr2 VALUES (5, 6);
CREATE VIEW wr_merged (c1, c2, c3, c4, c5, c6) AS SELECT * FROM wr FULL JOIN wr2 USING (id), wr2 again;
CREATE VIEW wr_left (c1, c2, c3, c4, c5, c6) AS SELECT * FROM wr LEFT JOIN wr2 USING (id), wr2 again;
SELECT * FROM wr_merged ORDER BY 1;
SELECT *, pg_typeof(c1) FROM wr_left;
-- Columns with their schema.
CREATE VIEW wr_schema AS SELECT public.wr.id FROM public.wr WHERE EXISTS (SELECT FROM wr2 WHERE b > public.wr.y);
SELECT * FROM wr_schema;
DROP TABLE wr, wr2 CASCADE;

-- IS NULL on a row constructor tests its fields, and not those of a composite field.
CREATE TYPE rnt_address AS (street text, zip text);
CREATE TABLE rnt (k int, id int, a rnt_address);
INSERT INTO rnt VALUES (1, 1, ROW('Main St', NULL)), (2, NULL, ROW(NULL, NULL)), (3, NULL, NULL);
CREATE VIEW rnt_tests AS
    SELECT k, (id, a) IS NULL AS none, (id, a) IS NOT NULL AS both, ROW(rnt) IS NOT NULL AS whole,
           ROW(rnt.*) IS NOT NULL AS spread, a IS NULL AS fields
    FROM rnt;
TABLE rnt_tests ORDER BY k;
-- The printed definition has the same meaning.
SELECT rtrim(pg_get_viewdef('rnt_tests'), ';') AS query \gset
:query ORDER BY k;
DROP VIEW rnt_tests;
DROP TABLE rnt;
DROP TYPE rnt_address;

-- An index does not change what a query finds, in any time zone or style.
SET TimeZone = 'Asia/Tokyo';
SET DateStyle = German;
SET bytea_output = escape;
CREATE FUNCTION is_day(timestamptz) RETURNS date LANGUAGE sql IMMUTABLE AS 'SELECT $1::date';
CREATE FUNCTION is_text(date) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT $1::text';
CREATE TABLE is_t (at timestamptz, d date, b bytea);
INSERT INTO is_t VALUES ('2020-01-01 20:00+00', '2020-01-02', 'a');
CREATE UNIQUE INDEX is_by_day ON is_t (is_day(at));
CREATE INDEX ON is_t (is_text(d));
CREATE INDEX ON is_t ((b::text));
CREATE INDEX ON is_t (d) WHERE b::text = 'a';
SELECT count(*) FROM is_t WHERE is_day(at) = '2020-01-02';
SELECT count(*) FROM is_t WHERE is_text(d) = '02.01.2020';
SELECT count(*) FROM is_t WHERE b::text = 'a';
SELECT count(*) FROM is_t WHERE b::text = 'a' AND d = '2020-01-02';
REINDEX INDEX is_by_day;
INSERT INTO is_t VALUES ('2020-01-02 03:00+00');
-- Nor does a job convert or check the rows of a large table in another zone.
CREATE TABLE is_large AS SELECT at FROM is_t, generate_series(1, 10001);
ALTER TABLE is_large ADD CHECK (is_day(at) = '2020-01-02');
ALTER TABLE is_large DROP CONSTRAINT is_large_at_check;
ALTER TABLE is_large ALTER at TYPE date USING is_day(at);
SELECT max(at) FROM is_large;
DROP TABLE is_t, is_large;
DROP FUNCTION is_day, is_text;
RESET ALL;

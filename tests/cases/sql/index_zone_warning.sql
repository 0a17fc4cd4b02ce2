-- Meridian warns of an index that depends on the time zone, since all writers use the creator's.
CREATE FUNCTION izw_day(timestamptz) RETURNS date IMMUTABLE LANGUAGE sql AS 'SELECT $1::date';
CREATE FUNCTION izw_twice(int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT $1 * 2';
CREATE TABLE izw (k int PRIMARY KEY, at timestamptz);
CREATE UNIQUE INDEX ON izw (izw_day(at));
CREATE INDEX ON izw (izw_twice(k));
DROP TABLE izw;
DROP FUNCTION izw_day, izw_twice;

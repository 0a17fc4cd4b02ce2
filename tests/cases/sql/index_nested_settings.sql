-- A query gets the same rows with an index as without, also if the indexed function reads a style
-- or the time zone through a range, a row or JSON. PostgreSQL uses such indexes, and loses rows.
SET client_min_messages = error;
CREATE TYPE ins_day AS (d date);
CREATE TYPE ins_time AS (z timestamptz);
CREATE TYPE ins_outer AS (times ins_time[]);
CREATE TYPE ins_plain AS (k int);
CREATE TABLE ins (k int, d date, z timestamptz, f float8);
INSERT INTO ins VALUES (1, '2020-01-15', '2020-01-15 20:00+00', 0.1::float8 + 0.2);
-- Indexes the condition, and then tests it under the setting.
CREATE FUNCTION ins_try(setting text, value text, cond text, OUT agrees bool, OUT uses_index bool)
LANGUAGE plpgsql AS $f$
DECLARE
    query text := 'SELECT count(*) FROM ins WHERE ins_f(k, d, z, f) = true';
    line text;
BEGIN
    PERFORM set_config(setting, value, true);
    EXECUTE 'SELECT (' || query || ') = (SELECT count(*) FILTER (WHERE ' || cond || ') FROM ins)'
        INTO agrees;
    uses_index := false;
    FOR line IN EXECUTE 'EXPLAIN ' || query LOOP
        uses_index := uses_index OR line LIKE '%ins_index%';
    END LOOP;
END $f$;
SET enable_seqscan = off;
SELECT format('CREATE FUNCTION ins_f(k int, d date, z timestamptz, f float8) RETURNS bool '
              'IMMUTABLE LANGUAGE sql AS %L', 'SELECT ' || cond),
       'CREATE INDEX ins_index ON ins (ins_f(k, d, z, f))',
       format('SELECT %L, * FROM ins_try(%L, %L, %L)', cond, setting, value, cond),
       'DROP FUNCTION ins_f CASCADE'
FROM (VALUES
    ('IntervalStyle', 'sql_standard', $$d + interval '-1 2' day to hour > '2020-01-14'$$),
    ('DateStyle', 'SQL', $$daterange(d, NULL)::text LIKE '[2020%'$$),
    ('DateStyle', 'SQL', $$row(d)::text LIKE '(2020%'$$),
    ('DateStyle', 'SQL', $$row(row(d))::text LIKE '%(2020%'$$),
    ('DateStyle', 'DMY', $$d > (jsonb_populate_record(NULL::ins_day, '{"d": "01/02/2020"}')).d$$),
    ('extra_float_digits', '0', $$row(f)::text <> '(0.3)'$$),
    ('TimeZone', 'Asia/Tokyo', $$z <@ '[2020-01-15 22:00,)'::tstzrange$$),
    ('TimeZone', 'Asia/Tokyo', $$z > ('(2020-01-15 22:00)'::ins_time).z$$),
    ('TimeZone', 'Asia/Tokyo', $$d + 1 > ('2020-01-16 05:00'::timestamptz AT TIME ZONE 'UTC')$$),
    ('TimeZone', 'Asia/Tokyo', $$multirange(tstzrange(z, NULL))::text LIKE '%01-15%'$$),
    ('TimeZone', 'Asia/Tokyo', $$to_jsonb(row(ARRAY[row(z)::ins_time])::ins_outer)::text ~ '-15'$$),
    ('TimeZone', 'Asia/Tokyo', $$z > ANY (ARRAY[d + 1])$$),
    ('TimeZone', 'Asia/Tokyo', $$jsonb_path_match_tz('"2020-01-15T20:00:00+00"',
        '$.datetime() > "2020-01-15 22:00:00".datetime()')$$),
    -- These do not depend on the setting, and keep their index.
    ('TimeZone', 'Asia/Tokyo', $$z <@ '[2020-01-15 10:00+00,)'::tstzrange$$),
    ('TimeZone', 'Asia/Tokyo', $$row(k, d)::text <> ''$$),
    ('TimeZone', 'Asia/Tokyo', $$(row(z)::ins_time).z <@ tstzrange(z, NULL)$$),
    ('DateStyle', 'SQL', $$to_jsonb(row(k)::ins_plain) ? 'k'$$)
) AS v (setting, value, cond) \gexec
DROP TABLE ins;
DROP FUNCTION ins_try;
DROP TYPE ins_day, ins_outer, ins_time, ins_plain;
RESET ALL;

-- make_timestamptz() counts an offset east of UTC, and AT TIME ZONE counts it west.
SET timezone = 'UTC';
SELECT z, make_timestamptz(2030, 1, 1, 12, 0, 0, z) FROM unnest(ARRAY['+02:00', '-05', '+0530', '-3:30:15', '+2', 'UTC+2', 'EST', 'Asia/Tokyo']) z;
SELECT make_timestamptz(2030, 1, 1, 12, 0, 0, '2');
SELECT make_timestamptz(2030, 1, 1, 12, 0, 0, '+16');
SELECT make_timestamptz(2030, 1, 1, 12, 0, 0, '+02:60');
SELECT timestamp '2030-01-01 12:00' AT TIME ZONE '+02:00';
-- An abbreviation whose offset has changed has that of the date.
SELECT t, (t || ' MSK')::timestamptz, t::timestamp AT TIME ZONE 'msk', (t || ' SGT')::timestamptz, (t || ' CLT')::timestamptz, (t || ' ART')::timestamptz
FROM unnest(ARRAY['1900-01-01 12:00', '1980-01-01 12:00', '2008-01-15 12:00', '2010-06-01 12:00', '2012-06-01 12:00', '2020-06-01 12:00']) t;
SELECT timetz '12:00 MSK', timestamptz '2012-06-01 12:00+00' AT TIME ZONE 'MSK';

-- What zones call their times, and fractions of seconds that a pattern rounds.
SET TIME ZONE 'Europe/Berlin';
SELECT to_char(t, 'HH24:MI TZ tz') FROM (VALUES (timestamptz '1800-01-01Z'), ('1945-07-01Z'), ('2024-01-01Z'), ('2024-07-01Z'), ('2100-07-01Z')) v (t);
SET DateStyle = Postgres;
SELECT timestamptz '2024-07-01Z';
SET TIME ZONE 'AAA7BBB,M4.1.0,M10.5.0';
SELECT timestamptz '2024-07-01Z', timestamptz '2024-01-01Z';
SET TIME ZONE -1.5;
SELECT timestamptz '2024-07-01Z', to_char(timestamptz '2024-07-01Z', 'TZ'), to_char(timestamp '2024-07-01', 'TZ');
SET TIME ZONE 'Asia/Tehran';
SELECT timestamptz '2024-07-01Z';
SET TIME ZONE 'UTC';
RESET DateStyle;
SELECT to_timestamp('2018-11-02 12:34:59.996', 'YYYY-MM-DD HH24:MI:SS.FF' || i) FROM generate_series(2, 3) i;

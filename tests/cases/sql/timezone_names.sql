SELECT * FROM pg_timezone_names WHERE name IN ('UTC', 'Asia/Kolkata', 'America/Argentina/Salta') ORDER BY name COLLATE "C";
SELECT count(*) > 300, count(*) FILTER (WHERE name LIKE '%.tab') FROM pg_catalog.pg_timezone_names;
SELECT name, is_dst = (abbrev IN ('CEST', 'AEDT')), utc_offset = (now() AT TIME ZONE name) - (now() AT TIME ZONE 'UTC') FROM pg_timezone_names WHERE name IN ('Europe/Berlin', 'Australia/Sydney') ORDER BY 1;

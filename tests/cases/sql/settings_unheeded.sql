-- Meridian warns of a locale or a setting that would change results and that it does not obey.
CREATE DATABASE unheeded LOCALE 'de_DE.UTF-8' TEMPLATE template0;
DROP DATABASE IF EXISTS unheeded;
SET array_nulls = off;
SET array_nulls = on;
SET lc_time = 'C';
SELECT set_config('plpgsql.extra_errors', 'all', true);
CREATE ROLE unheeded;
ALTER ROLE unheeded SET array_nulls = off;
DROP ROLE unheeded;

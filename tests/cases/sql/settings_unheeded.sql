-- Meridian warns of a locale or a setting that would change results and that it does not obey.
-- A format that depends on such a locale fails.
CREATE DATABASE unheeded LOCALE 'de_DE.UTF-8' TEMPLATE template0;
DROP DATABASE IF EXISTS unheeded;
SET lc_time = 'de_DE';
SET lc_numeric = 'de_DE';
SET lc_monetary = 'de_DE';
SELECT to_char(date '2024-03-01', 'FMMonth'), to_char(1234.5, '9,999.9');
SELECT to_char(date '2024-03-01', 'TMMonth');
SELECT to_date('Mai', 'TMMonth');
SELECT to_char(1234.5, '9G999D9');
SELECT to_number('1', 'L9');
RESET ALL;
SET lc_time = 'C';
SELECT set_config('plpgsql.extra_warnings', 'all', true);
CREATE ROLE unheeded;
ALTER ROLE unheeded SET lc_time = 'de_DE';
DROP ROLE unheeded;

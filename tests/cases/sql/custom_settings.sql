-- Custom settings follow transactions like all others.
SET app.tenant = 'one';
BEGIN;
SET LOCAL app.tenant = 'two';
SELECT set_config('app.user', 'ann', true);
SELECT current_setting('app.tenant'), current_setting('app.user');
COMMIT;
SELECT current_setting('app.tenant'), current_setting('app.user');
BEGIN;
SET app.tenant = 'three';
ROLLBACK;
SELECT current_setting('app.tenant');
BEGIN;
SET app.tenant = 'four';
SAVEPOINT s;
SET app.tenant = 'five';
ROLLBACK TO s;
COMMIT;
SELECT current_setting('app.tenant');
RESET ALL;
SELECT current_setting('app.tenant');
-- Outside a block, the statement that calls set_config() is the transaction.
SELECT set_config('app.tenant', 'six', true), current_setting('app.tenant');
SELECT current_setting('app.tenant');
SELECT set_config('search_path', 'nowhere', false), 1 / (g - 1) FROM generate_series(1, 1) g;
SHOW search_path;
SELECT set_config('app.tenant', 'seven', false);
SELECT current_setting('app.tenant');

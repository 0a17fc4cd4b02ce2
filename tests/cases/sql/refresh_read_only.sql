-- A view's query cannot leave the transaction of its REFRESH read-only.
CREATE FUNCTION rro_f() RETURNS int LANGUAGE plpgsql
    AS $$ BEGIN SET TRANSACTION READ ONLY; RETURN 1; END $$;
CREATE MATERIALIZED VIEW rro_m AS SELECT 1 AS one WHERE rro_f() IS NULL WITH NO DATA;
BEGIN;
REFRESH MATERIALIZED VIEW rro_m;
SHOW transaction_read_only;
DROP MATERIALIZED VIEW rro_m;
COMMIT;
DROP FUNCTION rro_f;

-- A function in FROM is called again only if its arguments may have changed.
CREATE SEQUENCE calls;
CREATE FUNCTION counted(int) RETURNS SETOF bigint LANGUAGE plpgsql
    AS $$BEGIN RETURN NEXT nextval('calls'); END$$;
SELECT i, (SELECT n + i FROM counted(0) n) FROM generate_series(1, 3) i;
SELECT i, n FROM generate_series(1, 3) i, LATERAL (SELECT n + 0 * i AS n FROM counted(0) n OFFSET 0) c ORDER BY i;
SELECT i, (SELECT n FROM counted(i) n) FROM generate_series(1, 3) i;
DROP FUNCTION counted;
DROP SEQUENCE calls;

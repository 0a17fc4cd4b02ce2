-- An error's texts are whole, also when they are raised again after many other long ones.
CREATE TABLE failure (k int, message text, detail text, hint text);
CREATE FUNCTION fail(depth int) RETURNS void LANGUAGE plpgsql AS $$ BEGIN
    IF depth > 0 THEN PERFORM fail(depth - 1); END IF;
    RAISE '%!', repeat('é', 500) USING DETAIL = repeat('d', 1000), HINT = repeat('h', 300);
END $$;
DO $$ DECLARE d text; h text; c text; BEGIN
    BEGIN
        PERFORM fail(25);
    EXCEPTION WHEN OTHERS THEN
        FOR i IN 1..40 LOOP
            BEGIN
                RAISE '%', repeat('é', 500) || i;
            EXCEPTION WHEN OTHERS THEN
                ASSERT SQLERRM = repeat('é', 500) || i;
            END;
        END LOOP;
        RAISE;
    END;
EXCEPTION WHEN OTHERS THEN
    GET STACKED DIAGNOSTICS d = PG_EXCEPTION_DETAIL, h = PG_EXCEPTION_HINT, c = PG_EXCEPTION_CONTEXT;
    INSERT INTO failure VALUES (regexp_count(c, 'function fail'), SQLERRM, d, h);
END $$;
DO $$ BEGIN
    PERFORM repeat('x', 400)::int;
EXCEPTION WHEN OTHERS THEN
    INSERT INTO failure VALUES (0, SQLERRM);
END $$;
DO $$ DECLARE d text; BEGIN
    CREATE TABLE keyed (k text PRIMARY KEY);
    INSERT INTO keyed SELECT repeat('é', 300) FROM generate_series(1, 2);
EXCEPTION WHEN OTHERS THEN
    GET STACKED DIAGNOSTICS d = PG_EXCEPTION_DETAIL;
    INSERT INTO failure VALUES (1, SQLERRM, d);
END $$;
SELECT k, length(message), right(message, 2), length(detail), length(hint) FROM failure ORDER BY k;
DROP TABLE failure;
DROP FUNCTION fail;

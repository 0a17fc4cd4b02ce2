-- Subscripts of large variables, in any order, while the variables change and are compacted.
CREATE FUNCTION nth(a text[], i int) RETURNS text LANGUAGE plpgsql AS 'BEGIN RETURN a[i]; END';
CREATE FUNCTION checksum(n int) RETURNS text LANGUAGE plpgsql AS $$
DECLARE
    a text[] := ARRAY(SELECT nullif(repeat('x', i % 7) || i, '7') FROM generate_series(1, n) i);
    grid int[] := ARRAY(SELECT ARRAY[i, -i] FROM generate_series(1, n) i);
    j jsonb := jsonb_build_object('items', to_jsonb(a));
    sum text := '';
    k int;
BEGIN
    FOR i IN 0..n + 40 LOOP
        k := i * 37 % (n + 2);
        sum := md5(concat_ws(',', sum, a[i], a[k], nth(a, n - i), grid[k][2],
                             j->'items'->k, j->'items'->>-i, j->'items'->i));
        IF i % 50 = 1 AND i < n THEN
            a[i] := reverse(a[i]);
            a[i + 1] := sum;
        END IF;
    END LOOP;
    RETURN sum;
END $$;
SELECT n, checksum(n) FROM unnest(ARRAY[31, 32, 33, 48, 1000]) n;
-- Values of rows share an address, and must not share offsets.
CREATE FUNCTION of_rows() RETURNS text LANGUAGE plpgsql AS $$
BEGIN
    RETURN (SELECT string_agg((array_fill('ab'::text, ARRAY[i]) || ARRAY['c', 'def', 'gh']
                               || array_fill('ab'::text, ARRAY[60 - i]))[49], ',')
            FROM generate_series(44, 50) i);
END $$;
SELECT of_rows();
DROP FUNCTION nth, checksum, of_rows;

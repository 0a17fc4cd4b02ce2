-- Keys are computed in the default styles. A session that reads a body's literals otherwise must
-- get the same rows with the index as without.
CREATE FUNCTION since(d date) RETURNS int IMMUTABLE LANGUAGE sql
    AS $$SELECT d - '01/02/2020'::date$$;
CREATE FUNCTION since_called(d date) RETURNS int IMMUTABLE LANGUAGE sql
    AS $$SELECT public.since(d) + 0$$;
CREATE FUNCTION since_iso(d date) RETURNS int IMMUTABLE LANGUAGE sql
    AS $$SELECT d - '2020-01-02'::date$$;
CREATE FUNCTION is_listed(d date) RETURNS bool IMMUTABLE LANGUAGE sql
    AS $$SELECT d = ANY ('{01/02/2020}'::date[])$$;
CREATE FUNCTION shifted(d date) RETURNS timestamp IMMUTABLE LANGUAGE sql
    AS $$SELECT d + interval '-1 2:00:00'$$;
CREATE TABLE styled (id int PRIMARY KEY, d date);
CREATE INDEX ON styled (since(d));
CREATE INDEX ON styled (since_called(d));
CREATE INDEX styled_iso ON styled (since_iso(d));
CREATE INDEX ON styled (d) WHERE is_listed(d);
CREATE INDEX ON styled (shifted(d));
CREATE TABLE styled_parts (d date) PARTITION BY LIST (since(d));
CREATE TABLE styled_zero PARTITION OF styled_parts FOR VALUES IN (0);
CREATE TABLE styled_rest PARTITION OF styled_parts DEFAULT;
SET DateStyle = DMY;
SET IntervalStyle = sql_standard;
INSERT INTO styled VALUES (1, '2020-02-01');
INSERT INTO styled_parts VALUES ('2020-02-01');
SELECT count(*) FROM styled WHERE since(d) = 0;
SELECT count(*) FROM styled WHERE since_called(d) = 0;
SELECT count(*) FROM styled WHERE d = '2020-02-01' AND is_listed(d);
SELECT count(*) FROM styled WHERE shifted(d) = '2020-01-30 22:00';
SELECT count(*) FROM styled_parts WHERE since(d) = 0;
-- A literal that has one meaning keeps its index. PostgreSQL prints another plan.
EXPLAIN (COSTS OFF) SELECT id FROM styled WHERE since_iso(d) = 30;
RESET DateStyle;
RESET IntervalStyle;
SELECT count(*) FROM styled WHERE since(d) = 30;
DROP TABLE styled, styled_parts;
DROP FUNCTION since, since_called, since_iso, is_listed, shifted;

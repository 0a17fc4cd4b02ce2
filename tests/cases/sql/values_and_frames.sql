-- A column of VALUES has a length only if all rows have it.
SELECT a::varchar(2) FROM (VALUES ('ab'::varchar(2)), ('long')) v (a);
-- No distance reaches NaN, not even an infinite one.
SELECT f, count(*) OVER (ORDER BY f RANGE BETWEEN 'inf' PRECEDING AND 'inf' FOLLOWING),
    count(*) OVER (ORDER BY f DESC RANGE BETWEEN 'inf' PRECEDING AND 'inf' FOLLOWING),
    count(*) OVER (ORDER BY f::numeric RANGE BETWEEN 'inf' FOLLOWING AND 'inf' FOLLOWING)
FROM (VALUES ('-inf'::float8), (1), ('inf'), ('nan'), (NULL)) v (f) ORDER BY 1;
PREPARE shown (int) AS SELECT $1 + 1, $2::text;
SELECT name, rtrim(statement, ';'), parameter_types, from_sql, prepare_time <= now() FROM pg_prepared_statements;
DEALLOCATE shown;
SELECT count(*) FROM pg_prepared_statements;
-- The argument is a text only because the aggregate wants one.
SELECT string_agg(DISTINCT s, ',' ORDER BY s DESC) FROM (VALUES ('a'::varchar(10)), ('b'), ('a')) v (s);

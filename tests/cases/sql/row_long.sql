-- long rows are compared like short ones, and many items of an array set, up to a limit
CREATE TABLE g (a int, b int);
INSERT INTO g VALUES (1, 2), (1, 1), (1, NULL), (3, 0), (NULL, 0);
SELECT format('SELECT (%s, a, %1$s, b) %s (%1$s, 1, %1$s, 2) FROM g ORDER BY a, b', repeat('7, ', 400) || '7', op) FROM unnest('{<,>=}'::text[]) op \gexec
SELECT format('SELECT (%s) < (%1$s) FROM g', repeat('a, ', 20000) || 'a') \gexec
ALTER TABLE g ADD list int[];
SELECT 'UPDATE g SET ' || string_agg(format('list[%s] = a', i), ', ') FROM (VALUES (500), (8000)) v (n), generate_series(1, n) i GROUP BY n ORDER BY n \gexec
DROP TABLE g;

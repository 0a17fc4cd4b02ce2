-- long rows are compared like short ones, up to a limit
CREATE TABLE g (a int, b int);
INSERT INTO g VALUES (1, 2), (1, 1), (1, NULL), (3, 0), (NULL, 0);
SELECT format('SELECT (%s, a, %1$s, b) %s (%1$s, 1, %1$s, 2) FROM g ORDER BY a, b', repeat('7, ', 400) || '7', op) FROM unnest('{<,>=}'::text[]) op \gexec
SELECT format('SELECT (%s) < (%1$s) FROM g', repeat('a, ', 20000) || 'a') \gexec
DROP TABLE g;

-- A function may have the name of a built-in aggregate. The better match is called.
CREATE FUNCTION max(int[]) RETURNS int LANGUAGE sql AS 'SELECT max(x) FROM unnest($1) x';
CREATE FUNCTION max(int, int) RETURNS int LANGUAGE sql AS 'SELECT greatest($1, $2)';
CREATE FUNCTION max(int) RETURNS int LANGUAGE sql AS 'SELECT -1';
CREATE FUNCTION max(date) RETURNS int LANGUAGE sql AS 'SELECT -1';
CREATE FUNCTION count(text) RETURNS int LANGUAGE sql AS 'SELECT length($1)';
SELECT max(a), max(n, 4), count(t) FROM (VALUES ('{1,5}'::int[], 1, 'abc'), ('{2}', 7, '')) v(a, n, t);
SELECT max(n), max(ARRAY[n::text]), max(date '2020-01-01' + n), count(n), count(*), max((SELECT n)) FROM generate_series(1, 3) n;
SELECT max(max(n), 9), public.max(1) FROM generate_series(1, 3) n;
DROP FUNCTION public.max(int[]), public.max(int, int), public.max(int), public.max(date), public.count(text);

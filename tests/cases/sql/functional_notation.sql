-- row.f means f(row) if the row has no such column.
CREATE TABLE people (id int PRIMARY KEY, first text, last text);
CREATE TABLE other (id int PRIMARY KEY, p int);
INSERT INTO people VALUES (1, 'Ada', 'Lovelace'), (2, 'Alan', 'Turing');
INSERT INTO other VALUES (1, 7);
CREATE FUNCTION full_name(people) RETURNS text LANGUAGE sql STABLE AS $$ SELECT $1.first || ' ' || $1.last $$;
CREATE FUNCTION first(people) RETURNS text LANGUAGE sql AS $$ SELECT 'function' $$;
SELECT p.full_name, p.first, (p).full_name FROM people p ORDER BY full_name(p);
SELECT public.people.full_name FROM public.people WHERE people.full_name LIKE 'Al%';
SELECT p.full_name, (SELECT p.full_name) FROM people p JOIN other o USING (id);
SELECT p.full_name, count(*) FROM people p GROUP BY p.full_name ORDER BY full_name;
UPDATE people SET last = 'King' WHERE people.full_name = 'Ada Lovelace' RETURNING people.full_name;
SELECT o.full_name FROM other o;
SELECT (o).full_name FROM other o;
SELECT full_name FROM people;
SELECT q.full_name FROM people p;
CREATE VIEW v AS SELECT p.full_name, (p).full_name AS again FROM people p;
DROP FUNCTION full_name;
ALTER FUNCTION full_name RENAME TO whole_name;
SELECT full_name, again FROM v ORDER BY 1;
SELECT pg_get_viewdef('v') AS definition \gset
CREATE VIEW restored AS :definition
SELECT full_name FROM restored ORDER BY 1;
DROP VIEW v, restored;
DROP FUNCTION whole_name, first;
DROP TABLE people, other;

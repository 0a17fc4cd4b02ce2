-- Comparisons of citext that have no operator. Each column of `answers` is true if case is ignored.
CREATE SCHEMA ext;
CREATE EXTENSION citext SCHEMA ext;
SET search_path = public, ext;
CREATE TABLE a (k int, name citext CHECK (name IS NOT DISTINCT FROM 'ADA'),
    gone bool GENERATED ALWAYS AS (NULLIF(name, 'ADA') IS NULL) STORED);
CREATE TABLE b (k bigint, name citext);
CREATE INDEX ON a (NULLIF(name, ''));
INSERT INTO a VALUES (1, 'Ada');
INSERT INTO b VALUES (1, 'ADA');
CREATE FUNCTION same(x citext, y citext) RETURNS bool RETURN x = y AND x IS NOT DISTINCT FROM y;
CREATE FUNCTION ends(x citext, y citext) RETURNS text
    RETURN (SELECT min(v)::text || max(v)::text FROM (VALUES (x), (y)) AS t (v));
CREATE FUNCTION alike(x citext) RETURNS bool RETURN x SIMILAR TO 'AD%' AND 'ADA' IN (x, 'y') AND
    x NOT SIMILAR TO 'AD!%' ESCAPE '!' AND
    (SELECT v FROM (VALUES (x), ('Zoe'), ('bo')) AS t (v) ORDER BY v USING > LIMIT 1) = 'Zoe';
CREATE SEQUENCE s;
CREATE FUNCTION once() RETURNS bool RETURN ('N' || nextval('s'))::citext IN ('n2', 'n1', 'n0');
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE ''changed''; END';
CREATE TRIGGER fixed BEFORE UPDATE ON b FOR EACH ROW WHEN (old.name IS DISTINCT FROM new.name)
    EXECUTE FUNCTION refuse();

CREATE VIEW forms AS SELECT NULLIF(name, 'ADA'), name IS NOT DISTINCT FROM 'ADA' AS d,
    CASE name WHEN 'x' THEN false WHEN 'ADA' THEN true END AS c,
    CASE name WHEN 'ADA'::text THEN false WHEN 'ADA' THEN true END AS mixed,
    (k, name) IN (SELECT k, name FROM b) AS r, name LIKE 'AD!A' ESCAPE '!' AS l,
    name BETWEEN SYMMETRIC 'ae' AND 'ab' AS s FROM a;
-- With a window function, a view is printed as it was written.
CREATE VIEW written AS SELECT rank() OVER (), (k, name) = (1, 'ADA') AS r1,
    (k, name) > (1, 'ab') AS r2, (k, name) IN ((2, 'x'), (1, 'ADA')) AS r3,
    (k, name) BETWEEN (1, 'ab') AND (1, 'ae') AS r4, (k, name) = (SELECT k, name FROM b) AS r5,
    (k, name) IS NOT DISTINCT FROM (1, 'ADA') AS r6, name LIKE 'AD!A' ESCAPE '!' AS l,
    name BETWEEN SYMMETRIC 'ae' AND 'ab' AS s FROM a;
CREATE VIEW listed AS SELECT a.name IN (b.name, 'x') AND NOT a.name NOT IN (b.name, 'x') AS i
    FROM a, b;
CREATE VIEW joined AS SELECT name, count(*) FROM a JOIN b USING (k, name) GROUP BY name;
CREATE VIEW merged AS SELECT rank() OVER (ORDER BY name), * FROM a NATURAL FULL JOIN b;
CREATE VIEW aliased AS SELECT j.*, name AS bare, to_jsonb(j) AS whole
    FROM (a FULL JOIN b USING (k, name)) AS j (id);
CREATE VIEW using_alias AS SELECT u.name, k, a.gone FROM a JOIN b USING (k, name) AS u;
CREATE VIEW nested AS SELECT rank() OVER (), name
    FROM (a FULL JOIN b USING (name) AS u) AS j (name, ka)
    JOIN (b AS c CROSS JOIN (SELECT 1 AS one) AS d) AS e USING (name);
CREATE VIEW lowered AS SELECT rank() OVER (),
    (name || '')::citext NOT IN ('ADA', 'x') OR 'ADA' NOT IN (name, 'x') AS n FROM a;
CREATE VIEW answers AS SELECT "nullif" IS NULL AS n, d, c, mixed, r, f.l AND w.l AS l,
    f.s AND w.s AS s, r1, r2, r3, r4, r5, r6, same('a', 'A'), (SELECT gone FROM a) AS gone,
    (SELECT count(*) = 1 FROM joined) AS joined, (SELECT count(*) = 1 FROM merged) AS merged,
    (SELECT whole ->> 'id' = '1' AND bare::text = 'Ada' FROM aliased) AS aliased,
    (SELECT count(*) = 1 FROM using_alias) AS using_alias,
    (SELECT count(*) = 1 FROM nested) AS nested, ends('a', 'B') = 'aB' AS ends,
    alike('Ada'), once(), (SELECT NOT n FROM lowered) AS lowered, (TABLE listed) AS listed
    FROM forms f, written w;

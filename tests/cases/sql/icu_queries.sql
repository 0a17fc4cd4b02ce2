-- Everything that compares, sorts or groups text follows an ICU collation.
CREATE COLLATION nat (provider = icu, locale = 'en-u-kn');
CREATE COLLATION ci (provider = icu, locale = 'und-u-ks-level1', deterministic = false);
CREATE TABLE f (id int PRIMARY KEY, n text COLLATE nat, c varchar(20) COLLATE ci, p text, b char(8) COLLATE ci);
INSERT INTO f SELECT i, s, s, s, s FROM unnest('{file10,file9,File9,résumé,Resume,RESUME,a,B,NULL,""}'::text[]) WITH ORDINALITY u (s, i);
-- Comparisons
SELECT 'file9' < 'file10' COLLATE nat, 'file9' < 'file10', 'a' < 'B' COLLATE "en-x-icu", 'é' = 'E' COLLATE ci, 'a' = 'A' COLLATE nat;
SELECT 'ä' < 'z' COLLATE "de-x-icu", 'ä' < 'z' COLLATE pg_catalog."sv-x-icu", U&'e\0301' = 'é' COLLATE ci, U&'e\0301' = 'é' COLLATE nat;
SELECT id FROM f WHERE c = 'resume' ORDER BY 1;
SELECT id FROM f WHERE b = 'FILE9  ' ORDER BY 1;
SELECT id FROM f WHERE c COLLATE "C" = 'Resume';
SELECT id FROM f WHERE NOT c = 'resume' AND c <> 'FILE9' ORDER BY 1;
SELECT id FROM f WHERE n BETWEEN 'file9' AND 'file10' ORDER BY 1;
SELECT id FROM f WHERE n > 'b' AND n > 'a' AND n COLLATE "C" > 'Z' AND n ~<~ 'g' ORDER BY 1;
SELECT id FROM f WHERE c IN ('A', 'b', NULL) ORDER BY 1;
SELECT id FROM f WHERE c NOT IN ('A','b','1','2','3','4','5','6','7','8','9','10','11','12','13','FILE9','') ORDER BY 1;
SELECT id FROM f WHERE c = ANY ('{A,RÉSUMÉ}') OR n > ALL ('{file9,file010,x}') ORDER BY 1;
SELECT id FROM f WHERE p IN ('A' COLLATE ci, 'x') ORDER BY 1;
SELECT id FROM f WHERE (n, id) > ('file9', 2) AND (c, 1) <> ('resume', 1) ORDER BY 1;
SELECT c IS DISTINCT FROM 'A', nullif(c, 'A'), CASE c WHEN 'A' THEN 1 END, greatest(n, 'B'), least(n, 'B') COLLATE "C" < 'Z' FROM f WHERE id = 7;
PREPARE byname(text) AS SELECT count(*) FROM f WHERE c = $1 OR n < $1;
EXECUTE byname('B');
DEALLOCATE byname;
-- Derivation
SELECT collation for (n), collation for (n || p), collation for (lower(c) COLLATE "C"), collation for (n || c), collation for (coalesce(p, c)) FROM f WHERE id = 1;
SELECT id FROM f WHERE n < c;
SELECT id FROM f ORDER BY n || c;
SELECT 'a' COLLATE nat || 'b' COLLATE ci;
SELECT 'a' COLLATE nat < 'b' COLLATE "C";
SELECT count(*) FROM f WHERE n || c <> '' COLLATE "C";
SELECT 'a' COLLATE missing;
CREATE TABLE conflict AS SELECT n || c FROM f;
-- Order
SELECT n FROM f ORDER BY n;
SELECT n FROM f ORDER BY 1 DESC NULLS LAST LIMIT 4;
SELECT p FROM f WHERE id < 4 ORDER BY p COLLATE nat;
SELECT n FROM f WHERE id < 4 ORDER BY n COLLATE "C";
SELECT id FROM f ORDER BY c DESC, c COLLATE "C";
SELECT count(*) FROM (SELECT c FROM f WHERE c > 'b' ORDER BY c FETCH FIRST 1 ROW WITH TIES) s;
SELECT * FROM (SELECT n FROM f ORDER BY n LIMIT 5) s ORDER BY n COLLATE "C" LIMIT 3;
SELECT * FROM (SELECT n FROM f ORDER BY n COLLATE "C" LIMIT 5) s ORDER BY n LIMIT 3;
VALUES ('x10' COLLATE nat), ('x9'), ('X1') ORDER BY 1;
SELECT n, id FROM f WHERE id < 3 UNION ALL SELECT 'file11', 0 ORDER BY 1 LIMIT 2;
SELECT id FROM (SELECT n, id FROM f WHERE id < 3 UNION ALL SELECT 'file11', 0 ORDER BY 1 LIMIT 2) s;
CREATE SEQUENCE calls;
SELECT ('x' || nextval('calls') * 4) COLLATE nat FROM generate_series(1, 3) ORDER BY 1 DESC LIMIT 2;
SELECT unnest(ARRAY['x10', 'x9']) COLLATE nat ORDER BY 1;
-- Groups
SELECT lower(c COLLATE "C") < 'g', count(*) FROM f GROUP BY c ORDER BY c;
SELECT count(*) FROM f GROUP BY c HAVING c = 'RESUME';
SELECT total FROM (SELECT c, count(*) total FROM f GROUP BY c) s WHERE c = 'file9';
SELECT n, count(*) FROM f GROUP BY n ORDER BY n LIMIT 4;
SELECT count(*), grouping(b) FROM f WHERE id < 7 GROUP BY ROLLUP (b) ORDER BY 1;
SELECT count(*) FROM (SELECT DISTINCT c FROM f) s;
SELECT DISTINCT n FROM f, generate_series(1, 2) WHERE id < 4 ORDER BY n DESC;
SELECT DISTINCT ON (c) id FROM f ORDER BY c, id DESC;
SELECT min(n), max(n), min(n) COLLATE "C" < 'B', max(p COLLATE nat), count(DISTINCT c), count(DISTINCT n) FROM f WHERE id < 4;
SELECT string_agg(n, ',' ORDER BY n), array_agg(DISTINCT n), cardinality(array_agg(DISTINCT c)), json_array_length(json_agg(DISTINCT c)) FROM f WHERE id < 7;
SELECT json_agg(DISTINCT c), jsonb_agg(DISTINCT c), string_agg(DISTINCT c, ','), json_object_agg(DISTINCT c, c) FROM f WHERE id = 7;
SELECT lower(mode() WITHIN GROUP (ORDER BY c)) = 'resume', percentile_disc(0.5) WITHIN GROUP (ORDER BY n), rank('file11') WITHIN GROUP (ORDER BY n) FROM f;
SELECT id, rank() OVER (ORDER BY c), count(*) OVER (PARTITION BY c), max(n) OVER (ORDER BY id) FROM f ORDER BY id;
-- Set operations, joins and subqueries
SELECT count(*) FROM (SELECT c FROM f UNION SELECT 'FILE10') s;
SELECT count(*) FROM (SELECT p COLLATE ci FROM f INTERSECT ALL SELECT n FROM f WHERE id IN (4, 5)) s;
SELECT c FROM f WHERE id IN (1, 4, 7) EXCEPT SELECT 'RESUME' ORDER BY 1;
SELECT count(*) FROM (SELECT c FROM f WHERE id = 7 EXCEPT SELECT 'A') s WHERE c COLLATE "C" = 'a';
SELECT n FROM f UNION SELECT c FROM f;
SELECT count(*) FROM (SELECT n FROM f UNION ALL SELECT c FROM f) s;
SELECT count(*) FROM f a JOIN f b USING (c);
SELECT count(*) FROM f a FULL JOIN f b ON a.c = b.p AND b.id = 6;
SELECT count(*) FROM f a JOIN f b ON a.c = b.p WHERE a.c = 'RESUME';
SELECT id FROM f WHERE p IN (SELECT c FROM f WHERE id = 4) ORDER BY 1;
SELECT id FROM f WHERE c NOT IN (SELECT upper(p) FROM f WHERE id < 8) ORDER BY 1;
SELECT id FROM f WHERE (n, id) > ALL (SELECT p, id FROM f WHERE id < 4) ORDER BY 1;
SELECT id, (SELECT count(*) FROM f b WHERE b.c = a.p) FROM f a WHERE EXISTS (SELECT FROM f b WHERE b.c = a.p AND b.id <> a.id) ORDER BY 1;
-- Arrays and rows
SELECT ARRAY[n] < '{file10}', ARRAY[c] = '{FILE9}', ARRAY[c] @> '{FILE9}', ARRAY[c] && '{FILE9}', array_position(ARRAY['x', c], 'FILE9'), array_remove(ARRAY['x', c], 'FILE9'), array_replace(ARRAY[c], 'FILE9', 'y') FROM f WHERE id = 2;
SELECT ARRAY[n] FROM f WHERE id < 4 ORDER BY 1;
SELECT count(DISTINCT ARRAY[c]), max(ARRAY[n]) FROM f WHERE id < 4;
SELECT count(DISTINCT ROW(n, 1)) FROM f;
-- Functions
SELECT upper('straße' COLLATE "de-x-icu"), lower('I' COLLATE "tr-x-icu"), initcap('élan vital' COLLATE nat), 'İ' ILIKE 'i' COLLATE "tr-x-icu", upper('' COLLATE nat);
SELECT id FROM f WHERE n LIKE 'file%' OR n ~ '^\w+é$' ORDER BY 1;
SELECT id FROM f WHERE c LIKE 'file%';
SELECT id FROM f WHERE c ~ 'f';
SELECT strpos(c, 'f') FROM f;
SELECT id FROM f WHERE c COLLATE "C" LIKE 'file%' ORDER BY 1;
CREATE FUNCTION below(a text, b text) RETURNS bool LANGUAGE sql IMMUTABLE AS 'SELECT a < b';
CREATE FUNCTION same(a text, b text) RETURNS text LANGUAGE plpgsql AS $$
DECLARE v text COLLATE public.nat := 'x9';
BEGIN RETURN (a = b) || ' ' || (v < 'x10'); END $$;
SELECT below(n, 'file10'), below(p, 'file10'), same(c, 'FILE9'), same(p, 'FILE9') FROM f WHERE id = 2;
-- A primary key determines its row only if it is grouped by its own collation.
CREATE TABLE keyed (k text PRIMARY KEY, v int);
INSERT INTO keyed VALUES ('a', 1), ('A', 2);
SELECT v FROM keyed GROUP BY k COLLATE ci;
SELECT v FROM keyed GROUP BY k ORDER BY 1;
-- A recursive query has the collation of its first rows.
WITH RECURSIVE r (s, i) AS (SELECT 'a', 1 UNION ALL SELECT c::text, i + 1 FROM f, r WHERE id = i) TABLE r;
WITH RECURSIVE r (s, i) AS (SELECT 'A' COLLATE ci, 6 UNION ALL SELECT c::text, i + 1 FROM f, r WHERE id = i + 1 AND s = 'a') TABLE r;
DROP TABLE keyed;
DROP FUNCTION below, same;
DROP SEQUENCE calls;
DROP TABLE f;
DROP COLLATION nat, ci;

-- Index ranges that conditions only imply: answers at their edges.
CREATE TABLE pr (id int PRIMARY KEY, t text COLLATE "C", c char(4) COLLATE "C", b bytea, at timestamp, d date, flag bool);
CREATE INDEX ON pr (t);
CREATE INDEX ON pr (c);
CREATE INDEX ON pr (b);
CREATE INDEX ON pr (at DESC);
CREATE INDEX ON pr (d);
CREATE INDEX ON pr (flag);
INSERT INTO pr SELECT n, s, s, convert_to(s, 'utf8') FROM unnest(ARRAY['', 'a', 'a b', 'ab', 'abc', 'ac', 'b', '1a', '1A', '2', 'a%', 'é', NULL]) WITH ORDINALITY u(s, n);
INSERT INTO pr (id, b) VALUES (14, '\xff'), (15, '\xffff01'), (16, '\x6100');
INSERT INTO pr (id, at) SELECT 100 + g, timestamp '2024-03-10 01:00' + g * interval '30 min' FROM generate_series(0, 6) g;
INSERT INTO pr (id, at) SELECT 200 + g, timestamp '2024-11-03 00:00' + g * interval '30 min' FROM generate_series(0, 6) g;
INSERT INTO pr (id, d, flag) VALUES (301, '1969-12-30', true), (302, '1969-12-31', false), (303, '1970-01-01', NULL), (304, 'infinity', NULL), (305, '-infinity', NULL), (306, '300000-01-01', NULL);
-- Prefixes
SELECT array_agg(id ORDER BY id) FROM pr WHERE t LIKE 'ab';
SELECT array_agg(id ORDER BY id) FROM pr WHERE t >= '' AND t LIKE 'a%' AND t > 'ab' AND t <= 'ac';
SELECT array_agg(id ORDER BY id) FROM pr WHERE t ILIKE '1a%';
SELECT array_agg(id ORDER BY id) FROM pr WHERE t ~* '^1A';
SELECT array_agg(id ORDER BY id) FROM pr WHERE t ~ '^a(b|c)';
SELECT array_agg(id ORDER BY id) FROM pr WHERE t ~ '^a(b)|c';
SELECT array_agg(id ORDER BY id) FROM pr WHERE t ~ '^(a|b)';
SELECT array_agg(id ORDER BY id) FROM pr WHERE t ~ '^(a)?b';
SELECT array_agg(id ORDER BY id) FROM pr WHERE t ~ '^a[(]|b[)]?';
SELECT array_agg(id ORDER BY id) FROM pr WHERE t LIKE 'ab%' OR t LIKE 'a_c' OR t LIKE '1_';
SELECT array_agg(id ORDER BY id) FROM pr WHERE t ~>=~ 'ab' AND t ~<~ 'b';
SELECT array_agg(id ORDER BY id) FROM pr WHERE c LIKE 'a %';
SELECT array_agg(id ORDER BY id) FROM pr WHERE c LIKE 'ab  ';
SELECT array_agg(id ORDER BY id) FROM pr WHERE b LIKE 'a%';
SELECT array_agg(id ORDER BY id) FROM pr WHERE b LIKE '\xff25'::bytea;
-- Patterns that are known only at execution
SELECT x.id, array_agg(y.id ORDER BY y.id) FROM pr x JOIN pr y ON y.t LIKE x.t || '%' WHERE x.id IN (1, 4, 11, 12, 13) GROUP BY 1 ORDER BY 1;
SELECT x.id, array_agg(y.id ORDER BY y.id) FROM pr x JOIN pr y ON starts_with(y.t, x.t) AND y.t > 'a' WHERE x.id IN (1, 2, 11) GROUP BY 1 ORDER BY 1;
SELECT array_agg(id ORDER BY id) FROM pr WHERE t LIKE (SELECT '%c');
SELECT array_agg(id ORDER BY id) FROM pr WHERE t LIKE (SELECT 'a!%') ESCAPE '!';
-- Several bounds
SELECT array_agg(id ORDER BY id) FROM pr WHERE id >= 3 AND id > 3 AND id <= 6 AND id < 6;
SELECT array_agg(id ORDER BY id) FROM pr WHERE id > (SELECT 3) AND id >= (SELECT 3) AND id < (SELECT 6) AND id < 9;
SELECT count(*) FROM pr WHERE id > (SELECT NULL::int) AND id > 3;
-- Local times that are skipped or repeated, against instants
-- PostgreSQL's own index scan misses skipped times, so it is asked without one.
SET enable_indexscan = off;
SET enable_bitmapscan = off;
SET TIME ZONE 'America/New_York';
SELECT array_agg(id ORDER BY id) FROM pr WHERE at = timestamptz '2024-03-10 07:30+00';
SELECT array_agg(id ORDER BY id) FROM pr WHERE at > timestamptz '2024-03-10 07:00+00' AND id < 200;
SELECT array_agg(id ORDER BY id) FROM pr WHERE at <= timestamptz '2024-03-10 07:00+00';
SELECT array_agg(id ORDER BY id) FROM pr WHERE at >= timestamptz '2024-11-03 05:45+00';
SELECT array_agg(id ORDER BY id) FROM pr WHERE timestamptz '2024-11-03 06:15+00' > at AND id >= 200;
SELECT array_agg(id ORDER BY id) FROM pr WHERE d < timestamptz '1970-01-01 04:59+00';
SELECT array_agg(id ORDER BY id) FROM pr WHERE d > timestamp '1969-12-30 00:00';
SELECT array_agg(id ORDER BY id) FROM pr WHERE d <= timestamp '1969-12-30 12:00';
SELECT array_agg(id ORDER BY id) FROM pr WHERE d = timestamp '1969-12-31';
SELECT array_agg(id ORDER BY id) FROM pr WHERE d < timestamp 'infinity';
RESET ALL;
-- Booleans
SELECT array_agg(id ORDER BY id) FROM pr WHERE flag IS FALSE;
SELECT array_agg(id ORDER BY id) FROM pr WHERE flag <> false;
SELECT array_agg(id ORDER BY id) FROM pr WHERE (t > 'a') = false;
SELECT count(*) FROM pr WHERE (NOT id <> ALL ('{1,NULL}')) IS NULL;
-- Conditions that use no row
SELECT count(*), count(y.id) FROM pr x LEFT JOIN pr y ON y.id = x.id AND (SELECT false);
SELECT count(*) FROM pr x FULL JOIN pr y ON y.id = x.id WHERE (SELECT false);
SELECT count(*) FROM pr x WHERE NOT EXISTS (SELECT FROM pr y WHERE y.id = x.id AND (SELECT false));
SELECT id, (SELECT count(*) FROM pr WHERE x.flag) FROM pr x WHERE id BETWEEN 301 AND 303 ORDER BY 1;
SELECT * FROM (SELECT 1 AS one, count(*) FROM pr) x WHERE one = 2;
-- HAVING, and outer joins below subqueries
SELECT d, count(*) FROM pr GROUP BY d HAVING d IS NULL OR d = '1970-01-01' ORDER BY 1;
SELECT d, count(*) FROM pr GROUP BY ROLLUP (d) HAVING d IS NULL OR d = '1970-01-01' ORDER BY 1, 2;
SELECT count(*) FROM pr x LEFT JOIN pr y ON y.id = x.id + 1 WHERE y.id NOT IN (SELECT id FROM pr WHERE false);
SELECT count(*) FROM pr x LEFT JOIN pr y ON y.id = x.id + 1 WHERE EXISTS (SELECT count(*) FROM pr WHERE id = y.id);
SELECT count(*) FROM pr x LEFT JOIN pr y ON y.id = x.id + 1 WHERE EXISTS (SELECT FROM pr WHERE id = y.id);
-- Volatile targets are evaluated after the sort
CREATE SEQUENCE pr_seq;
SELECT id, nextval('pr_seq') + length(t) FROM pr WHERE t > '' ORDER BY t || '' DESC LIMIT 2 OFFSET 1;
SELECT flag, nextval('pr_seq') * count(*), sum(id) FROM pr GROUP BY flag ORDER BY 3 DESC LIMIT 2;
SELECT nextval('pr_seq');
DROP SEQUENCE pr_seq;
DROP TABLE pr;

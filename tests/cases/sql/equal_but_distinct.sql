-- Queries that differ only in weights or :* are equal, and still match other texts.
SELECT 'a:*'::tsquery = 'a', 'a:A'::tsquery = 'a:B', 'a'::tsquery = ANY ('{b,a:*}');
SELECT count(DISTINCT q), array_agg(q ORDER BY q, q::text)
FROM unnest('{a,b,c,d,a:*,a&b,a|b,b&a,a<->b,a<2>b,!a,!!a,ab,é,zz}'::tsquery[]) q;
CREATE TABLE ed_t (q tsquery PRIMARY KEY, r tsquery);
CREATE INDEX ON ed_t (r);
INSERT INTO ed_t VALUES ('a:*', 'b:A');
INSERT INTO ed_t VALUES ('a');
SELECT q, r FROM ed_t WHERE q = 'a';
UPDATE ed_t SET q = 'a:B', r = 'b:*';
SELECT q, r FROM ed_t WHERE r = 'b';
DROP TABLE ed_t;
SELECT count(*) FILTER (WHERE v @@ 'a:*'), count(*) FILTER (WHERE v @@ 'a')
FROM (VALUES ('ab'::tsvector), ('c')) s (v);
SELECT sum(x * 1.0), sum(x * 1.00) FROM (VALUES (1), (2)) s (x);

-- Comparisons of hstore whose operator cannot be given a schema. Every column of "answers" is true.
CREATE EXTENSION hstore;
CREATE TABLE t (
    a hstore CHECK (a IS DISTINCT FROM 'z=>1' AND a IN (b, 'y=>2,x=>1')),
    b hstore CHECK (CASE a WHEN b THEN NULLIF(a, b) IS NULL END),
    c hstore
);
INSERT INTO t VALUES ('x=>1,y=>2', 'y=>2,x=>1', 'x=>1');
CREATE FUNCTION same(a hstore, b hstore) RETURNS bool
    RETURN (a, 1) = (b, 1) AND (a, 1) IS NOT DISTINCT FROM (b, 1) AND (a, 1) IN ((b, 1), (a, 2))
       AND a = ANY (ARRAY[b]) AND a IN (b, 'z=>1') AND NULLIF(a, b) IS NULL;
CREATE VIEW windowed AS
    SELECT count(*) OVER () = 1 AND a IS DISTINCT FROM c AND a NOT IN (c, 'z=>1') AS ok FROM t;
CREATE VIEW answers AS
    SELECT a IS NOT DISTINCT FROM 'y=>2, x=>1' AS not_distinct,
           NULLIF(a, c) -> 'y' = '2' AS null_if,
           CASE a WHEN c THEN false WHEN 'y=>2,x=>1' THEN true END AS cased,
           'y=>2,x=>1' IN (c, a) AS listed,
           a IN (SELECT b FROM t) AS queried,
           a <> ALL (SELECT c FROM t) AS unlike_all,
           a @> ANY (SELECT c FROM t) AS contains,
           (a, 1) IN (SELECT b, 1 FROM t) AS row_queried,
           (SELECT count(*) = 1 FROM t JOIN t u USING (a)) AS joined,
           (SELECT a ? 'x' FROM t NATURAL FULL JOIN t u) AS merged,
           same(a, b) AND NOT same(a, c) AS called,
           (TABLE windowed)
    FROM t;

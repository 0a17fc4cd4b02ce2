-- where a row would stand that is not there
CREATE TABLE score (id int PRIMARY KEY, team text, points int, name varchar(9));
INSERT INTO score SELECT i, 't' || i % 2, nullif(i % 5, 4), 'n' || i % 3 FROM generate_series(1, 20) i;
SELECT rank(2) WITHIN GROUP (ORDER BY points), dense_rank(2) WITHIN GROUP (ORDER BY points), percent_rank(2) WITHIN GROUP (ORDER BY points),
    cume_dist(2) WITHIN GROUP (ORDER BY points) FROM score;
SELECT team, rank(1.5) WITHIN GROUP (ORDER BY points DESC), dense_rank('2', 'n1') WITHIN GROUP (ORDER BY points NULLS FIRST, name DESC),
    cume_dist(NULL) WITHIN GROUP (ORDER BY points DESC NULLS LAST) FILTER (WHERE id > 5) FROM score GROUP BY team ORDER BY team;
SELECT points, rank(points * 4) WITHIN GROUP (ORDER BY id) FROM score GROUP BY points HAVING dense_rank(9) WITHIN GROUP (ORDER BY id) > 1 ORDER BY 1;
SELECT rank(1) WITHIN GROUP (ORDER BY id), dense_rank(1) WITHIN GROUP (ORDER BY id), percent_rank(1) WITHIN GROUP (ORDER BY id),
    cume_dist(1) WITHIN GROUP (ORDER BY id) FROM score WHERE false;
SELECT x, (SELECT rank(x) WITHIN GROUP (ORDER BY id) FROM score) FROM (VALUES (0), (7), (99)) v (x);
SELECT rank('{2,1}') WITHIN GROUP (ORDER BY ARRAY[points, id]), rank('b') WITHIN GROUP (ORDER BY 'a'),
    rank('{2.5}'::numeric[]) WITHIN GROUP (ORDER BY ARRAY[id]) FROM score;
SELECT rank(1) WITHIN GROUP (ORDER BY ARRAY[id]) FROM score;
SELECT rank(id) WITHIN GROUP (ORDER BY id) FROM score;
SELECT rank(1, 2) WITHIN GROUP (ORDER BY id) FROM score;
SELECT rank(1) WITHIN GROUP (ORDER BY team) FROM score;
SELECT rank('x') WITHIN GROUP (ORDER BY id) FROM score;
SELECT 1 FROM score WHERE rank(1) WITHIN GROUP (ORDER BY id) > 1;
CREATE VIEW standing AS SELECT rank(2, 't1') WITHIN GROUP (ORDER BY points DESC, team) FILTER (WHERE id < 9) FROM score;
SELECT * FROM standing;
SELECT pg_get_viewdef('standing');
DROP VIEW standing;
DROP TABLE score;

-- The name of an argument is not a column reference.
CREATE TABLE t (id int PRIMARY KEY, days int CHECK (make_interval(days => days) < '9 days'), hours int, span interval DEFAULT make_interval(days => 30), CHECK (make_interval(hours => id) < '2 days'));
ALTER TABLE t RENAME days TO d;
ALTER TABLE t DROP hours;
ALTER TABLE t ADD due date DEFAULT date '2020-01-01' + make_interval(months := 1);
INSERT INTO t (id, d) VALUES (1, 1) RETURNING *;
INSERT INTO t (id, d) VALUES (2, 10);
INSERT INTO t (id, d) VALUES (100, 1);
ALTER TABLE t ALTER span SET DEFAULT make_interval(days => id);
CREATE TABLE p (day date PRIMARY KEY) PARTITION BY RANGE (day);
CREATE TABLE p1 PARTITION OF p FOR VALUES FROM ('2020-01-01') TO (date '2020-01-01' + make_interval(days => 30));
SELECT pg_get_expr(relpartbound, oid) FROM pg_class WHERE relname = 'p1';
DROP TABLE t, p;

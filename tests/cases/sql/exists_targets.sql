-- EXISTS does not evaluate the select list of a simple query.
CREATE TABLE t (id int PRIMARY KEY);
INSERT INTO t VALUES (1);
CREATE SEQUENCE s;
SELECT EXISTS (SELECT nextval('s') FROM t), EXISTS (SELECT DISTINCT nextval('s') + id FROM t ORDER BY 1 LIMIT 1);
SELECT id FROM t o WHERE EXISTS (SELECT nextval('s') + o.id FROM t);
SELECT id FROM t o WHERE NOT EXISTS (SELECT (SELECT nextval('s')) FROM t WHERE id = o.id + 1);
SELECT nextval('s');
SELECT EXISTS (SELECT nextval('s') FROM t OFFSET 0), EXISTS (SELECT nextval('s') FROM t FOR UPDATE);
SELECT nextval('s');
DROP SEQUENCE s;
DROP TABLE t;

-- The expression of a partial index is evaluated only for rows that satisfy its predicate.
CREATE TABLE owner (id int PRIMARY KEY);
CREATE TABLE field (id int PRIMARY KEY, kind text, val text,
  owner int REFERENCES owner ON UPDATE CASCADE ON DELETE CASCADE);
INSERT INTO owner VALUES (1);
INSERT INTO field VALUES (1, 'int', '10', 1), (2, 'word', 'ten', 1), (3, NULL, 'none', 1);
CREATE UNIQUE INDEX field_int ON field ((val::int)) WHERE kind = 'int';
-- The same expression under a second predicate, which is defined after it.
CREATE INDEX field_count ON field ((val::int)) WHERE kind = 'count';
INSERT INTO field VALUES (4, 'word', 'four', 1), (5, 'count', '10', 1);
INSERT INTO field VALUES (6, 'count', 'six', 1);
INSERT INTO field VALUES (6, 'int', '010', 1);
UPDATE field SET kind = 'int' WHERE id = 2;
UPDATE field SET kind = 'int', val = '2' WHERE id = 2;
UPDATE field SET kind = 'word', val = 'one' WHERE id = 1;
INSERT INTO field VALUES (4, 'word', 'x', 1) ON CONFLICT (id) DO UPDATE SET val = 'vier';
MERGE INTO field USING (VALUES (3), (7)) v (id) ON field.id = v.id
  WHEN MATCHED THEN UPDATE SET val = 'drei'
  WHEN NOT MATCHED THEN INSERT VALUES (v.id, 'word', 'seven', 1);
UPDATE owner SET id = 2;
SELECT id FROM field WHERE id = 4 FOR UPDATE;
ALTER TABLE field ALTER id TYPE bigint;
REINDEX TABLE field;
SELECT id FROM field WHERE kind = 'int' AND val::int = 2;
SELECT id FROM field WHERE kind = 'count' AND val::int = 10;
-- An index without a predicate needs the value of every row.
CREATE INDEX ON field ((val::int));
SELECT * FROM field ORDER BY id;
DELETE FROM owner;
DROP TABLE field, owner;

-- A row that ON CONFLICT does not insert gets no index entries.
CREATE TABLE ratio (id int PRIMARY KEY, n int, hits int DEFAULT 0);
CREATE INDEX ON ratio ((100 / n));
CREATE UNIQUE INDEX ON ratio ((1000 / n)) NULLS NOT DISTINCT;
INSERT INTO ratio VALUES (1, 1), (9, NULL);
INSERT INTO ratio VALUES (1, 0) ON CONFLICT (id) DO NOTHING;
INSERT INTO ratio VALUES (1, 0), (2, 2) ON CONFLICT (id) DO NOTHING;
INSERT INTO ratio VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET hits = ratio.hits + 1;
INSERT INTO ratio VALUES (1, 0) ON CONFLICT (id) DO UPDATE SET n = excluded.n;
INSERT INTO ratio VALUES (1, 0), (3, 0) ON CONFLICT (id) DO NOTHING;
INSERT INTO ratio VALUES (3, 0) ON CONFLICT DO NOTHING;
INSERT INTO ratio VALUES (3, 0) ON CONFLICT ((1000 / n)) DO NOTHING;
DROP INDEX ratio_expr_idx1;
INSERT INTO ratio VALUES (1, 0) ON CONFLICT DO NOTHING;
SELECT * FROM ratio ORDER BY id;
DROP TABLE ratio;

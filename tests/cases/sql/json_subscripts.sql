-- a subscript of jsonb is an item of a path
CREATE TABLE docs (j jsonb, i int, s text);
INSERT INTO docs VALUES ('[1, [2, 3]]', 1, '-1'), ('{"1": {"-1": 4}}', 1, '-1'), ('5', 0, NULL);
CREATE INDEX ON docs ((j[i]));
SELECT j['1'], j[1], j[i][s], j[-1], j[0], j[NULL] FROM docs ORDER BY j::text;
SELECT j[1.5] FROM docs;
DROP TABLE docs;

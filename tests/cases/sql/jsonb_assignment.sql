-- Assignment to a subscript of jsonb
CREATE TABLE assigned (id int PRIMARY KEY, j jsonb);
INSERT INTO assigned VALUES (1, '{"a": {"b": 1}}'), (2, NULL), (3, '[1]'), (4, NULL), (5, '7');
UPDATE assigned SET j['a']['c'] = '2', j['x'][2]['y'] = NULL WHERE id < 3 RETURNING id, j;
UPDATE assigned SET j[3] = '"z"', j[-4] = to_jsonb(id) WHERE id IN (3, 4) RETURNING id, j;
UPDATE assigned SET j[-5] = '1' WHERE id = 3;
UPDATE assigned SET j['a'] = '1' WHERE id = 3;
UPDATE assigned SET j['a']['b']['c'] = '1' WHERE id = 1;
UPDATE assigned SET j['a'] = '1' WHERE id = 5;
UPDATE assigned SET j[NULL] = '1' WHERE id = 1;
UPDATE assigned SET j['a'] = 1 WHERE id = 1;
UPDATE assigned SET j[1:2] = '1' WHERE id = 3;
DROP TABLE assigned;

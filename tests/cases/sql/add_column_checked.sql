-- The default of a new column is checked for existing rows by all that the statement adds.
CREATE TABLE ac_parent (id int PRIMARY KEY);
CREATE TABLE ac (a int);
INSERT INTO ac VALUES (1), (2);
ALTER TABLE ac ADD b int DEFAULT 1 REFERENCES ac_parent;
ALTER TABLE ac ADD b int DEFAULT 1, ADD FOREIGN KEY (b) REFERENCES ac_parent;
ALTER TABLE ac ADD b int DEFAULT 1, ADD CHECK (b > a);
ALTER TABLE ac ADD b int DEFAULT 1 CHECK (b > a);
ALTER TABLE ac ADD b int DEFAULT 1, ADD UNIQUE (b);
INSERT INTO ac_parent VALUES (1);
ALTER TABLE ac ADD b int DEFAULT 1 REFERENCES ac_parent, ALTER b SET NOT NULL;
SELECT * FROM ac ORDER BY a;
DROP TABLE ac, ac_parent;

-- A CHECK that asks the session or the catalog means the same in a large table as in a small one.
CREATE TABLE cl (id int PRIMARY KEY, at timestamptz DEFAULT '2020-01-01 00:00+00');
INSERT INTO cl SELECT generate_series(1, 10100);
SET TIME ZONE 'Asia/Tokyo';
ALTER TABLE cl ADD CHECK (pg_typeof(id)::text = 'integer' AND to_regclass('cl') IS NOT NULL AND current_database() <> '' AND random() < 2);
ALTER TABLE cl ADD CONSTRAINT hour CHECK (extract(hour FROM at) = 9) NOT VALID;
ALTER TABLE cl VALIDATE CONSTRAINT hour;
ALTER TABLE cl ADD CHECK (extract(hour FROM at) = 0 OR id < 10050);
ALTER TABLE cl ADD CONSTRAINT hour UNIQUE (id);
DROP TABLE cl;

-- A database with many kinds of objects and values, for a move from PostgreSQL.
CREATE EXTENSION citext;
CREATE EXTENSION hstore;
CREATE SCHEMA "Other one";
CREATE TYPE mood AS ENUM ('sad', 'it''s ok');
CREATE TYPE pair AS (a int, b text);
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TABLE kinds (
    id int PRIMARY KEY, b bool, i2 smallint, i8 bigint, f4 real, f8 float8, n numeric, t text,
    c char(4), by bytea, d date, tm time, tz timetz, ts timestamp, tt timestamptz, iv interval,
    u uuid, bits varbit, j json, jb jsonb, ip inet, r int4range, a text[], m mood, p pair,
    pos positive, h hstore, v tsvector, twice int GENERATED ALWAYS AS (i2 * 2) STORED);
INSERT INTO kinds VALUES
    (1, true, -32768, -9223372036854775808, 'NaN', '-Infinity', 1.500, E'a\tb\n\\N''é😀', 'x',
     '\x00ff', '4713-01-01 BC', '24:00', '12:00+05:30', 'infinity', '2024-05-01 12:00:00.000001+02',
     '-1 year 2 days -00:00:00.5', 'a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11', '101', '{"b": 1,  "a":2}',
     '{"b": 1.0, "a": [null]}', '::1/64', '[1,5]', '{{a,NULL},{"","x y"}}', 'it''s ok', '(1,"a,b")',
     1, 'b=>1, aa=>NULL', 'cat:2 a:1'),
    (2, false, 0, 0, 1e-45, 0.1, 'NaN', '', '', '', '10000-01-01', '00:00', '00:00-12', '-infinity',
     '0001-01-01 BC', '0', NULL, '', 'null', '"x"', '10.0.0.1', 'empty', '{}', 'sad', '(,)', 2, '',
     '');
INSERT INTO kinds (id) VALUES (3);

CREATE TABLE "Other one"."T" (name citext, at timestamptz, n int, PRIMARY KEY (at, name));
CREATE TABLE "Other one".t (k bytea PRIMARY KEY, n int);
INSERT INTO "Other one"."T" VALUES ('Ab', '2024-01-01', 1), ('c', '2024-01-01', 2);
INSERT INTO "Other one".t VALUES ('\x00', 1);

CREATE TABLE parent (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, touched int DEFAULT 0);
CREATE TABLE child (id serial, parent int REFERENCES parent ON DELETE CASCADE, PRIMARY KEY (id))
    PARTITION BY RANGE (id);
CREATE TABLE child_low PARTITION OF child FOR VALUES FROM (1) TO (100);
CREATE TABLE child_high PARTITION OF child FOR VALUES FROM (100) TO (1000000);
CREATE INDEX ON child (parent);
CREATE FUNCTION touch() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    NEW.touched := NEW.touched + 1;
    RETURN NEW;
END $$;
CREATE TRIGGER touch BEFORE INSERT ON parent FOR EACH ROW EXECUTE FUNCTION touch();
CREATE VIEW families AS SELECT parent, count(*) FROM child GROUP BY 1;
CREATE SEQUENCE down INCREMENT -10 START -5 MAXVALUE -5;
CREATE SEQUENCE unused START 7;
INSERT INTO parent (touched) VALUES (0), (0);
INSERT INTO child (parent) VALUES (1), (1), (2);
SELECT nextval('down');

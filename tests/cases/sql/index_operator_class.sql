-- An operator class must exist and suit its column. Meridian refuses one that would give a unique
-- key or a partition key another equality than its type has.
CREATE TYPE oc_mood AS ENUM ('a');
CREATE TABLE oc (t text, v varchar(9), c char(3), i int, a int[], m oc_mood, n cidr, z timestamptz);
CREATE UNIQUE INDEX ON oc (t text_pattern_ops, v varchar_pattern_ops, c bpchar_pattern_ops);
CREATE UNIQUE INDEX ON oc (v text_ops, i int4_ops, a array_ops, m enum_ops, n inet_ops);
CREATE INDEX ON oc (z timestamptz_ops, t bpchar_ops);
CREATE INDEX ON oc USING hash (t text_pattern_ops);
CREATE INDEX ON oc (t nonesuch_ops);
CREATE INDEX ON oc (i text_pattern_ops);
CREATE INDEX ON oc (t int4_ops);
CREATE INDEX ON oc (t array_ops);
CREATE UNIQUE INDEX ON oc (t bpchar_ops);
CREATE TABLE oc_parts (t text) PARTITION BY LIST (t bpchar_ops);
CREATE TABLE oc_ranges (t text) PARTITION BY RANGE (t text_pattern_ops);
-- PostgreSQL keeps the class, and with it the equality of text.
CREATE EXTENSION citext;
CREATE TABLE oc_unique (t text);
CREATE UNIQUE INDEX ON oc_unique (t text_pattern_ops);
ALTER TABLE oc_unique ALTER t TYPE varchar;
ALTER TABLE oc_unique ALTER t TYPE citext;
DROP TABLE IF EXISTS oc, oc_parts, oc_ranges, oc_unique;
DROP TYPE oc_mood;
DROP EXTENSION citext;

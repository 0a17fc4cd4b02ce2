-- Every type of this release, at its limits, in rows and in index keys.
CREATE TABLE scalars (
    id bigint PRIMARY KEY, b boolean, s smallint, i integer, r real, d double precision,
    n numeric, n2 numeric(12,3), t text, v varchar(20), c char(5), y bytea, ts timestamptz);
INSERT INTO scalars VALUES
    (1, true, -32768, 2147483647, 1.5, -2.25e300, 1234567890123456789012345678901234567890.678901,
     12.345, 'héllo 世界', 'v', 'ab', '\x00ff00', '2024-02-29 12:34:56.789012+00'),
    (2, false, 0, 0, 'NaN', '-Infinity', 'NaN', -0.001, '', '', '', '\x', 'infinity'),
    (3, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
    (-9223372036854775807, true, 1, -1, '-0', '-0', 0.000, 1, 'a''b', 'x ', 'a b', '\x5c',
     '1969-12-31 23:59:59.999999+00'),
    (5, true, 7, 7, 3.4e38, 5e-324, 1e-40, 999999999.999, repeat('z', 3000), 'zz', 'zzzzz',
     '\xffff', '9999-12-31 23:59:59+00');
CREATE INDEX ON scalars (b);
CREATE INDEX ON scalars (s DESC, i);
CREATE INDEX ON scalars (r, d DESC);
CREATE INDEX ON scalars (n, n2 DESC);
CREATE INDEX ON scalars (t);
CREATE UNIQUE INDEX ON scalars (v);
CREATE INDEX ON scalars (c, y DESC, ts);

-- A hidden primary key, and stored expressions.
CREATE TABLE no_key (
    a int, b text DEFAULT 'default', c numeric DEFAULT 1.5 * 2, d text DEFAULT upper('x') || 'y',
    e bytea DEFAULT '\x01', f bool DEFAULT true NOT NULL);
INSERT INTO no_key (a) VALUES (1), (1), (2);

CREATE TABLE composite (
    ns bigint, path text, rev numeric, f float8, c char(3), body text,
    PRIMARY KEY (ns, path, rev, f, c), UNIQUE (body));
INSERT INTO composite VALUES
    (1, '/a', 1.50, 0.5, 'a', 'x'), (1, '/a', 2, -0.5, 'b', NULL), (2, '', 0, 0, '', 'y');

-- Names that later releases made keywords.
CREATE TABLE "Mixed Case" ("Key" int PRIMARY KEY, "window" text, over int, filter int);
INSERT INTO "Mixed Case" VALUES (1, 'w', 2, 3);

-- Dropped data.
CREATE TABLE dropped (k int PRIMARY KEY, v text);
INSERT INTO dropped SELECT g, 'v' FROM generate_series(1, 100) g;
DROP TABLE dropped;
CREATE TABLE truncated (k int PRIMARY KEY, v text UNIQUE);
INSERT INTO truncated VALUES (1, 'old');
TRUNCATE truncated;
INSERT INTO truncated VALUES (2, 'new');

-- Earlier versions of rows, and the time at which they were current.
CREATE TABLE versions (k int PRIMARY KEY, v text);
CREATE INDEX dropped_index ON versions (v);
INSERT INTO versions VALUES (1, 'first'), (2, 'first');
DROP INDEX dropped_index;
CREATE TABLE moment (at timestamptz);
INSERT INTO moment VALUES (now());
UPDATE versions SET v = 'second' WHERE k = 1;
DELETE FROM versions WHERE k = 2;

-- Objects whose names sort against their dependencies, and text that resembles the catalog's own.
CREATE TYPE z_mood AS ENUM ('1', 'a"b', '"meridian.type"."100"');
CREATE DOMAIN y_mood AS z_mood DEFAULT '1';
CREATE DOMAIN x_code AS text;
CREATE DOMAIN a_moods AS y_mood CHECK (VALUE <> 'a"b'::z_mood);
CREATE FUNCTION f(z_mood) RETURNS text IMMUTABLE RETURN 'x';
CREATE TABLE visit (id int PRIMARY KEY, "when" timestamptz, mood a_moods,
                    code text DEFAULT '007'::x_code)
    WITH (ttl = '30 days', ttl_column = "when");
CREATE TABLE page (id int PRIMARY KEY, visit int REFERENCES visit, url text UNIQUE, n int);
CREATE TABLE link (source text REFERENCES page (url), target int REFERENCES page);
CREATE INDEX ON page (visit);
CREATE INDEX ON page (n);
INSERT INTO visit (id, "when") SELECT g, now() FROM generate_series(1, 50) g;
INSERT INTO page SELECT g, g % 50 + 1, 'u' || g, g FROM generate_series(1, 500) g;
INSERT INTO link SELECT 'u' || g, g FROM generate_series(1, 100) g;

-- Queries that are valid only once the primary key is there.
CREATE VIEW grouped AS SELECT p.id, p.url, count(*) FROM page p JOIN link ON target = id GROUP BY id;
CREATE VIEW above_grouped AS SELECT url FROM grouped;
CREATE FUNCTION first_url() RETURNS text RETURN (SELECT url FROM page GROUP BY id LIMIT 1);

-- Literals that name objects which sort later.
CREATE TABLE a_naming (t regclass DEFAULT 'visit' CHECK (t <> 'link'::regclass),
                       many regclass[] DEFAULT '{page,grouped}');
INSERT INTO a_naming VALUES (NULL, NULL);
CREATE VIEW a_naming_view AS SELECT 'visit'::regclass AS t, 'visit_pkey'::regclass AS i;

-- A table whose first value begins with a byte order mark.
CREATE TABLE marked (a text);
INSERT INTO marked VALUES (U&'\FEFFx');

SELECT format('"meridian.function.%s".f', 'f'::regproc::oid::int - 16284) AS function,
       format('''1''::"meridian.type"."%s"', 'f'::regproc::oid::int - 16284 - 4) AS type \gset
CREATE TABLE quoting (a text DEFAULT :'function' CHECK (a <> :'type'),
                      :"function" int CHECK (:"function" > 0));
CREATE INDEX ON quoting (a) WHERE a <> :'function';
CREATE VIEW quoted AS SELECT :'function' AS a, :'type' AS b, f('"meridian.type"."100"') AS c;

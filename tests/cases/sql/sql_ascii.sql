-- A database in SQL_ASCII stores any bytes but zero. Those that are not UTF-8 are shown in hex.
CREATE DATABASE of_bytes ENCODING 'SQL_ASCII' LC_COLLATE 'C' LC_CTYPE 'C' TEMPLATE template0;
\set QUIET on
\c of_bytes
\set QUIET off
SELECT current_setting('server_encoding'), current_setting('client_encoding'), getdatabaseencoding();
SELECT pg_encoding_to_char(encoding), datcollate FROM pg_database WHERE datname = current_database();
CREATE FUNCTION hex(text) RETURNS text IMMUTABLE LANGUAGE sql AS $$SELECT encode(convert_to($1, 'SQL_ASCII'), 'hex')$$;
CREATE TABLE files (name text PRIMARY KEY, size int GENERATED ALWAYS AS (octet_length(name)) STORED);
COPY files FROM STDIN;
plain
caf\351
café
\xff\xfe
\.
INSERT INTO files VALUES (E'\303'), (E'\xe9t\xe9');
SELECT hex(name), size, length(name), bit_length(name), left(md5(name), 8), hashtext(name), ascii(name) FROM files ORDER BY name;
SELECT name FROM files WHERE name LIKE 'caf__';
SELECT hex(name) FROM files WHERE name ~ '^caf.$' OR octet_length(name) = 1 ORDER BY 1;
SELECT hex(name) FROM files WHERE name LIKE E'caf\303%';
SELECT upper('café'), hex(lower(E'\311A')), initcap('élan'), 'É' ILIKE 'é', E'\351' ~ '\w';
SELECT hex(reverse('é')), hex(substr('é', 2)), strpos('éa', 'a'), hex(chr(233)), hex('é'::varchar(1)), lpad('é', 3, '.');
SELECT hex(convert_from('\xe9', 'LATIN1')), convert_from('\xc3a9', 'UTF8'), convert_to('é', 'LATIN1'), textsend('é'), 'é'::bytea;
SELECT name::bytea, decode(name, 'escape'), '{é}'::bytea[] FROM files WHERE name::bytea = 'caf\351';
SELECT hex(to_json(name)::text), hex(jsonb_build_object('n', name) ->> 'n'), hex(ARRAY[name]::text) FROM files WHERE name = E'caf\351';
SELECT convert_from('\xe9', 'UTF8');
SELECT convert_from('\x00', 'SQL_ASCII');
SELECT convert_to(E'\351', 'UTF8');
SELECT chr(256);
SELECT E'\000';
SELECT U&'\00e9';
SELECT '"\u00e9"'::jsonb;
SELECT '"\u0041\\u00e9"'::jsonb, U&'\0041';
CREATE TABLE docs (j json, t text);
INSERT INTO docs VALUES ('{"a": "\u4e00"}', E'\351');
SELECT j, json_typeof(j), json_build_array(j) FROM docs;
SELECT j ->> 'a' FROM docs;
SELECT '"\u4e00"'::json #>> '{}';
SELECT value FROM docs, json_each_text(j);
SELECT a FROM docs, json_to_record(j) r (a text);
SELECT j::jsonb FROM docs;
SELECT to_jsonb(j) FROM docs;
SELECT jsonb_agg(d) FROM docs d;
SELECT '$."\u4e00"'::jsonpath;
SELECT '{"a": "\u0041"}'::json ->> 'a', to_json(t) #>> '{}' = t, to_json(t)::jsonb #>> '{}' = t FROM docs;
SELECT decode(E'\303\251', 'escape'), decode(t, 'escape'), decode('e9', 'hex'), E'\351'::"char", t::"char" FROM docs;
SELECT normalize('a');
SELECT 'a' COLLATE "en-x-icu";
CREATE COLLATION c (provider = icu, locale = 'en');
-- A job computes what a session does.
CREATE INDEX by_digest ON files (md5(name), upper(name), hex(name));
ALTER TABLE files ADD CHECK (octet_length(name) = length(name));
SELECT size FROM files WHERE md5(name) = md5(E'caf\351') AND upper(name) = E'CAF\351' AND hex(name) = '636166e9';
-- A client in UTF8 gets only valid text, and one in another encoding gets the bytes.
SET client_encoding = 'UTF8';
SELECT name, length(name) FROM files WHERE name = 'café';
SELECT name FROM files WHERE size = 4;
COPY (SELECT name FROM files WHERE size = 4) TO STDOUT;
SET client_encoding = 'LATIN1';
SELECT name, length('é') FROM files WHERE name = 'café';
RESET client_encoding;
SHOW client_encoding;
\set QUIET on
\c postgres
\set QUIET off
SELECT E'\351';
SELECT length(E'\303\251');
DROP DATABASE of_bytes;

-- An index on a function is not used for a call whose body means something else on this path.
CREATE SCHEMA meaning_lib;
CREATE SCHEMA meaning_app;
CREATE FUNCTION meaning_lib.norm(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT upper($1)';
CREATE FUNCTION meaning_app.norm(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT lower($1)';
SET search_path = meaning_lib;
CREATE FUNCTION meaning_lib.key(text) RETURNS text IMMUTABLE LANGUAGE sql AS 'SELECT norm($1)';
CREATE FUNCTION meaning_lib.tagged(text) RETURNS text IMMUTABLE LANGUAGE sql AS $$SELECT norm('Tag') || $1$$;
CREATE TABLE meaning_lib.t (s text);
INSERT INTO t VALUES ('Ab');
CREATE INDEX ON t (key(s));
CREATE INDEX ON t (tagged(s));
SELECT s FROM t WHERE key(s) = 'AB';
SET search_path = meaning_app, meaning_lib;
SELECT s FROM t WHERE key(s) = 'ab';
SELECT s FROM t WHERE tagged(s) = 'tagAb';
-- PostgreSQL accepts these two, and computes each row by the path of whoever writes it.
CREATE INDEX ON t (length(key(s)));
CREATE TABLE meaning_lib.u (s text, g text GENERATED ALWAYS AS (key(s)) STORED);
RESET search_path;
DROP SCHEMA meaning_lib, meaning_app CASCADE;

-- Indexes, generated columns and constant folding agree on what is immutable.
CREATE TABLE vol_t (id int PRIMARY KEY, body text, span interval);
INSERT INTO vol_t VALUES (1, 'cats', '1 day');

-- text @@ tsquery is stable, also as the operator of ANY or ALL.
CREATE INDEX ON vol_t (id) WHERE body @@ 'cat'::tsquery;
CREATE INDEX ON vol_t (id) WHERE body @@ ANY (ARRAY['cat'::tsquery]);
CREATE INDEX ON vol_t ((body @@ ALL (ARRAY['cat'::tsquery])));
ALTER TABLE vol_t ADD COLUMN hit bool GENERATED ALWAYS AS (body @@ ANY (ARRAY['cat'::tsquery])) STORED;
CREATE TABLE vol_p (body text) PARTITION BY LIST ((body @@ ANY (ARRAY['cat'::tsquery])));
CREATE INDEX ON vol_t (id) WHERE body LIKE ANY (ARRAY['c%']);

-- So a plan does not keep its result.
SET default_text_search_config = 'english';
PREPARE vol_any AS SELECT 'cats'::text @@ ANY (ARRAY['cat'::tsquery]);
EXECUTE vol_any;
SET default_text_search_config = 'simple';
EXECUTE vol_any;
RESET default_text_search_config;

-- || writes its other operand as text, which depends on settings for some types.
CREATE INDEX ON vol_t ((body || span));
CREATE INDEX ON vol_t (('in ' || interval '1 day'));
CREATE INDEX ON vol_t ((body || id));
PREPARE vol_span AS SELECT 'in '::text || interval '1 day 2 hours';
EXECUTE vol_span;
SET intervalstyle = 'iso_8601';
EXECUTE vol_span;
RESET intervalstyle;
SET timezone = 'UTC';
PREPARE vol_range AS SELECT 'from '::text || '[2024-01-01 00:00+00,)'::tstzrange;
EXECUTE vol_range;
SET timezone = 'Asia/Tokyo';
EXECUTE vol_range;
RESET timezone;
CREATE TYPE vol_mood AS ENUM ('sad', 'glad');
CREATE INDEX ON vol_t ((body || ('is ' || 'sad'::vol_mood)));
ALTER TABLE vol_t ADD COLUMN mood text GENERATED ALWAYS AS ('is ' || 'sad'::vol_mood) STORED;

DEALLOCATE ALL;
DROP TABLE vol_t;
DROP TYPE vol_mood;

-- Unicode's simple case mapping, as in a database with LC_CTYPE C.UTF-8.
SELECT lower('ĐỨC PHƯƠNG ΆΝΝΑ ƏLI ᲐᲑ İ Ⱥ ẞ 𐐀'), upper('phương άννα ς ß ı ǆ ⱥ µ 𐐨');
SELECT initcap('ưa—ơi «élan» İSTANBUL x٣y 1st');
SELECT 'ΆΝΝΑ.pdf' ILIKE 'άννα%', 'Ư' ~* 'ư', to_tsvector('simple', 'PHƯƠNG') @@ 'phương';
SELECT md5(string_agg(lower(chr(c)) || upper(chr(c)), '' ORDER BY c)) FROM generate_series(1, 9000) c;
-- Regular expressions: ASCII digits, the padding of char(n), the longest match with a backreference.
SELECT c, c ~ '^\d$', c ~ '^\D$', c ~ '^[[:digit:]]$', c ~* '^[^\d]$', c ~ '^[\Dx]$' FROM unnest(ARRAY['3', '٣', 'x']) c;
SELECT 'ab'::char(4) ~ 'b$', 'ab'::char(4) ~* 'B  $', 'ab'::char(4) !~ 'b$', 'ab'::char(4)::text ~ 'b$';
SELECT substring('abcabc' FROM '(a|ab|abc)\1?'), regexp_replace('ababx aax', '(a|ab)\1?', '<\&>', 'g');
SELECT regexp_substr('aaaa', '(a+?)\1');
-- Punctuation outside ASCII separates the words of trigrams.
CREATE EXTENSION pg_trgm;
SELECT similarity('plan—b', 'b plan'), similarity('«élan»', 'ÉLAN'), similarity('l’été', 'l''été');
DROP EXTENSION pg_trgm;

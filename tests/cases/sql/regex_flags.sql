-- Flags, and the options that a pattern begins with.
SELECT f, regexp_match(E'a\nb', '^b', f), regexp_match(E'a\nb', 'a$', f), regexp_like(E'a\nb', 'a.b', f), regexp_like(E'a\nb', 'a[^x]b', f), regexp_like(E'a\nb', 'a\Wb', f) FROM unnest('{n,m,p,w,s,ns,wp}'::text[]) f;
SELECT o, E'a\nb' ~ (o || '^b'), E'a\nb' ~ (o || 'a.b'), 'A' ~* (o || 'a'), 'ab' ~ (o || 'a b') FROM unnest('{(?n),(?p),(?w),(?c),(?ix),(?xt),***:(?n),(?q),***=}'::text[]) o;
SELECT replace(regexp_replace(E'a\nb\n', '^', '>', 'gn'), E'\n', '/'), replace(regexp_replace(E'ab\ncd', '([^-a]+)$', '<\1>', 'gm'), E'\n', '/');
SELECT replace(regexp_replace(E'ab\ncd', '(?n)(.)(.*)', '\2\1', 'g'), E'\n', '/'), regexp_count(E'a\na\na', '^a', 1, 'n'), regexp_split_to_array('a.b.c', '.', 'q');
SELECT regexp_replace('a*?+b', '*?+', '-', 'q'), regexp_replace('a*?b+', '***=*?b+', '-'), regexp_like('a b', 'a b', 'qi'), 'a]' ~ '(?n)^[^]][]]$';
SELECT 'a' ~* '[[:upper:]]', 'A' ~* '^[[:lower:][:digit:]]$', 'a' ~* '[^[:upper:]]', 'a' ~ '[[:upper:]]', '1 x' ~ '[[:digit:]x]\y', E'\b' ~ '[\b]';
SELECT 'a' ~ '(?z)a';
SELECT 'a' ~ '(?i';
SELECT 'a' ~ '[^a';
SELECT regexp_like('a', 'a', 'z');
SELECT E'"a\\nb"'::jsonb @? '$ ? (@ like_regex "a[^x]b")', E'"a\\nb"'::jsonb @? '$ ? (@ like_regex "^b" flag "m")', '"a.b"'::jsonb @? '$ ? (@ like_regex "A." flag "qi")';

-- POSIX's basic and extended regular expressions.
select p, regexp_match(s, '(?b)' || p), regexp_match(s, p, 'b') is not distinct from regexp_match(s, p, 'e')
from (values ('a+?(b)|{1}', 'a+?(b)|{1}'), ('xaaab', '\(a\{2,3\}\)b'), ('abab1', '\(ab\)\11'), ('*a', '^*a'), ('*a', '\(*a\)'),
    ('a^b$c', 'a^b$c'), ('ab', '\(^a\)\(b$\)'), ('ba a', '\<a\>'), ('1d', '\d'), ('d\', '[\d]*'), ('a]1', '[]a[:digit:]]*')) t(s, p);
select p, regexp_match(s, '(?e)' || p)
from (values ('1dd', '\d+'), ('aa1', '(a)\1'), ('a)', 'a)'), ('abb', 'a|ab{1,2}'), ('a{x', 'a{x'), ('\w', '[\w]+'), ('a.', '\.')) t(s, p);
select regexp_like('1', '***:\d', 'b'), regexp_like('A', '(?i)a', 'b'), regexp_like('ab', 'a.', 'qb'), regexp_like('ab', 'a.', 'bq');
select 'a' ~ '(?e)a*?';
select 'a' ~ '(?e)(?:a)';
select 'a' ~ '(?b)a**';
select 'a' ~ '(?b)a\{1';
select 'a' ~ '(?b)a\';

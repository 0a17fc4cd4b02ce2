-- Where groups can divide a match in several ways, the first and outer ones get the most.
SELECT regexp_match('ab', '(a|ab)(b?)'), regexp_match('abcd', '(a|ab)(c|bcd)?(d*)');
SELECT regexp_match('ab', '(?:a|ab)(b?)'), regexp_match('aab', '(a*(ab)?)(b?)');
SELECT regexp_match('aaa', '(a*)+'), regexp_match('b', '(a*)*'), regexp_match('b', '(a*?)*?b');
SELECT regexp_match('ab', '((a)|b)*'), regexp_match('aaab', '(a|aa|ab){0,2}');
SELECT regexp_match('ababc', '((?:ab)+?)((?:ab)*?)c'), regexp_match('éa', '(é(?=a)|éa)(a?)');
SELECT regexp_replace('week weeknights', '(wee|week)(k?nights|k?)', '\1-\2', 'g');
SELECT substring('abc' FROM '(a|ab)b?c'), regexp_instr('abc', '(a|ab)(b?c)', 1, 1, 0, '', 2);
SELECT length((regexp_match(repeat('ab ', 5000), '^(\w+\s?)*$'))[1]);
-- Backreferences
SELECT regexp_match('abab', '(a|ab)(b?)\1'), regexp_replace('aabbbc', '(.)\1+', '\1', 'g');
SELECT 'b' ~ '^(a)?\1*b', 'aba' ~ '^(?:(a)|b)*\1$', regexp_match('<a>x</a></a>', '<(a)>(.*?)</\1>');
SELECT 'Éé' ~* '(É)\1', 'Éé' ~* '(É)\1' COLLATE "C", 'sſ' ~* '(s)\1', 'aAa' ~* '^(a)\1+$';
SELECT 'aaaa' ~ '(.(.))\2\1|\1??', 'abba' ~ '(a{2}b{2})?(a)\1*?', 'abab' ~ '^(a+?b*)\1$',
    'aba' ~ '^(?:(a+?)|b)*\1$', 'x-y-x' ~ '(\w+).*?\1', 'bbb' ~ '((.)*[ab]*?)(\2)';

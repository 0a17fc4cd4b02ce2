-- Only PostgreSQL's dialect of regular expressions is accepted: what other libraries add is 2201B.
SELECT regexp_replace(repeat('a', 100000), '(a(?1)?)', 'x');
SELECT 'aa' ~ 'a(?R)?';
SELECT regexp_substr('abc', 'a\Kb');
SELECT regexp_replace('é', '^\C', '');
SELECT 'a' ~ '(?(DEFINE)(a))';
SELECT 'a' ~ '(*ACCEPT)';
SELECT 'a' ~ '(*LIMIT_MATCH=1)a';
SELECT 'a' ~ '(?C1)a';
SELECT 'a' ~ '(?>a)';
SELECT 'a' ~ '(?<name>a)';
SELECT 'a' ~ 'a(?i)';
SELECT 'a' ~ 'a++';
SELECT 'a' ~ '\p{L}';
SELECT 'a' ~ '\Qa\E';
SELECT 'a' ~ '\x{61}';
SELECT 'a' ~ '[[:^digit:]]';
SELECT '"a"'::jsonb @? '$ ? (@ like_regex "(a(?1)?)")';
SELECT 'a' SIMILAR TO '\Ka';
-- Malformed in PostgreSQL's own terms.
SELECT 'a' ~ 'a{256}';
SELECT 'a' ~ 'a{2,1}';
SELECT 'a' ~ 'a{1';
SELECT 'a' ~ '^*';
SELECT 'a' ~ '(a\1)';
SELECT 'a' ~ '(a)(?=\1)';
SELECT 'a' ~ '[a-c-e]';
SELECT 'a' ~ '[\w-z]';
SELECT 'a' ~ '[\y]';
SELECT 'a' ~ '[[.nothing.]]';
SELECT 'a' ~ 'a)';
-- What PCRE2 would read otherwise.
SELECT '€' ~ '^\x20ac$', 'a' ~ '\141', E'\n' ~ '(a)?\12', E'\x0b' ~ '\v', E'\n' ~ '\v', 'a{,2}' ~ '^a{,2}$', 'a' ~ '\ud800|a';
SELECT '-' ~ '[[.hyphen.]]', 'b' ~ '[[=b=]]', '!' ~ '[[.space.]-[.zero.]]', ':' ~ '[:a:]', 'a b' ~ '[[:<:]]b[[:>:]]', 'x' ~ '[^\ud800]';
SELECT 'aa' ~ '^a(?#comment){2}$', 'aa' ~ '(?x) ^ a { 2 } $ # comment', ' ' ~ '(?x)[ ]', regexp_match('ab', '(?=(a))(a)(b)');
-- Backtracking would need exponential time, or memory in proportion to the text.
SELECT repeat('ab', 100000) ~ '^(a|b)*$', repeat('ab', 100000) || 'c' ~ '^(a|b)*$';
SELECT repeat('a', 31) || 'b' ~ '^(a+)+$', repeat('a', 5000) || 'b' ~ '^(a+)+$', repeat('a', 100) ~ '(a*)*(b|\d)';
SELECT regexp_instr(repeat('a', 3000) || 'b', '(?:a+)+b', 1, 1, 1), regexp_count(repeat('-', 2100000) || 'a', '\y');
SELECT repeat('a', 2000) ~ ('^(a|b)*$' || repeat('()', 300)), repeat('ab', 5000) ~ '^(ab)\1*$';
-- In SIMILAR TO, _ and % stand for themselves up to the end of the bracket expression.
SELECT '_' SIMILAR TO '[[:alpha:]_]', '.' SIMILAR TO '[[:alpha:]_]', '%' SIMILAR TO '[]%]', '*' SIMILAR TO '[^]%]', 'ab' SIMILAR TO '[[:alpha:]]_';

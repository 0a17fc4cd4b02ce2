-- The part of a text that the middle of a SIMILAR TO pattern matches.
select substring('foobar' from '%#"o_b#"%' for '#'), substring('foobar' similar '%#"o_b#"%' escape '#');
select substring('foobar' from '#"o_b#"%' for '#');
select substring('abcdefg' similar p escape '#') from unnest(array['a#"(b_d)#"%', 'a#"%#"g', 'a*#"%#"g*', 'a|b#"%#"g', 'a#"%#"x|g',
    'a#"%|ab#"g', 'a#"%g', 'a%g', 'x%', '%#"#"%', '%#"(c|cd|cde)#"%', '#"%#"', null]) p;
select substring('äöü' similar '_#"_#"%' escape '#'), substring('a"b' similar '#"a[#"]#"b' escape '#'), substring('' similar '%' escape '');
select substring('a' similar 'a' escape '##');
select 'abc' similar to 'a#"b#"c' escape '#', similar_to_escape('a#"%#"c', '#'), similar_to_escape('a\"b');

-- Functions that differ only in a domain.
create domain pos as int check (value > 0);
create domain other as int;
create domain word as text;
create function f(int) returns text language sql as $$ select 'int' $$;
create function f(pos) returns text language sql as $$ select 'pos' $$;
create function g(a word) returns text language sql as $$ select 'word' $$;
create function g(a text) returns text language sql as $$ select 'text' $$;
create table t (i int, p pos, o other, w word);
insert into t values (1, 1, 1, 'w');
select f(1), f(1::pos), f(1::other), g('x'), g(a => 'x'::word);
select f(i), f(p), f(o), f(p + 1), (select f(p)), g(w) from t;
select f('1');
create view v as select f(p) p, f(i) i from t;
select * from v;
drop table t cascade;
drop function f(int), f(pos), g(word), g(text);
drop domain pos, other, word;

-- PL/pgSQL checks a value when it gains a domain, and only then.
create schema pd;
set search_path = pd;
create function is_even(i int) returns bool language plpgsql as $$begin return i % 2 = 0; end$$;
create domain pos as int check (value > 0);
create domain even as int check (is_even(value));
create domain nn as int not null;
create table t (a pos, e even);
create table n (a nn, b int);
create type nest as (one t, many t[]);
create view v as table t;
create temp table tmp (a pos, b nn);
insert into t values (1, 2);
insert into tmp values (1, 2);
alter domain pos add check (value > 5) not valid;
create function pg_temp.take(r tmp) returns tmp language plpgsql as $$begin return r; end$$;
create function try(body text) returns text language plpgsql as $f$ begin
  execute 'do $$declare r t; n n; w v; m tmp; s record; k nest; p pos; ps pos[]; e even; es even[];
    begin select * into s from t; ' || body || '; end$$';
  return 'ok';
exception when others then return sqlstate; end $f$;
select body, try(body) from unnest(array[
  'r.a := -7', 'r.a := 3', 'r.a := 7', 'r.a := s.a', 'r.a := s.a + 0', 's.a := 3', 's.a := s.a',
  'w.a := 3', 'w := row(3, 2)', 'w := s', 'm.a := 3', 'm := row(7, null)',
  'select * into m from tmp; m := m; m := pg_temp.take(m)', 'm := (select x from tmp x)',
  'perform pg_temp.take(x) from tmp x',
  'r := row(3, 2)', 'r := row(s.a, 2)', 'r := s', 'r := (select x from t x); w := r',
  'r := ''(3,2)''::text', 'select 3 into r.a', 'select a into r.a from t',
  'n := row(null::int, 1)', 'n.b := 1', 'select x.* into s from t left join n x on false; n := s',
  'k.one := row(3, 2)', 'k := row(row(3, 2), null)', 'select row(3, 2) into k',
  'k.many := ''{"(3,2)"}''::text', 'k.one := row(7, 2)',
  'p := 3', 'p := s.a', 'select a into p from t', 'ps[1] := 3', 'ps := array[s.a]',
  'foreach p in array array[s.a] loop end loop', 'foreach p in array array[1] loop end loop',
  'e := 1', 'e := 2', 'es := array[2, 3]', 'r.e := 1', 'r.e := 4', 's.e := 1', 'select 7, 1 into r',
  'for r in select 7, 2 * g from generate_series(1, 3) g loop end loop']) body;
create function keep(x anyelement) returns pos language plpgsql as $$begin return x; end$$;
select keep(a) from t;
select keep(1);
create function rows_to(i int) returns setof t language sql set search_path = pd
  as 'select 7, g from generate_series(2, i) g';
select * from rows_to(2);
select * from rows_to(3);
drop schema pd cascade;

-- PL/pgSQL: variables, records, control flow and results.
create schema plb;
set search_path = plb;
create table t (k int primary key, v varchar(5), n numeric(6,2) default 1.5);
insert into t values (1, 'one', 1), (2, 'two', 2.25), (3, null, null);
create domain positive as int not null check (value > 0);
create type mood as enum ('sad', 'ok');

create function fact(n int) returns numeric language plpgsql as $$
begin
    if n <= 1 then return 1; elsif n = 2 then return 2; else return n * fact(n - 1); end if;
end $$;
select fact(k + 18) from t order by k;

-- Assignment converts by an assignment cast, or else through text.
create function conversions() returns text language plpgsql as $$
declare
    i int := 2.6; d date default '2024-02-29'; b bool = 'yes'; c char(3) := 'a';
    v t.v%type := 12345; w v%type; n plb.t.n%type := 1.005; m mood := 'ok'; j jsonb := '{"a": 1}'::text;
    ten constant int not null := 10;
begin
    w := i + ten;
    i := '7'::text;
    return concat_ws('|', i, d + 1, b, c, v, w, n, m, j -> 'a');
end $$;
select conversions();
do $$ declare v t.v%type; begin v := 'too long'; end $$;
do $$ declare i int; begin i := 'x'; end $$;
do $$ declare i int not null := 1; begin i := null; end $$;
do $$ declare p positive := 1; begin p := p - 1; end $$;
do $$ declare p positive; begin end $$;
do $$ declare i constant int := 1; begin i := 2; end $$;
do $$ declare i int not null; begin end $$;
do $$ declare i int; i text; begin end $$;
do $$ declare i nothing_like_it; begin end $$;
do $$ declare r nothing_like_it%rowtype; begin end $$;
do $$ begin x := 1; end $$;
do $$ declare i int; begin i := 1, 2; end $$;
do $$ declare i int; begin i := k from t; end $$;

-- Scopes, labels and aliases.
create function scopes(x int, int) returns text language plpgsql as $$
<<outer_block>>
declare
    x int := x + 1;
    second alias for $2;
    result text;
begin
    declare
        x int := x * 10;
    begin
        outer_block.x := outer_block.x + 100;
        result := concat_ws(',', scopes.x, outer_block.x, x, second, $1);
    end;
    return result;
end outer_block $$;
select scopes(1, 2);

-- Keywords of the language can name variables.
create function keywords(query text, next int) returns text language plpgsql as $$
declare open int := 1; message text; "end" int := 4; slice int; reverse int;
begin
    open := open + next; message := query; slice = 3; reverse := 5;
    return message || open || slice || "end" || reverse;
end $$;
select keywords('q', 1);

create function loops() returns text language plpgsql as $$
declare s text := ''; i int := 0; a int[]; e int;
begin
    for i in 1..3 loop s := s || i; end loop;
    for i in reverse 10..1 by 4 loop s := s || ' ' || i; end loop;
    for j in i..i + 1 loop s := s || ' j' || j; end loop;
    for j in 2147483646..2147483647 loop s := s || ' m'; end loop;
    for j in 1..0 loop s := 'never'; end loop;
    s := s || ' ' || found;
    <<rows>> while i < 5 loop
        i := i + 1;
        continue when i = 2;
        loop
            exit rows when i = 4;
            continue rows when i = 3;
            s := s || ' w' || i;
            exit;
        end loop;
        s := s || '.';
    end loop rows;
    <<skipped>> begin exit skipped; s := 'never'; end;
    foreach e in array array[[1, 2], [3, null]] loop s := s || ' e' || coalesce(e, 0); end loop;
    foreach a slice 1 in array array[[1, 2], [3, 4]] loop s := s || ' ' || a::text; end loop;
    return s;
end $$;
select loops();
do $$ begin for i in 1..null loop end loop; end $$;
do $$ begin for i in 1..2 by 0 loop end loop; end $$;
do $$ declare e int; begin foreach e in array null::int[] loop end loop; end $$;
do $$ declare e int; begin foreach e in array 1 loop end loop; end $$;
do $$ declare e int[]; begin foreach e slice 2 in array array[1] loop end loop; end $$;
do $$ begin exit; end $$;
do $$ <<b>> begin loop continue b; end loop; end $$;
do $$ <<a>> begin end b $$;
do $$ begin if true then end; end $$;
do $$ begin perform 1 end $$;

create function cases(x int) returns text language plpgsql as $$
begin
    case x
        when 1, 2 then
            case when x = 1 then return 'one'; else return 'two'; end case;
        when 3 then
            case x::text || 'a' when '3a' then return 'three'; end case;
    end case;
end $$;
select cases(k) from t order by k;
select cases(4);
select cases(null);

create function arrays() returns text language plpgsql as $$
declare a int[]; b text[] := '{{a,b},{c,d}}'; r record;
begin
    a[2] := 5; a[4] := '7'::text; a[1:1] := array[9];
    b[2][1] := 1;
    select array[1, 2] as items into r;
    r.items[2] := 8;
    return a::text || b::text || r.items::text || a[2];
end $$;
select arrays();

-- Records.
create function records() returns text language plpgsql as $$
declare r record; w t%rowtype; u t; s text := '';
begin
    s := s || (w is null) || (w.k is null);
    w.k := 7; w.n := 3.14159;
    s := s || w::text;
    select * into u from t where k = 2;
    r := u; r.v := 'deux';
    s := s || r::text || u.v || row_to_json(r)::text;
    select 1 as a, 'x' as b into r;
    s := s || r.b;
    select 2.5 as b into r;
    s := s || ' ' || r.b;
    select * into r from t where false;
    s := s || r::text || found;
    w := row(8, 'ate', 1);
    insert into t values (w.*);
    w.k := 9;
    insert into t select w.*;
    w.k := 10;
    insert into t select (w).*;
    delete from t where k > 7 and v = w.v;
    get diagnostics w.k = row_count;
    select k, v into w.n, u.v from t where k = 1;
    return s || w::text || u.v;
end $$;
select records();
do $$ declare r record; begin perform r.a; end $$;
do $$ declare r record; begin r.a := 1; end $$;
do $$ declare r t; begin perform r.a; end $$;
do $$ declare r t; begin r.a := 1; end $$;
do $$ declare r record; begin r := 1; end $$;

-- Queries.
create function queries() returns text language plpgsql as $$
declare a int; b text; n bigint; r record; s text := '';
begin
    select k, v into a, b from t order by k desc;
    s := concat(a, b, found);
    select into a count(*) from t;
    select k from t where k > 100 into a;
    s := concat(s, ' ', a, found);
    perform * from t;
    get diagnostics n := row_count;
    update t set v = v where k = 1 returning k + 1 into strict a;
    s := concat(s, ' ', n, a, found);
    for r in select * from t order by k loop s := concat(s, ' ', r.k, r.v); end loop;
    for a, b in update t set v = v where k = 2 returning k, v loop s := concat(s, a, b); end loop;
    for r in execute 'select $1 + k as z from t where k < $2 order by 1' using 10, 3 loop
        s := concat(s, ' ', r.z);
    end loop;
    execute format('select count(*) from %I where k >= $1', 't') into n using 2;
    execute 'select 1; select $1' using r.z into a;
    execute '';
    return concat(s, ' ', n, a);
end $$;
select queries();
do $$ begin select 1; end $$;
do $$ declare a int; begin select k into strict a from t; end $$;
do $$ declare a int; begin select k into strict a from t where false; end $$;
do $$ declare a int; begin update t set v = v returning k into a; end $$;
do $$ declare a int; begin update t set v = v into a; end $$;
do $$ declare a int; begin execute 'select k from t' into strict a; end $$;
do $$ begin execute null; end $$;
do $$ declare a int := 1; begin execute 'select a'; end $$;
do $$ begin execute 'select $2' using 1; end $$;

-- A loop does not see the rows that its body writes, nor later values of its variables.
do $$
declare r record; bound int := 10;
begin
    for r in select k from t where k < bound loop
        insert into t values (r.k + 3);
        bound := 0;
    end loop;
end $$;
select k from t order by k;
delete from t where k > 3;

-- Names of both a column and a variable. Those in a view or a default are not variables.
create view tv as select k, v from t where k > 1;
do $$ declare k int := 1; begin perform from t where k = 1; end $$;
create function by_column(k int) returns bigint language plpgsql as $$
#variable_conflict use_column
begin return (select count(*) from t where k = 1); end $$;
create function by_variable(k int) returns bigint language plpgsql as $$
#variable_conflict use_variable
begin return (select count(*) from t where k = 1); end $$;
create function by_view(k int, v int) returns bigint language plpgsql as $$
begin
    update tv set v = tv.v where tv.k = by_view.k;
    return (select count(*) from tv where tv.k >= by_view.k);
end $$;
select by_column(1), by_variable(1), by_view(3, 0);

-- Results.
create function outputs(a int, inout b int, out c text, out d t) language plpgsql as $$
begin b := a + b; c := $1 || '!'; d.k := 4; end $$;
select * from outputs(1, 2);
select outputs(b => 1, a => 5);
create function one_output(out x int) language plpgsql as $$ begin x := 1; return; end $$;
select * from one_output();
create function nothing() returns void language plpgsql as $$ begin end $$;
select nothing(), nothing() is null;
create function no_return() returns int language plpgsql as $$ begin end $$;
select no_return();
create function a_row(x int) returns t language plpgsql strict as $$
declare r record;
begin
    if x = 0 then return null; end if;
    if x = 8 then return 1; end if;
    if x = 9 then return row(1, 2); end if;
    select * into r from t where k = x;
    return r;
end $$;
select (a_row(2)).v, a_row(0) is null, a_row(null) is null;
select a_row(8);
select a_row(9);
create function any_row() returns record language plpgsql as $$ begin return (1, 'a'::text); end $$;
select any_row();
select * from any_row() as (a int, b text);
create function row_argument(r t) returns text language plpgsql as $$ begin return r.v; end $$;
select row_argument(t) from t order by k;
create function twice(x anyelement, variadic rest int[] default '{}') returns anyelement
language plpgsql as $$ declare y alias for $0; z x%type := x; begin y := z + x; return y; end $$;
select twice(2), twice(1.5), twice('1 day'::interval, 1, 2);

create function numbers(n int) returns setof int language plpgsql as $$
begin
    for i in 1..n loop return next i; end loop;
    return query select k * 100 from t order by k;
    return query execute 'select $1' using -n;
    if not found then return next 0; end if;
    return;
    return next 99;
end $$;
select * from numbers(2);
select numbers(k) from t where k = 1;
create function pairs() returns table (key int, value text) language plpgsql stable as $$
begin
    key := 0; value := 'zero'; return next;
    return query select k, v::text from t order by k;
end $$;
select * from pairs() where key < 3;
create function all_rows() returns setof t language plpgsql as $$
declare r t;
begin
    for r in select * from t order by k loop r.k := -r.k; return next r; end loop;
    return query table t order by k limit 1;
end $$;
select * from all_rows();
create function wrong_columns() returns table (a int, b text) language plpgsql as $$
begin return query select 1, 2; end $$;
select * from wrong_columns();
create function f() returns int language plpgsql as $$ begin return next 1; end $$;
create function f() returns setof int language plpgsql as $$ begin return 1; end $$;
create function f() returns void language plpgsql as $$ begin return 1; end $$;
create function f() returns int language plpgsql as $$ begin return; end $$;
create function f() returns int language plpgsql as $$ begin return 1 +; end $$;
create function f() returns int language plpgsql as $$ declare x missing; begin return 1; end $$;

-- Volatility.
create function count_rows() returns bigint language plpgsql stable as $$
declare n bigint := 0; r record;
begin
    for r in select from t loop n := n + 1; end loop;
    return n * 100 + (select count(*) from t);
end $$;
create function add_row(x int) returns bigint language plpgsql as $$
begin insert into t values (x); return count_rows(); end $$;
select k, add_row(k + 10), count_rows() from t order by k;
create function stable_write() returns void language plpgsql stable as $$
begin delete from t; end $$;
select stable_write();
create function stable_outside() returns bigint language plpgsql stable as $$
begin return add_row(50); end $$;
select stable_outside();
begin read only;
select fact(3);
select add_row(60);
rollback;
begin read only;
do $$ begin create table no_way (); end $$;
rollback;

-- In defaults and checks.
create table u (a numeric default fact(4) check (a <= fact(5)));
insert into u default values returning a;
insert into u values (121);

-- Cached plans follow the schema and the search path.
create schema plb2;
create table plb2.t (k text);
insert into plb2.t values ('other');
create function first_key() returns text language plpgsql as $$
begin return (select min(k)::text from t); end $$;
select first_key();
set search_path = plb2, plb;
select first_key();
drop table plb2.t;
select first_key();
set search_path = plb;
begin;
create or replace function first_key() returns text language plpgsql as $$ begin return 'a'; end $$;
select first_key();
rollback;
begin;
create or replace function first_key() returns text language plpgsql as $$ begin return 'b'; end $$;
select first_key();
rollback;
select first_key();
set client_min_messages = error;
drop schema plb, plb2 cascade;

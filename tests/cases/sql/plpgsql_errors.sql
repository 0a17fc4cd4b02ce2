-- PL/pgSQL: RAISE, ASSERT, exception blocks, diagnostics and cursors.
create schema ple;
set search_path = ple;
create table t (k int primary key, v text not null default 'v');
create table child (k int references t);
insert into t values (1, 'one'), (2, 'two'), (3, 'three');

create function outcome(body text) returns text language plpgsql as $$
begin
    execute format('do %L', body);
    return 'ok';
exception when others or assert_failure then
    return sqlstate || ' ' || sqlerrm;
end $$;
select outcome($$ begin raise 'a % b %% c % %', 1, null, array[row(1, 'x y')]; end $$);
select outcome($$ begin raise division_by_zero; end $$);
select outcome($$ begin raise exception sqlstate 'U0001'; end $$);
select outcome($$ begin raise using errcode = 'unique_violation', message = 'm' || 1; end $$);
select outcome($$ begin raise 'x' using message = 'y'; end $$);
select outcome($$ begin raise 'x' using hint = null; end $$);
select outcome($$ begin raise 'x' using errcode = 'nonsense'; end $$);
select outcome($$ begin raise '% %', 1; end $$);
select outcome($$ begin raise 'x', 1; end $$);
select outcome($$ begin raise nonsense; end $$);
select outcome($$ begin raise; end $$);
select outcome($$ begin assert 1 = 1; assert null; end $$);
select outcome($$ begin assert false, 'n = ' || 3; end $$);
select outcome($$ declare x text; begin get stacked diagnostics x = message_text; end $$);
select outcome($$ declare x text; begin get diagnostics x = message_text; end $$);
select outcome($$ begin null; exception when nonsense then null; end $$);
select outcome($$ declare k int; begin perform from t where k = 1; end $$);
select outcome($$ declare r record; begin perform r.a; end $$);
select outcome($$ declare r t; begin r.a := 1; end $$);
select outcome($$ declare a int; begin select k into strict a from t; end $$);
select outcome($$ begin select 1; end $$);
select outcome($$ begin case 1 when 2 then null; end case; end $$);
select outcome($$ begin exit nowhere; end $$);
select outcome($$ begin commit; end $$);
select outcome($$ begin savepoint a; end $$);
select outcome($$ begin execute 'commit'; end $$);
select outcome($$ begin vacuum; end $$);
select outcome($$ begin if true then null; end loop; end $$);
do $$ begin raise warning 'seen'; raise notice 'hidden'; raise warning sqlstate '22012'; end $$;
do $$ begin assert false; exception when others then null; end $$;
set plpgsql.check_asserts = off;
do $$ begin assert false; end $$;
reset plpgsql.check_asserts;

create function fields() returns text language plpgsql as $$
declare a text; b text; c text; d text; e text; f text; g text; h text;
begin
    begin
        insert into t values (1);
    exception when integrity_constraint_violation then
        get stacked diagnostics a = returned_sqlstate, b = constraint_name, c = table_name,
            d = schema_name, e = pg_exception_detail;
    end;
    raise 'm' using detail = 'd', hint = 'h', column = 'c';
exception when sqlstate 'P0001' then
    get stacked diagnostics f = pg_exception_hint, g = column_name, h = pg_exception_context;
    return concat_ws('|', a, b, c, d, e, f, g, h);
end $$;
select fields();
create function inner_context(int) returns text language plpgsql as $$
declare c text;
begin
    get diagnostics c = pg_context;
    return split_part(c, E'\n', 1);
end $$;
select inner_context(1);
create function fails(x int) returns int language plpgsql as $$ begin return 1 / x; end $$;
create function context() returns text language plpgsql as $$
declare c text;
begin
    perform fails(0);
exception when others then
    get stacked diagnostics c = pg_exception_context;
    return substr(c, position('PL/pgSQL' in c));
end $$;
select context();

-- A handler undoes the block's writes, settings, cursors and schema changes, but not variables.
create function undone() returns text language plpgsql as $$
declare n int := 0; c refcursor := 'gone';
begin
    insert into t values (10);
    begin
        insert into t values (11);
        create table doomed (k int);
        insert into doomed values (1);
        perform set_config('ple.x', 'set', false);
        open c for select 1;
        n := 1;
        begin
            insert into child values (99);
        exception when unique_violation then
            n := -1;
        end;
    exception
        when division_by_zero then n := -2;
        when no_data_found or foreign_key_violation then n := n + 10;
    end;
    return concat_ws('|', n, (select string_agg(k::text, ',' order by k) from t),
        to_regclass('doomed'), current_setting('ple.x', true),
        (select count(*) from pg_cursors where name = 'gone'));
end $$;
select undone();
select k from t order by k;
create function again() returns text language plpgsql as $$
begin
    begin
        perform fails(0);
    exception when others then
        begin
            raise 'inner';
        exception when others then
            null;
        end;
        raise;
    end;
exception when others then
    return sqlerrm;
end $$;
select again();
do $$ declare x int := fails(0); begin null; exception when others then null; end $$;
create function upsert(key int) returns text language plpgsql as $$
begin
    insert into t values (key);
    return 'inserted';
exception when unique_violation then
    update t set v = 'again' where k = key;
    return 'updated';
end $$;
select upsert(g) from generate_series(9, 11) g;
begin;
savepoint a;
select upsert(12), upsert(12);
do $$ begin perform upsert(13); raise 'no'; end $$;
rollback to a;
select upsert(13);
commit;
select * from t where k > 3 order by k;
delete from t where k > 3;

-- Cursors.
create function bound() returns text language plpgsql as $$
declare
    c scroll cursor (low int, high int) for select * from t where k between low and high order by k;
    r record; a int; b text; s text := '';
begin
    open c(1, 3);
    fetch c into r; s := s || r.k;
    fetch last from c into a, b; s := s || b;
    fetch prior from c into r; s := s || r.k;
    move absolute 1 in c;
    fetch relative 2 from c into r; s := s || r.k;
    fetch next from c into a, b; s := concat(s, a, found);
    move backward all from c;
    get diagnostics a = row_count; s := s || a;
    close c;
    for x in c(high := 2, low := 1) loop s := s || ' ' || x.v; end loop;
    open c(3, 3);
    return s || ' ' || c;
end $$;
select bound();
create function opened(c refcursor, low int) returns refcursor language plpgsql as $$
begin
    open c for select k from t where k >= low order by k;
    low := 100;
    return c;
end $$;
begin;
select opened('mine', 2), pg_typeof(opened('other', 3));
fetch all from mine;
fetch other;
select opened('mine', 2);
rollback;
create function unnamed() returns text language plpgsql as $$
declare c refcursor; x text;
begin
    open c no scroll for execute 'select v from t where k = $1' using 2;
    fetch c into x;
    return x || (c::text like '<unnamed portal %>');
end $$;
select unnamed();
do $$
declare c cursor for select * from t for update; d refcursor; r record;
begin
    for r in c loop
        if r.k = 1 then update t set v = upper(r.v) where current of c; end if;
    end loop;
    open d for select k from t order by k desc for update;
    move d;
    delete from t where current of d;
end $$;
select * from t order by k;
select outcome($$ declare c refcursor; x int; begin fetch c into x; end $$);
select outcome($$ declare c cursor for select 1; begin close c; end $$);
select outcome($$ declare c cursor for select 1; begin open c; open c; end $$);
select outcome($$ declare c cursor (a int) for select a; begin open c; end $$);
select outcome($$ declare c cursor (a int) for select a; begin open c(1, 2); end $$);
select outcome($$ declare c cursor for select 1; begin for r in c loop close c; end loop; end $$);
select outcome($$ declare c cursor for select 1; x int; begin fetch all from c into x; end $$);
select outcome($$ declare c int; begin open c for select 1; end $$);
select outcome($$ declare r record; begin for r in select * from child, t loop null; end loop;
    for r in select * from t loop drop table t cascade; end loop; end $$);
create function alters() returns int language plpgsql as $$
begin create index on t (v); return 7; end $$;
insert into t values (alters());
create function endless(n int) returns int language plpgsql as $$
begin return endless(n + 1); end $$;
select endless(1);
set client_min_messages = error;
drop schema ple cascade;

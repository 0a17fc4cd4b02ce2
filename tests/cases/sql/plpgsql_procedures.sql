-- Procedures, DO, transaction control, SECURITY DEFINER, SET clauses, and the catalog.
create schema plp;
set search_path = plp;
create table t (k int primary key, v text);

create procedure put(key int, value text default 'none') language plpgsql as $$
begin insert into t values (key, value); end $$;
call put(1);
call put(value => 'two', key => 1 + 1);
select put(3);
call lower('A');
call missing(1);
call put((select 3));
create procedure swap(inout a int, inout b int, out total bigint) language plpgsql as $$
declare was int := a;
begin total := coalesce(total, 0) + a + b; a := b; b := was; end $$;
call swap(1, 2, 50);
do $$
declare x int := 1; r record; total bigint;
begin
    select 5 as y into r;
    call swap(x, r.y, total);
    call put(x * 10 + r.y, total::text);
end $$;
do $$ declare x int := 1; begin call swap(x, 2, x); end $$;
create procedure in_sql(key int, out doubled int) language sql as $$
    insert into t values (key, 'sql');
    select key * 2
$$;
call in_sql(7, null);
select * from t order by k;
create procedure p() language plpgsql stable as $$ begin end $$;
create procedure p() language plpgsql as $$ begin return 1; end $$;
create or replace function put(key int, value text) returns int language sql as 'select 1';
drop function put(int, text);
do language sql 'select 1';
do language nonsense 'begin end';
do 'begin end' language plpgsql;

-- Schema changes, as migration scripts make them.
do $$
begin
    if not exists (select from pg_type where typname = 'plp_state') then
        create type plp_state as enum ('a', 'b');
    end if;
    create table made (k serial primary key, s plp_state);
    insert into made (s) values ('b');
    alter table made add column n int default 5;
    create index on made (n);
    for i in 1..2 loop execute format('create table %I as select %s as i', 'made_' || i, i); end loop;
end $$;
do $$ begin create type plp_state as enum ('a'); exception when duplicate_object then null; end $$;
select * from made, made_2 where n = 5;
do $$ begin create table never (); raise 'no'; end $$;
select to_regclass('never');
create function scratch(n int) returns bigint language plpgsql as $$
declare total bigint;
begin
    create temp table work on commit drop as select generate_series(1, n) as g;
    get diagnostics total = row_count;
    return total * 100 + (select sum(g) from work);
end $$;
select scratch(3);
select scratch(4);

-- A temporary function, as Sequelize makes one for findOrCreate.
create or replace function pg_temp.find(out response t, out caught text) returns record as $$
begin
    insert into t values (1, 'again') returning * into response;
exception when unique_violation then
    get stacked diagnostics caught = pg_exception_detail;
end $$ language plpgsql \; select (find.response).k, find.caught from pg_temp.find()
\; drop function if exists pg_temp.find();
select pg_temp.find();
create function pg_temp.scratch(int) returns bigint language sql as 'select 0';
set search_path = pg_temp, plp;
select scratch(1), pg_temp.scratch(1);
set search_path = plp;
alter function pg_temp.scratch set schema plp;
discard temp;
select count(*) from pg_proc where proname = 'scratch';

-- Transaction control.
truncate t;
create procedure batches(n int) language plpgsql as $$
begin
    for i in 1..n loop
        call put(i);
        if i % 2 = 0 then commit; else rollback; end if;
    end loop;
    call put(100);
    raise 'the last one is lost';
end $$;
call batches(5);
select k from t order by k;
do $$
declare r record;
begin
    for r in select k from t order by k loop
        call put(r.k + 10);
        commit and chain;
        call put(r.k + 20);
        rollback;
    end loop;
end $$;
select k from t order by k;
begin;
do $$ begin commit; end $$;
rollback;
do $$ begin commit; exception when division_by_zero then null; end $$;
do $$ begin perform 1 / 0; exception when others then call put(30); commit; end $$;
create function commits() returns void language plpgsql as $$ begin commit; end $$;
select commits();
do $$ begin perform commits(); end $$;
create procedure with_setting() language plpgsql set work_mem = '8MB' as $$ begin commit; end $$;
call with_setting();
select 1 \; do $$ begin commit; end $$;
do $$ begin commit; set transaction isolation level repeatable read;
    call put(31, current_setting('transaction_isolation')); end $$;
select * from t where k >= 30 order by k;

-- SET clauses.
create function zone() returns text language plpgsql set timezone = 'Asia/Tokyo'
set search_path = pg_catalog, "Odd, name" as $$
begin return '2024-01-01 00:00+00'::timestamptz::text || current_setting('search_path'); end $$;
set timezone = 'UTC';
select zone(), current_setting('timezone'), current_setting('search_path');
create function sets(local bool) returns text language plpgsql set plp.a = 'clause' as $$
declare was text := current_setting('plp.a');
begin perform set_config('plp.a', 'body', local); return was; end $$;
set plp.a = 'session';
select sets(true), current_setting('plp.a');
select sets(false), current_setting('plp.a');
create function bad() returns int language sql set timezone = 'Nowhere/Land' as 'select 1';

-- SECURITY DEFINER.
create role plp_owner;
create role plp_user;
grant usage, create on schema plp to plp_owner;
grant usage on schema plp to plp_user;
set role plp_owner;
create table secret (v text);
insert into secret values ('hidden');
create function as_caller() returns text language plpgsql as $$
begin return current_user || ':' || (select v from secret); end $$;
create function as_owner() returns text language plpgsql security definer set search_path = plp as $$
begin return as_caller(); end $$;
create function sql_as_owner(n int) returns setof secret language sql security definer as
    'select v from secret, generate_series(1, n)';
create function escapes() returns void language plpgsql security definer as $$
begin set role postgres; end $$;
create function owner_fails() returns void language plpgsql security definer as $$
begin raise 'no'; end $$;
create procedure closed() language plpgsql as $$ begin end $$;
revoke execute on procedure closed from public;
set role plp_user;
select current_user, as_owner(), current_user;
select as_caller();
select as_owner(), as_caller();
select * from sql_as_owner(2);
select escapes();
do $$ begin perform owner_fails(); exception when others then perform from secret; end $$;
do $$ begin perform from secret; end $$;
do $$ begin execute 'drop table secret'; end $$;
call closed();
reset role;
grant execute on all functions in schema plp to plp_user;
select has_function_privilege('plp_user', 'closed()', 'execute');
grant execute on all procedures in schema plp to plp_user;
select has_function_privilege('plp_user', 'closed()', 'execute');
alter function as_owner() security invoker reset all;
set role plp_user;
select as_owner();
reset role;

-- The catalog.
create function stamp() returns trigger language plpgsql as $$
begin new.v := tg_op; return new; end $$;
select stamp();
select proname, prokind, lanname, prosecdef, proconfig, prorettype, proargmodes,
    pg_get_function_identity_arguments(p.oid), pg_get_function_result(p.oid)
from pg_proc p join pg_language l on l.oid = prolang
where pronamespace = 'plp'::regnamespace and proname in ('swap', 'put', 'zone', 'stamp')
order by 1;
select pg_get_functiondef('zone'::regproc), pg_get_functiondef('swap'::regproc),
    pg_get_functiondef('escapes'::regproc);
select routine_name, routine_type, data_type, external_language, security_type
from information_schema.routines where routine_schema = 'plp' and routine_name in ('put', 'escapes')
order by 1;
alter procedure put rename to put_row;
comment on procedure put_row(int, text) is 'adds a row';
drop procedure swap(int, int, bigint);
drop routine put_row;
drop procedure if exists put_row;
set client_min_messages = error;
drop schema plp cascade;
drop role plp_owner, plp_user;

-- The collations "C" and "POSIX" know only the letters of ASCII.
select lower('ÉA' collate "C"), upper('éa' collate "POSIX"), initcap('éa bÉc' collate "C"), lower('É' collate ucs_basic), lower('É' collate "default"), lower('É') collate "C", lower('É'::name);
select 'É' collate "C" ~* 'é', 'É' ilike 'é' collate "C", 'É' collate "C" not ilike 'é', 'A' collate "C" ilike 'a', 'é' collate "C" ~ '\w', 'é' collate "C" ~* '[[:alpha:]É]', 'é' collate "C" similar to '[[:alpha:]]', 'É' collate "C" ilike any (array['é']);
select regexp_replace('aéb' collate "C", '\w', 'x', 'g'), substring('éa' collate "C" from '\w+'), regexp_split_to_table('aéb' collate "C", '\W');
select 1 collate "C";
create table bad (x int collate "C");
create domain ascii_text as text collate "C";
create domain below_c as ascii_text check (value !~* 'é');
create domain own_c as text collate "C" check (value !~* 'é');
select 'É'::below_c;
select 'É'::own_c;
create type pair as (c text collate "C", u text);
create table a (id int primary key, x text collate "C", u text, d ascii_text, v varchar(5)[] collate "POSIX", p pair, g text generated always as (lower(u collate "C")) stored);
create unique index a_lower on a (lower(x));
create index a_u on a (lower(u collate "C"));
insert into a values (1, 'É', 'É', 'É', '{É}', '(É,É)'), (2, 'é', 'é', null, null, null);
select lower(x), lower(u), lower(d), lower(v[1]), lower((p).c), lower((p).u), g, lower(x || u), lower(x collate "default"), lower(coalesce(u, x)), lower(case when x = 'É' then u end), lower(x::varchar(3)), lower(u::ascii_text) from a where id = 1;
select collation for (x), collation for (u), collation for (v[1]), collation for (u || x), collation for (d), collation for (u collate "POSIX") from a where id = 1;
select lower(min(x)), lower(min(u)), lower(string_agg(x, '' order by id)) from a;
select lower(y) from (select x from a where id = 1 union select 'À') s(y) order by 1;
select lower((select x from a where id = 1)), lower(y || 'À' collate "default") from (select 'É' collate "C") s(y);
select lower(x), count(*) from a group by lower(x) order by 1;
select id from a where lower(x) = 'é';
select id from a where lower(u) = 'é' order by 1;
select id from a where lower(u collate "C") = 'é';
select id from a where x ilike 'é' or x ~* 'é';
select x ilike any (select 'é') from a order by id;
create function low(s text) returns text language sql immutable as 'select lower(s)';
create function pl_low(s text) returns text language plpgsql as $$
declare copy text = s; own text collate "C" = s; r record;
begin
    select x into r from a where id = 1;
    return lower(s) || lower(copy) || lower(own) || lower(r.x);
end$$;
select low(x), low(u), pl_low(x), pl_low(u) from a where id = 1;

create view w as select x, lower(u collate "C") as l, ('É' collate "C") ~* u as m, u collate "POSIX" as p from a where id = 1;
select lower(x), l, m, lower(p) from w;
select pg_get_indexdef('a_u'::regclass), pg_get_viewdef('w') like '%lower((a.u COLLATE "C"))%(''É''::text COLLATE "C") ~* a.u%';
create table b as select x, u, u collate "POSIX" as p from a;
create table l (like a);
select relname, attname, collname from pg_attribute join pg_class r on r.oid = attrelid join pg_collation c on c.oid = attcollation where relname in ('a', 'b', 'l', 'w') and attcollation <> 100 order by 1, attnum;
select collation_name from information_schema.columns where table_name = 'b' order by ordinal_position;

create unique index on b (lower(x));
alter table b alter x type text;
alter table b add check (p !~* 'é' or u = 'é');
alter table b alter p type text;
create index on b (lower(u));
alter table b alter u type text collate "C";
select u from b where lower(u) = 'É';

drop view w;
drop table a, b, l;
drop function low, pl_low;
drop type pair;
drop domain own_c, below_c, ascii_text;

create extension citext;
select strpos('É'::citext collate "C", 'é'), replace('É'::citext collate "C", 'é', 'x'), 'É'::citext collate "C" = 'é', 'a'::citext ~<~ 'B', 'A'::citext ~>=~ 'a'::citext, 'a'::citext ~<~ 'B'::text;
drop extension citext;

-- Dumps of release 0.2.0 may have this, so Meridian accepts it.
set check_function_bodies = off;
select 1 collate "C";
reset check_function_bodies;

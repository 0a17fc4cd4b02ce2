-- Materialized views: contents, refresh, indexes, the catalog, dependencies and privileges.
create table mv_t (k int primary key, g text, v int);
insert into mv_t values (1, 'a', 10), (2, 'a', 20), (3, 'b', 5);
create materialized view mv_sum (grp) as select g, sum(v) as total from mv_t group by g;
create materialized view if not exists mv_sum as select 1;
create materialized view mv_sum as select 1;
insert into mv_t values (4, 'c', 7);
select * from mv_sum order by 1;
refresh materialized view mv_sum;
select * from mv_sum order by 1;

-- Only REFRESH writes it.
insert into mv_sum values ('x', 1);
update mv_sum set total = 0;
delete from mv_sum;
truncate mv_sum;
copy mv_sum to stdout;
merge into mv_sum using mv_t on grp = g when matched then delete;
create view mv_over as select * from mv_sum;
delete from mv_over;
alter table mv_sum add column x int;
alter table mv_sum drop column total;
alter table mv_sum add unique (grp);
alter materialized view mv_sum add check (total > 0);
refresh materialized view mv_t;
refresh materialized view mv_over;
refresh materialized view mv_missing;

-- Indexes follow a refresh, and a failed one changes nothing.
refresh materialized view concurrently mv_sum;
create unique index mv_upper on mv_sum (upper(grp));
create index mv_large on mv_sum (total) where total > 6;
refresh materialized view concurrently mv_sum;
create unique index mv_grp on mv_sum (grp);
comment on index mv_grp is 'by group';
create table mv_child (g text references mv_sum (grp));
update mv_t set v = v + 100 where k = 3;
refresh materialized view concurrently mv_sum;
select total from mv_sum where upper(grp) = 'B';
select grp from mv_sum where total > 6 order by total;
select obj_description('mv_grp'::regclass, 'pg_class');
insert into mv_t values (5, 'A', 1);
refresh materialized view mv_sum;
select * from mv_sum order by 1;
delete from mv_t where k = 5;
refresh materialized view concurrently mv_sum with no data;

-- In a transaction block.
begin;
insert into mv_t values (6, 'd', 1);
refresh materialized view mv_sum;
select count(*) from mv_sum;
savepoint s;
delete from mv_t;
refresh materialized view mv_sum;
select count(*) from mv_sum;
rollback to s;
select count(*) from mv_sum;
rollback;
select count(*) from mv_sum;
begin read only;
refresh materialized view mv_sum;
rollback;
do $$ begin refresh materialized view mv_sum; end $$;

-- WITH NO DATA.
prepare mv_count as select count(*) from mv_over;
execute mv_count;
refresh materialized view mv_sum with no data;
execute mv_count;
refresh materialized view concurrently mv_sum;
create materialized view mv_top as select max(total) from mv_sum;
create materialized view mv_top as select max(total) from mv_sum with no data;
select * from mv_top;
select matviewname, hasindexes, ispopulated from pg_matviews where matviewname like 'mv\_%' order by 1;
refresh materialized view mv_sum;
refresh materialized view mv_top;
select * from mv_top;
execute mv_count;

-- The catalog, and ALTER.
select relkind, relispopulated, relhasrules, relnatts from pg_class where relname = 'mv_sum';
select count(*) from pg_tables where tablename = 'mv_sum';
select count(*) from information_schema.tables where table_name = 'mv_sum';
select count(*) from information_schema.columns where table_name = 'mv_sum';
select distinct refobjid::regclass from pg_depend d join pg_rewrite r on r.oid = d.objid
  where classid = 'pg_rewrite'::regclass and ev_class = 'mv_top'::regclass and deptype = 'n'
  and refobjid <> ev_class;
comment on materialized view mv_sum is 'totals';
comment on table mv_sum is 'wrong';
comment on materialized view mv_t is 'wrong';
select obj_description('mv_sum'::regclass, 'pg_class');
alter materialized view mv_sum rename column total to amount;
select pg_get_viewdef('mv_sum'::regclass);
alter table mv_t rename column v to w;
refresh materialized view mv_sum;
alter materialized view mv_t rename to mv_x;
alter materialized view if exists mv_missing rename to mv_x;
create schema mv_s;
alter materialized view mv_top rename to mv_max;
alter materialized view mv_max set schema mv_s;
refresh materialized view mv_s.mv_max;
select * from mv_s.mv_max;

-- What it may not be made of.
create temp table mv_temp (k int);
create materialized view mv_bad as select * from mv_temp;
create materialized view mv_bad as with d as (delete from mv_t returning k) select * from d;
create materialized view mv_bad (a, b) as select 1;
create materialized view mv_bad as select 1 as a, 2 as a;

-- The query runs as the owner, and only the owner may refresh.
create role tables_owner;
create role tables_reader;
create materialized view mv_who as select current_user::text as who, count(*) from mv_t;
alter materialized view mv_who owner to tables_owner;
refresh materialized view mv_who;
select current_user;
grant select on mv_t to tables_owner;
refresh materialized view mv_who;
set role tables_reader;
select * from mv_who;
reset role;
grant all on mv_who to tables_reader;
set role tables_reader;
select * from mv_who;
refresh materialized view mv_who;
drop materialized view mv_who;
reset role;
drop materialized view mv_who;

-- Dependencies.
create type mv_mood as enum ('low', 'high');
create domain mv_small as int check (value < 100);
create function mv_twice(int) returns int language sql immutable as 'select 2 * $1';
create materialized view mv_typed as
  select 'low'::mv_mood as m, 1::mv_small as s, null as n, 'x'::varchar(3) as c;
refresh materialized view mv_typed;
select * from mv_typed;
create materialized view mv_called as select mv_twice(k) from mv_t;
drop function mv_twice;
drop function mv_twice cascade;
drop type mv_mood;
drop type mv_mood cascade;
drop domain mv_small;
select count(*) from pg_class where relname in ('mv_typed', 'mv_called');
alter table mv_t alter column w type bigint;
alter table mv_t drop column w;
drop table mv_t;
drop table mv_sum;
drop view mv_sum;
drop materialized view mv_t;
drop materialized view mv_sum;
alter table mv_t drop column w cascade;
select count(*) from pg_matviews where matviewname like 'mv\_%';
create materialized view mv_last as select * from mv_t;
drop table mv_t cascade;
drop materialized view if exists mv_last;
drop schema mv_s;
drop role tables_owner, tables_reader;

-- Partitioned tables: ATTACH, DETACH, schema changes and the catalogs.
create schema ps;
set search_path = ps;
create table owner (id int primary key);
insert into owner values (1), (2);
create table p (id serial, k int not null, v text, o int references owner on delete cascade, constraint pos check (id > 0), primary key (id, k)) partition by range (k);
create index on p (lower(v)) where o > 0;
create table p1 partition of p for values from (0) to (10);
create table pd partition of p default;
insert into p (k, v, o) values (1, 'a', 1), (15, 'b', 2), (25, 'c', 1);
insert into p (k, o) values (1, 3);

create table a (gone int, o int, v text, k int not null, id int not null);
alter table a drop gone;
alter table p attach partition a for values from (30) to (40);
alter table a add constraint pos check (id > 0);
insert into a values (9, 'd', 31, 10), (2, 'e', 45, 11);
alter table p attach partition a for values from (30) to (40);
alter table p attach partition a for values from (20) to (50);
alter table p attach partition a for values from (5) to (50);
alter table p attach partition a for values from (30) to (50);
update a set o = 1 where o = 9;
alter table p attach partition a for values from (30) to (50);
alter table p attach partition a for values from (50) to (60);
alter table owner attach partition a default;
insert into a values (1, 'f', 50, 12);
insert into pd values (12, 35);
insert into p values (10, 31);
insert into p values (12, 32, 'G', 2);
update p set k = 33, v = 'moved' where id = 1;
select tableoid::regclass, * from p order by id;
select id from p where lower(v) = 'g' and o > 0;
delete from owner where id = 2;
select id from p order by id;

create table s (like p including all) partition by list (id);
create table s1 partition of s for values in (-1, 100);
alter table p attach partition s for values from (100) to (maxvalue);
create table bad partition of p for values from (60) to (70) partition by list (v);
insert into p values (100, 100);
insert into s1 values (100, 99);

select relname, relkind, relispartition, relhassubclass, pg_get_expr(relpartbound, oid), pg_get_partkeydef(oid), pg_get_partition_constraintdef(oid)
  from pg_class where relnamespace = 'ps'::regnamespace and relkind in ('r', 'p') order by 1;
select inhrelid::regclass::text, inhparent::regclass, inhseqno from pg_inherits order by 1;
select partrelid::regclass::text, partstrat, partnatts, partdefid::regclass, partattrs from pg_partitioned_table order by 1;
select relid::text, parentrelid, isleaf, level from pg_partition_tree('p') order by 1;
select relid::text, parentrelid, isleaf, level from pg_partition_tree('p_pkey') order by 1;
select * from pg_partition_ancestors('s1');
select pg_partition_root('s1'), pg_partition_root('owner'), (select count(*) from pg_partition_tree('owner'));
select conrelid::regclass::text, conname, conislocal, coninhcount, conparentid <> 0 from pg_constraint where connamespace = 'ps'::regnamespace order by 1, 2;
select indexdef from pg_indexes where schemaname = 'ps' and tablename in ('p', 'a') order by 1;
\d p
\d a

-- Changes of the parent reach the partitions.
alter table p add w int default 7, add constraint small check (w < 10), alter v set default 'dv';
alter table p rename v to val;
alter table p alter w type bigint using w + 1;
alter table p add constraint tiny check (w < 3);
alter table p alter o set not null;
alter table p alter w set not null;
alter table p rename constraint small to smaller;
create unique index on p (val);
create unique index pu on p (k, id, val);
alter table p add unique (w, k, id);
insert into a (id, k) values (20, 40) returning *;
insert into a (id, k, w) values (21, 40, 10);
insert into a (id, k, w) values (21, 40, null);
alter table a add x int;
alter table a drop w;
alter table a rename w to x;
alter table a alter w type int;
alter table a alter w drop not null;
alter table a drop constraint smaller;
alter table a drop constraint a_pkey;
drop index a_k_id_val_idx;
alter table p drop k;
alter table p alter k type bigint;
alter table p drop id;
alter table only p add x int;
alter table only p add check (w > 0);
drop index pu;
alter table p drop constraint smaller, drop w;
select tableoid::regclass, * from p order by id;
select indexname from pg_indexes where schemaname = 'ps' order by 1;

-- An inverted index is not the same as an ordered one.
create table g (k int, tags int[]) partition by list (k);
create table g1 (tags int[], k int);
create index on g1 (tags);
create index on g using gin (tags);
alter table g attach partition g1 default;
insert into g values (1, '{1,2}'), (2, '{2,3}');
select k from g where tags @> '{3}';
select indexdef from pg_indexes where schemaname = 'ps' and tablename in ('g', 'g1') order by 1;
drop table g;

-- An index that is built partition by partition, as in a dump
create index pv on only p (val);
create index p1v on p1 (val);
create index pdv on pd (val);
create index av on a (val);
create index ao on a (o);
create index sv on s (val);
alter index pv attach partition ao;
alter index pv attach partition av;
alter index pv attach partition p1v;
alter index pv attach partition pdv;
select indisvalid from pg_index where indexrelid = 'pv'::regclass;
select id from p where val = 'dv';
alter index pv attach partition sv;
select indisvalid from pg_index where indexrelid = 'pv'::regclass;

alter table p detach partition a;
alter table p detach partition a;
insert into a (id, k) values (30, 1);
insert into a (id, k, o) values (31, 1, 5);
drop index av;
insert into p (id, k) values (30, 35) returning tableoid::regclass;
begin;
create table p2 partition of p for values from (50) to (60);
insert into p (id, k) values (40, 55) returning tableoid::regclass;
drop table pd;
select id from p order by id;
rollback;
analyze p;
truncate only p;
truncate s;
select id from p order by id;
truncate owner;
truncate p restart identity;
insert into p (k) values (1) returning id;
create view on_partition as select * from p1;
drop table p;
drop table p cascade;
select relname from pg_class where relnamespace = 'ps'::regnamespace and relkind <> 'i' order by 1;
drop schema ps cascade;

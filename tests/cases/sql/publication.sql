-- Publications, their catalogs, and REPLICA IDENTITY.
set client_min_messages = error;
create schema pub;
create table pa (k int primary key, u int not null, n int, constraint pa_u unique (u));
create table pb (k int);
create table pub.pc (k int primary key);
create view pv as select 1 as k;
create temp table pt (k int);
create publication empty;
create publication listed for table pa, only pb, pa with (publish = 'Insert, truncate');
create publication mixed for tables in schema pub, table pb with (publish_via_partition_root);
create publication "All" for all tables with (publish = '');
select pubname, puballtables, pubinsert, pubupdate, pubdelete, pubtruncate, pubviaroot,
    pubowner::regrole from pg_publication order by pubname collate "C";
select * from pg_publication_tables where tablename in ('pa', 'pb', 'pc', 'pt', 'pv')
    order by pubname collate "C", tablename;
select pubname, prrelid::regclass, prqual, prattrs from pg_publication_rel
    join pg_publication p on p.oid = prpubid order by 1, prrelid::regclass::text;
select pubname, pnnspid::regnamespace from pg_publication_namespace
    join pg_publication p on p.oid = pnpubid;
select relid::regclass::text, qual from pg_get_publication_tables('mixed') order by 1;
select * from pg_get_publication_tables('nothing');
select pg_relation_is_publishable('pa'), pg_relation_is_publishable('pv'),
    pg_relation_is_publishable('pt'), pg_relation_is_publishable('pg_class');
select reloptions from pg_class where relname = 'pa';
\dRp+ mixed
-- Mistakes.
create publication listed;
create publication bad for table nothing;
create publication bad for table pv;
create publication bad for tables in schema nothing;
create publication bad for pa;
create publication bad with (publish = 'upsert');
create publication bad with (publish = 'insert', publish = 'update');
create publication bad with (color = 'red');
alter publication nothing add table pa;
alter publication listed add table pa;
alter publication listed drop table pub.pc;
alter publication mixed add tables in schema pub;
alter publication listed drop tables in schema pub;
alter publication "All" add table pa;
alter publication listed rename to mixed;
drop publication listed, nothing;
drop publication if exists nothing;
-- Changes.
alter publication listed drop table pb;
alter publication listed add table pub.pc, tables in schema current_schema;
alter publication listed drop tables in schema public;
alter publication listed set (publish = 'delete');
alter publication listed rename to renamed;
alter publication mixed set table pa;
begin;
alter publication empty add table pb;
select count(*) from pg_publication_tables where pubname = 'empty';
rollback;
drop schema pub cascade;
select pubname, tablename from pg_publication_tables where pubname <> 'All' order by 1, 2;
select pubinsert, pubdelete, (select count(*) from pg_publication_rel) from pg_publication
    where pubname = 'renamed';
create role publisher;
alter publication renamed owner to publisher;
drop role publisher;
reassign owned by publisher to current_user;
drop role publisher;
-- REPLICA IDENTITY.
create unique index pa_n on pa (n);
create index pa_plain on pa (u);
create unique index pa_partial on pa (u) where k > 0;
create unique index pa_expression on pa ((u + 1));
create view identity_of_pa as
    select relreplident, pg_get_replica_identity_index('pa')::text,
        (select indexrelid::regclass::text from pg_index where indrelid = c.oid and indisreplident)
    from pg_class c where relname = 'pa';
table identity_of_pa;
alter table pa replica identity using index pa_n;
alter table pa replica identity using index pa_plain;
alter table pa replica identity using index pa_partial;
alter table pa replica identity using index pa_expression;
alter table pa replica identity using index pa_u;
truncate pa;
reindex table pa;
alter index pa_u rename to pa_identity;
table identity_of_pa;
create table pd (like pa including all);
select count(*) from pg_index where indrelid = 'pd'::regclass and indisreplident;
alter table pa replica identity full;
table identity_of_pa;
alter table pa replica identity nothing;
table identity_of_pa;
drop publication empty, renamed, mixed, "All" cascade;
drop view pv, identity_of_pa;
drop table pa, pb, pd;
-- Only a logged table is in a publication of all tables or of its schema.
create publication everything for all tables;
create publication of_schema for tables in schema public;
create unlogged table scratch (id int generated always as identity, body json);
create index scratch_id on scratch (id);
create unlogged table scratch_copy as select '{}'::json as body;
select relname, relpersistence from pg_class where relname in
    ('scratch', 'scratch_id', 'scratch_id_seq', 'scratch_copy') order by 1;
select pg_relation_is_publishable('scratch');
insert into scratch (body) values ('{}');
delete from scratch;
update scratch_copy set body = '[]';
alter table scratch set logged;
select pubname, tablename from pg_publication_tables where tablename like 'scratch%' order by 1;
delete from scratch;
alter table scratch set unlogged;
delete from scratch;
drop publication everything, of_schema;
drop table scratch, scratch_copy;
select 1 as a into unlogged into_scratch;
select 1 as a into unlogged table into_scratch_2;
select relname, relpersistence from pg_class where relname like 'into_scratch%' order by 1;
drop table into_scratch, into_scratch_2;
select 1 as a into unlogged from (values (1)) v;
select relpersistence from pg_class where relname = 'unlogged';
drop table unlogged;
create unlogged sequence scratch_numbers;
select nextval('scratch_numbers');
alter sequence scratch_numbers set logged;
alter sequence scratch_numbers set unlogged;
select nextval('scratch_numbers');
alter sequence no_such_sequence set logged;
drop sequence scratch_numbers;

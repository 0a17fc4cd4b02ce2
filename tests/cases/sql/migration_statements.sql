-- Small statements that migrations and job queues send
create schema ms;
set search_path = ms;
select hashtext(''), hashtext('job'), hashtext('twelve bytes'), hashtext(repeat('é', 23)), hashtext(null);
select hashtextextended('job', 0), hashtextextended('job', -7), hashtextextended(repeat('x', 25), 1);
select 'pg_catalog.trigger'::regtype, 'void'::regtype::oid, 2279::regtype;
select current_setting('max_connections')::int > 0;

create table p (id int primary key, s text unique);
alter table p alter s set (n_distinct = -0.5);
alter table p alter column s reset (n_distinct, n_distinct_inherited);
alter table p alter s set (nosuch = 1);
alter table p alter nosuch set (n_distinct = 1);

insert into p values (1, 'a') returning xmax;
insert into p as t values (1, 'b'), (2, 'c') on conflict (id) do update set s = excluded.s returning id, t.xmax = 0, xmax::text <> '0';
with w as (insert into p values (3, 'd'), (2, 'e') on conflict (id) do update set s = excluded.s returning xmax = 0 as new)
select new, count(*) from w group by 1 order by 1;
insert into p values (3, 'd'), (4, 'f') on conflict do nothing returning id, xmax;

create table c (p int references p on delete cascade);
insert into c values (1);
set session_replication_role = replica;
insert into c values (99);
delete from p where id = 1;
reset session_replication_role;
insert into c values (98);
select * from c order by 1;
alter table c disable trigger all;
insert into c values (97), (2);
delete from p where id = 2;
alter table c enable trigger all;
insert into c values (96);
alter table p disable trigger all;
insert into c values (3);
delete from p where id = 3;
alter table p enable trigger all;
select * from c order by 1;

create table h (a int, b int) partition by hash (a);
create table h0 partition of h for values with (modulus 1, remainder 0);
create index on h (b);
reindex schema ms;
reindex schema nosuch;
reindex database nosuch;
begin;
reindex schema ms;
rollback;
select id from p where s = 'f';
drop schema ms cascade;

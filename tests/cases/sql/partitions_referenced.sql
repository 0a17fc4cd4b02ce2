-- Foreign keys that reference a partitioned table
create schema pr;
set search_path = pr;
create table p (id int, k text, u bigint, v text, primary key (id, k), unique (k, u, id)) partition by range (id);
create table p1 partition of p for values from (0) to (10);
create table p2 partition of p for values from (10) to (20) partition by hash (k);
create table p20 partition of p2 for values with (modulus 2, remainder 0);
create table p21 partition of p2 for values with (modulus 2, remainder 1);
insert into p select i, k, i from generate_series(1, 19, 2) i, unnest('{a,b,c,d}'::text[]) k;
create table c (n int primary key, k varchar(5), id bigint);
insert into c values (1, 'a', 1), (2, 'b', 11), (3, 'c', 11), (4, null, 99), (5, 'a', 12);
alter table c add constraint to_p foreign key (id, k) references p;
delete from c where n = 5;
alter table c add constraint to_p foreign key (id, k) references p;
insert into c values (5, 'a', 2);
insert into c values (5, 'a', 50);
insert into c values (5, 'a', 5000000000);
insert into c values (5, 'd', 19), (6, 'd', 3);
update c set id = 4 where n = 6;
delete from p where id = 1;
delete from p1 where id = 1;
delete from p2 where id = 11;
update p set id = 12 where id = 1 and k = 'a';
update p set v = 'changed';
delete from p where id in (5, 15);
truncate p;
truncate p21;
drop table p1;
drop table p;
alter table p drop constraint p_pkey;
alter table p drop column u;

-- New and attached partitions are referenced too, and detached ones no longer.
create table p3 partition of p for values from (20) to (30);
create table p4 (extra int, v text, k text not null, id int not null);
alter table p4 drop extra;
insert into p4 values ('x', 'a', 31);
alter table p attach partition p4 default;
insert into p values (21, 'a');
insert into c values (7, 'a', 21), (8, 'a', 31);
delete from p3;
delete from p4;
alter table p detach partition p3;
alter table p2 detach partition p21;
alter table p detach partition p2;
delete from c where n = 7;
alter table p detach partition p3;
insert into c values (7, 'a', 21);
truncate p3;
drop table p3;

-- A row that moves is updated, unless the key references its own partition.
alter table c drop constraint to_p;
delete from p where id = 19 and k = 'c';
alter table c add foreign key (id, k) references p on update cascade on delete set null;
create table d (id int, k text, foreign key (id, k) references p1 on update cascade on delete cascade);
insert into d values (1, 'a'), (3, 'd');
update p set id = 40 where id = 1 and k = 'a';
update p set id = 4 where id = 3 and k = 'd';
update p set id = 2, k = 'z' where id = 31;
update p set k = k || 'x' where id = 11;
delete from p where id = 19;
select * from c order by n;
select * from d;
drop table d;

-- Deferred checks, by a second unique key, from a partitioned table
create table q (a int primary key, b int, unique (b, a)) partition by list (a);
create table q1 partition of q for values in (1, 2);
create table q2 partition of q for values in (3);
create table r (a int, b int, foreign key (a, b) references q (a, b) initially deferred) partition by list (b);
create table r1 partition of r for values in (1);
create table r2 partition of r default;
begin;
insert into r values (1, 1), (3, 7);
insert into q values (1, 1), (3, 7);
commit;
begin;
delete from q where a = 3;
insert into q values (3, 7);
commit;
begin;
insert into r values (9, 1);
commit;
delete from q2;
truncate q1 cascade;
select count(*) from r;
drop table q1, q2 cascade;
select count(*) from pg_constraint where contype = 'f' and conrelid in ('r'::regclass, 'r1'::regclass, 'r2'::regclass);
create table q3 partition of q default;
insert into q values (1, 1);
delete from q;

-- A table that references itself
create table s (id int primary key, up int references s on delete cascade on update cascade) partition by range (id);
create table s1 partition of s for values from (0) to (10);
create table s2 partition of s for values from (10) to (20);
insert into s values (1, null), (11, 1), (2, 11), (3, 3), (12, null);
insert into s values (4, 5);
update s set id = 13 where id = 1;
select * from s order by id;
alter table s add other int references s;
update s set other = 5;
alter table s detach partition s2;
delete from s where id = 13;
select * from s order by id;
drop table s;

-- The key must exist in every partition.
create table t (a int not null) partition by list (a);
create table t1 partition of t default;
create unique index on only t (a);
create table u (a int references t (a));

drop table p cascade;
insert into c values (100, 'none', 100);
drop schema pr cascade;

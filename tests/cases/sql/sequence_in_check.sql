-- A check that names a sequence depends on it.
create sequence s;
create table t (a int default nextval('s'), b int constraint low check (b <= currval('s')), c int check (c > 0));
create table u (a int check (a < nextval('s') + 100));
drop sequence s;
alter table t alter a drop default;
drop sequence s;
alter table t alter a set default nextval('s');
drop sequence s cascade;
insert into t (b, c) values (1000, 1) returning *;
insert into t (b, c) values (1000, 0);
insert into u values (1000);
create table owner (id serial);
alter table u add check (a < nextval('owner_id_seq') + 5000);
drop table owner;
drop table owner cascade;
insert into u values (9000);
create table own (id serial);
alter table own add check (id <= currval('own_id_seq'));
drop table own, t, u;
-- So does a domain's default.
create sequence s;
create domain d as int default nextval('s');
drop sequence s;
drop sequence s cascade;
select 1::d;

-- A volatile function sees the rows that its caller has written so far; a stable one sees none of them.
create table t (id int primary key, n bigint);
create function next_id() returns int language sql as 'select coalesce(max(id), 0) + 1 from t';
create function total() returns numeric language sql as 'select sum(n) from t';
create function before() returns bigint stable language sql as 'select count(*) from t';
insert into t values (next_id(), 1), (next_id(), 1);
insert into t select next_id(), 1 from t;
alter table t alter id set default next_id();
insert into t (n) values (1), (1) returning id, total();
copy t (n) from stdin;
1
1
\.
select count(*), max(id) from t;
update t set n = total() where id <= 3 returning n;
begin isolation level read committed;
update t set id = next_id() where id > 5 returning id;
commit;
delete from t where id > 5 returning total();
alter table t alter n set default before();
insert into t (id) select g from generate_series(101, 140) g;
select distinct n from t where id > 100;
create function two_more() returns setof int language sql as 'insert into t (n) values (0), (0) returning id';
select two_more();
-- A default that writes does so for each row, and the statement does not see it.
create table log (n serial);
create function logged() returns int language sql as 'insert into log default values returning n';
create table u (a int default logged(), b bigint);
insert into u (b) values (0), (0) returning a, (select count(*) from log);
-- So does a function in a subquery that is joined to the target.
create table q (id int primary key, pos int);
insert into q values (1, 1), (2, 2), (3, 3);
create function next_pos() returns int language sql as 'select max(pos) + 1 from q';
update q set pos = s.p from (select id, next_pos() p from q) s where s.id = q.id;
select pos from q order by pos;
drop function next_pos;
drop table t, u, log, q;
drop function next_id, total, before, two_more, logged;

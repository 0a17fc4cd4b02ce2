-- CREATE TABLE AS and SELECT INTO.
create table t (a int primary key, b text, c numeric(5,2));
insert into t values (1, 'x', 1.5), (2, 'y', 2.5);
create table c1 as select * from t;
select * from c1 order by a;
create table c1 as select 1;
create table if not exists c1 as select 1;
create table c2 (x, y) as select a, b from t where a > 1;
select * from c2;
create table c3 (x, y, z) as select a, b from t;
create table c3 as select 1, 2;
create table c3 as select nope from t;
create table c3 as select 'lit' as l, null as n, 1 as i;
select pg_typeof(l), pg_typeof(n), pg_typeof(i) from c3;
create table c4 as select * from t with no data;
select count(*) from c4;
create table c5 as values (1, 'a'), (2, 'b');
select * from c5 order by 1;
select a, b into c6 from t where b = 'y';
select * from c6;
select * into c6 from t;
select (select 1 into x);
create view v as select 1 as a into x;
insert into c1 values (1, 'again', 0);
select count(*) from c1;
create table c7 as select g, repeat('x', 100) as r from generate_series(1, 2000) g;
select count(*), sum(g) from c7;
drop table t, c1, c2, c3, c4, c5, c6, c7;
-- The query may be a prepared one.
prepare few(int) as select i, i * $1 as times from generate_series(1, 2) i;
create table from_prepared (n) as execute few(3);
\set QUIET on
create temp table from_nothing as execute few(3) with no data;
\set QUIET off
select * from from_prepared union all select * from from_nothing order by 1;
create table from_wrong as execute few;
prepare writes as delete from from_prepared returning *;
create table from_wrong as execute writes;
drop table from_prepared;

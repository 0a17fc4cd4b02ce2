-- On the nullable side of a join, a table's row of NULLs is a row.
create table t (a int);
create table n (x int, y int);
insert into t values (1), (2), (3);
insert into n values (null, null);
select count(n) from t left join n on n.x is null;
select a, n, to_json(n), n is null, row(n.*), (n).x from t left join n on a = 2 order by a;
select n, count(*) from t left join n on a = 2 group by n order by 2;
select t, n from t full join n on a = x order by a;
select a, (select n::text) from t left join n on a = 2 order by a;
create view v as select a, n::text from t left join n on a = 2;
select * from v order by a;
drop table t, n cascade;

-- To GROUP BY (a, b) is a list of keys, and ROW(a, b) one key.
create table g (a int, b text);
select count(*) from g group by row();
select count(*) from g group by ();
insert into g values (1, 'x'), (2, 'y');
select count(*) from g group by row();
select a from g group by row(a);
select (a, b) from g group by row(a, b) order by 1;
select a, b from g group by (a, (a, b)) order by 1;
select grouping(row(a, b)), count(*) from g group by rollup(row(a, b)) order by 1;
create view v as select b from g group by row(a), row(), (a, (a, b));
select * from v order by 1;
select pg_get_viewdef('v');
drop table g cascade;

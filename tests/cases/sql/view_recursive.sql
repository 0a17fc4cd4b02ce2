-- CREATE RECURSIVE VIEW is a view over WITH RECURSIVE.
create table dir (id int primary key, parent int, name text);
insert into dir values (1, null, 'usr'), (2, 1, 'lib'), (3, 2, 'x'), (4, null, 'etc');
create recursive view paths (id, path) as
    select id, '/' || name from dir where parent is null
    union all select d.id, p.path || '/' || d.name from dir d join paths p on p.id = d.parent;
select * from paths order by path;
alter table dir rename name to title;
alter view paths rename to full_paths;
select path from full_paths where id = 3;
alter table dir drop title;
create or replace recursive view public.nums (n) as values (1) union all select n + 1 from nums where n < 5;
select sum(n) from nums;
insert into nums values (1);
create temp recursive view once (a) as select 1;
table once;
create recursive view bad as select 1;
create recursive view bad (n) as select n from bad;
create recursive view bad (n) as select 1 with check option;
drop view nums, full_paths;
drop table dir;

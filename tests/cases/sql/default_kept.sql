-- A view's column has the default of its domain, which goes before those below the view.
create domain seven as int default 7;
create table t (k int, x seven default 3, y int default 5);
create view v as select * from t;
create view above as select * from v;
insert into t (k) values (1) returning *;
insert into v (k) values (2) returning *;
alter view v alter x set default 9;
insert into v values (3, default, default) returning *;
insert into above (k) values (4) returning *;
drop table t cascade;
drop domain seven;
-- A default means the same after a change of its column's type, whatever that one's search_path has.
create schema other;
create function other.length(varchar) returns int language sql return 99;
create function one() returns int language sql return 1;
create table t (a int default length('abc'::varchar) + one(), b int default '4');
set search_path = other, public;
alter table t alter a type bigint, alter b type numeric;
reset search_path;
insert into t default values returning *;
drop table t;
drop function one;
drop schema other cascade;

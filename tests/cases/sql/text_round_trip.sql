-- What the catalog shows of an expression or a view can be read again, and means the same.
create function f(x int, y text default 'a') returns text language sql return y || x;
create table t (j jsonb check (j ? 'a' and j ?| '{a}' and j ?& '{a}'), s text check (s like 'a!%' escape '!'));
select format('alter table t add %s', pg_get_constraintdef(oid)) from pg_constraint where conrelid = 't'::regclass order by conname \gexec
insert into t values ('["a"]', 'a%');
insert into t values ('["a"]', 'ab');
create table a (i int, j int);
create table b (i int, k int);
insert into a values (1, 2);
insert into b values (1, 3);
create view v1 as select * from a natural join b;
create view v2 as select j, k from a join b using (i);
create view v3 as select j from a where exists (select from b where j = 2);
create view v4 as select f(y => 'q', x => i), 'a'::regclass::text as r, 'pg_class'::regclass as p, rank() over () from a;
alter table b add j int;
alter table a add z int default 1;
alter table b add z int default 2;
alter table a rename i to old;
alter table a add i int;
alter table a rename to aa;
select pg_get_viewdef(v) from unnest('{v1,v2,v3,v4}'::regclass[]) v \gexec
select r from v4;
create view v5 as select 'b'::regclass;
drop view v1, v2, v3, v4;
drop table b;
drop view v5;
drop table t, aa, b;
drop function f;
create sequence s;
create table c (a bigint default nextval('s') check (a = currval('s')));
alter sequence s rename to s2;
insert into c default values;
select pg_get_constraintdef(oid) from pg_constraint where conrelid = 'c'::regclass;
drop table c;
drop sequence s2;
select 'é'::"char", 'é'::"char"::text || 'x', '\303'::"char"::int, '\101'::"char", '\18'::"char";

-- What a check of a domain needs takes the check along, and neither the domain nor its columns.
create function small(int) returns bool language sql immutable as $$ select $1 < 10 $$;
create function odd(int) returns bool language sql immutable as $$ select $1 % 2 = 1 $$;
create sequence s;
create type mood as enum ('sad', 'glad');
create domain d as int constraint a check (small(value)) constraint b check (odd(value)) constraint c check (value > 0)
  constraint e check (value < 100 + 0 * nextval('s')) constraint m check (value <> 77 or 'sad'::mood = 'glad');
create table t (k int primary key, v d);
insert into t values (1, 1);
drop function small(int);
drop sequence s;
drop type mood;
insert into t values (2, 12);
drop function small(int), odd(int) cascade;
insert into t values (2, 12);
insert into t values (3, 120);
drop sequence s cascade;
insert into t values (3, 120);
insert into t values (4, 77);
drop type mood cascade;
insert into t values (4, 77);
insert into t values (5, 0);
select * from t order by k;
select conname from pg_constraint where contypid = 'd'::regtype;
-- What its default needs takes the whole domain.
create function one() returns int language sql as $$ select 1 $$;
create domain e as int default one() check (value >= one());
alter table t add w e;
drop function one() cascade;
select * from t where k = 1;
drop table t;
drop domain d;
-- A temporary table's default.
create function two() returns int language sql as $$ select 2 $$;
create temp table tt (k int, v int default two());
drop function two();
drop function two() cascade;
insert into tt (k) values (1);
select * from tt;
drop table tt;

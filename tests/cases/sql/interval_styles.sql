create table t (n serial, v interval);
insert into t (v) values ('0'), ('1 year 2 mons'), ('-1 year -2 mons'), ('1 day 1 sec'), ('-3 days -04:05:06.7'), ('-0.5 sec'), ('1 min -1 sec'),
  ('1 mon -1 day +01:00'), ('-1 mon +1 day 00:00:01.25'), ('1 day -00:00:01'), ('-2147483647 mons -2147483647 days -2562047787:59:59.999999');
set intervalstyle = postgres_verbose;
select v, v::text::interval = v from t order by n;
set intervalstyle = sql_standard;
select v, v::text::interval = v from t order by n;
select interval '-1 2:03:04', interval '-1 +2:03:04', interval '-1 year 2 days', interval '-1-2 3 4:05:06';
create view v as select interval '-1 2:03:04' a, interval '-1 +2:03:04' b;
reset intervalstyle;
select interval '-1 2:03:04';
select * from v;
set intervalstyle = other;
drop view v;
drop table t;

-- A date for which timestamps have no room is compared all the same.
select '2202020-10-05'::date > '2020-10-05'::timestamp, '2020-10-05'::timestamptz >= '2202020-10-05'::date;
select '2202020-10-05'::date < 'infinity'::timestamp, '2202020-10-05'::date = 'infinity'::timestamptz;
select '2202020-10-05'::date::timestamp;
create table t (d date, ts timestamp);
create index on t (ts);
insert into t values ('2202020-10-05', 'infinity'), ('2020-01-01', '2020-01-01'), ('infinity', '2021-01-01');
select d, d < ts, d = ts, d between ts and '2030-01-01'::timestamptz, d in (ts, '2000-01-01'::timestamp) from t order by d;
select ts from t where ts < '2202020-10-05'::date order by ts;
select d from t where d > '2020-06-01'::timestamp order by d;
select a.d from t a join t b on a.d = b.ts;
set timezone = 'Asia/Tokyo';
select '4714-11-24 BC'::date < '2020-10-05'::timestamptz, '4714-11-24 BC'::timestamp > '-infinity'::timestamptz;
drop table t;

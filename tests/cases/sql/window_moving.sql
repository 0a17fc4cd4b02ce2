-- Aggregates over frames whose start moves.
create table t as
select k, k / 3 as g, case when k % 11 <> 0 and k not between 100 and 130 then k * 7919 % 101 end as v
from generate_series(1, 300) k;
create view x as
select k, g, v, round(v % 5, k % 4) as n, (case when v % 2 = 0 then '-0' else '0' end)::float8 as f,
    (v % 3 || repeat(' ', k % 4))::bpchar as c, repeat(v::text, k % 5) as s,
    case k % 2 when 0 then v % 3 * interval '1 day' else v % 3 * interval '24 hours' end as p,
    case k when 50 then 'NaN' when 200 then 'Infinity' else round(v / 7.0, k % 17 / 4) end as m,
    9223372036854775807 - v as big
from t;
-- Of equal values that look different, the same one is returned.
select md5(string_agg(r::text, ',' order by k)) from (
    select k, min(v) over w, max(v) over w, min(n) over w, max(n) over w, min(f) over w, max(f) over w,
        min(c) over w, max(c) over w, max(s collate "C") over w, min(p) over w, max(p) over w, max(m) over w,
        max(v) filter (where k % 7 = 0) over w
    from x window w as (order by k rows between 20 preceding and 3 following)) r;
select md5(string_agg(r::text, ',' order by k)) from (
    select k, bool_or(v > 95) over w, bool_and(v > 3) over w, bit_or(1 << v % 30) over w, bit_and(~(1::int8 << v % 60)) over w,
        bit_xor(v) over w, bit_xor(v::bit(7)) over w, min(v) over w
    from x window w as (partition by k / 140 order by g range between 5 preceding and 1 preceding)) r;
select md5(string_agg(r::text, ',' order by k)) from (
    select k, min(n) over w, max(c) over w, bit_xor(v) over w, max(v) over (order by g groups between 2 following and 9 following),
        min(v) over (order by k rows between 15 preceding and 15 following exclude current row),
        min(v) over (order by k * k range 3000 preceding)
    from x window w as (order by k rows between current row and unbounded following)) r;
select md5(string_agg(r::text, ',' order by k)) from (
    select k, stddev(v) over w, var_pop(big) over w, variance(m) over w, stddev_pop(n) over w, sum(p) over w, avg(p) over w
    from x window w as (order by k rows 12 preceding)) r;
drop view x;
drop table t;

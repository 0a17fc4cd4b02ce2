-- Ordered-set aggregates of arrays and of rows.
create table t (k int, a int[], b text);
insert into t values (1, '{1,2}', 'x'), (1, '{}', 'y'), (1, '{1,2}', 'x'), (1, null, 'z'), (1, '{{0}}', null), (2, null, null);
create view v as select k, mode() within group (order by a), percentile_disc(0.4) within group (order by a desc) filter (where b < 'z') from t group by k;
select * from v order by k;
select pg_get_viewdef('v');
select mode() within group (order by a), percentile_disc(1) within group (order by a) from t where k = 0;
select mode() within group (order by (a, b)), percentile_disc(array[0, 1]) within group (order by (k, b)) from t;
select rank((1, 'y'::text)) within group (order by (k, b)) from t;
select percentile_cont(0.5) within group (order by a) from t;
select percentile_disc(2) within group (order by a) from t;
drop table t cascade;

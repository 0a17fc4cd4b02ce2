-- Percentiles and the most frequent value: WITHIN GROUP.
create table latency (id int primary key, node text, ms numeric, kind int);
insert into latency select i, 'n' || i % 3, case when i % 10 = 0 then null else i * 1.5 end, i % 4 from generate_series(1, 40) i;
select percentile_disc(0.5) within group (order by ms), percentile_cont(0.5) within group (order by ms) from latency;
select node, percentile_cont(0.99) within group (order by ms) as p99, percentile_disc(0) within group (order by ms desc) as most, mode() within group (order by kind) from latency group by node order by node;
select percentile_disc(array[0, 0.25, 1, null]) within group (order by id), percentile_cont(array[0.1, 0.9]) within group (order by kind desc) from latency;
select percentile_disc(0.5) within group (order by node), mode() within group (order by node desc) from latency;
select percentile_cont(0.5) within group (order by ms) filter (where kind = 1), percentile_disc(0.5) within group (order by ms) from latency where kind < 0 or id < 9;
select percentile_cont(0.5) within group (order by ms), mode() within group (order by ms) from latency where false;
select percentile_disc(null) within group (order by ms) from latency;
select percentile_cont(1.5) within group (order by ms) from latency;
select percentile_cont(id) within group (order by ms) from latency;
select kind, percentile_cont(kind / 4.0) within group (order by id) from latency group by kind order by kind;
select kind, percentile_disc(kind / 4.0) within group (order by id) from latency group by rollup (kind) order by kind;
select (select percentile_disc(0.5) within group (order by l.ms)) from latency l;
select percentile_cont(0.5) within group (order by node) from latency;
select percentile_disc(0.5, 0.6) within group (order by id) from latency;
select percentile_disc(count(*) / 99.0) within group (order by id) from latency;
create view slow as select node, percentile_disc(0.9) within group (order by ms) as p90 from latency group by node;
select * from slow order by node;
select pg_get_viewdef('slow') like '%WITHIN GROUP (ORDER BY latency.ms) AS p90%';
create view cast_keys as select percentile_cont(array[0.1, 0.5]) within group (order by kind) as p, percent_rank(2.5) within group (order by id) from latency;
select 'create view again as' || pg_get_viewdef('cast_keys') \gexec
select * from again;
select percentile_cont(array[0.1, 0.5]) within group (order by ms), percentile_disc(array[0.5]) within group (order by ms) from latency where id = 10;
drop view slow, cast_keys, again;
drop table latency;

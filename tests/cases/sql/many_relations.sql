-- Joins of more than 64 relations.
set join_collapse_limit = 1;
create table mr (k int primary key, v int);
insert into mr values (1, 2), (2, 3), (3, 1);
create view mr_v as select a.k, b.v from mr a join mr b on b.k = a.k;
create function mr_chain(n int, step text) returns text language sql as
  $$ select 'mr t0 ' || string_agg(format(step, i, i - 1), ' ' order by i) from generate_series(1, n) i $$;
create function mr_run(query text) returns setof text language plpgsql as
  $$ begin return query execute query; end $$;
select mr_run(format('select (t0.k, t64.k, t127.k)::text from %s where t100.v < 3 order by 1',
  mr_chain(127, 'join mr t%s on t%1$s.k = t%2$s.v')));
select mr_run(format('select (t0.k, t69.k, t80.k)::text from %s where t70.k is null order by 1',
  mr_chain(80, 'left join mr t%s on t%1$s.k = t%2$s.v and (%1$s <> 70 or t%1$s.k = 1)')));
select mr_run(format('select (t0.k, t70.k, l.n)::text from %s, lateral (select t70.v * 10 as n offset 0) l
  where exists (select from mr x where x.k = t69.k and x.v > 1) order by 1',
  mr_chain(70, 'join mr t%s on t%1$s.k = t%2$s.v')));
select mr_run(format('select (t0.k, t50.k)::text from %s order by 1',
  mr_chain(50, 'join mr_v t%s on t%1$s.k = t%2$s.v')));
select mr_run(format('select t66.k::text from %s where t0.k = 1 for update of t66',
  mr_chain(66, 'join mr t%s on t%1$s.k = t%2$s.v')));
select mr_run(format('update mr set v = mr.v from %s where mr.k = t66.k and t0.k = 2 returning t65.k::text',
  mr_chain(66, 'join mr t%s on t%1$s.k = t%2$s.v')));
drop view mr_v;
drop table mr;
drop function mr_chain, mr_run;

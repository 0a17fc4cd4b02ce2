-- A UNION of many branches keeps their order, and finds their types from left to right.
create function lu_chain(n int, branch text, op text default ' union all ') returns text language sql as
  $$ select string_agg(format(branch, i), op order by i) from generate_series(1, n) i $$;
create function lu_run(query text) returns text language plpgsql as
  $$ declare result text; begin execute query into result; return result; end $$;
create table lu (k int primary key, v text);
insert into lu select i, 'v' || i from generate_series(1, 300) i;
select lu_run(format('select (count(*), sum(x))::text from (%s) u(x)', lu_chain(2000, 'select %s')));
select lu_run(format('select md5(array(%s)::text)', lu_chain(200, 'select %s')));
select lu_run(format('select (count(*), sum(x))::text from (%s) u(x)', lu_chain(500, 'select %s %% 7', ' union ')));
select lu_run(format('select (count(x), pg_typeof(min(x)))::text from (select 1 union all %s union all select 1.5 union all %1$s) u(x)', lu_chain(100, 'select null')));
select lu_run(format('select (sum(x), pg_typeof(min(x)))::text from (select 1::int8 union all %s) u(x)', lu_chain(100, 'select ''%s''')));
select lu_run(format('%s union all select now() union all %1$s', lu_chain(100, 'select %s')));
select lu_run(format('%s union all select 1, 2 union all %1$s', lu_chain(100, 'select %s')));
select lu_run(format('select count(*) from (%s union %1$s union all %1$s except all select 5) u', lu_chain(100, 'select %s')));
select lu_run(format('select array(%s order by 1 desc limit 3)::text', lu_chain(100, 'select k from lu where k = %s')));
select lu_run(format('select sum((select sum(x) from (%s) u(x))) from lu where k < 4', lu_chain(100, 'select k * %s')));
select lu_run(format('with recursive r(x) as (%s union all select x + 100 from r where x < 150) select count(*) from r', lu_chain(100, 'select %s')));
do $$ begin execute 'create view lu_v as select 0 as k, 0 as n union all ' || lu_chain(100, 'select k, null from lu where k = %s'); end $$;
select * from lu_v where k = 77;
select lu_run('select count(*) from (' || rtrim(pg_get_viewdef('lu_v'), ';') || ') v');
drop view lu_v;
drop table lu;
drop function lu_chain, lu_run;

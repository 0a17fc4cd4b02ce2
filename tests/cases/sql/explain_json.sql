-- EXPLAIN (FORMAT JSON) has PostgreSQL's structure and names.
create table ej_t (id int primary key, v text);
insert into ej_t values (1, 'a'), (2, 'b"');
create function ej_plan(options text, query text) returns json language plpgsql as $$
declare j json;
begin execute 'explain (format json' || options || ') ' || query into j; return j->0; end $$;
select p->>'Node Type', p->'Sort Key'->>0, p->'Plans'->0->>'Node Type', p->'Plans'->0->>'Relation Name', p->'Plans'->0->>'Parent Relationship', p->'Plans'->0->'Plans', json_typeof(p->'Total Cost'), json_typeof(p->'Plan Rows') from (select ej_plan('', 'select * from ej_t order by v desc, id')->'Plan') x(p);
select j->'Plan'->'Actual Rows', j->'Plan'->'Actual Loops', j->'Plan'->'Rows Removed by Filter', j->'Plan'->'Total Cost', json_typeof(j->'Execution Time') from ej_plan(', analyze, costs off', 'select * from ej_t where v || random() like ''b"%''') j;
select j->'Plan'->>'Node Type', j->'Plan'->>'Operation' from ej_plan('', 'delete from ej_t') j;
select json_typeof(ej_plan('', 'with recursive r(n) as (select 1 union all select n + 1 from r where n < 3) select v, (select max(n) from r) from ej_t left join r on n = id group by rollup (v) union select ''x'', 1'));
drop function ej_plan;
drop table ej_t;

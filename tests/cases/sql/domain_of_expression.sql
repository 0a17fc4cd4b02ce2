-- Every expression has the domain that PostgreSQL's rules give it.
create domain pos as int check (value > 0);
create domain nn as int not null;
create domain ints as int[] check (cardinality(value) < 3);
create table t (id int primary key, p pos, a pos[], d ints);
insert into t values (1, 1, '{1,2}', '{1}');
create function fp() returns pos language sql as 'select 1';
create function fo(out x pos, out y int) language sql as 'select 1::pos, 2';
create function same(anyelement) returns anyelement language sql as 'select $1';
select pg_typeof(coalesce(p, p)), pg_typeof(coalesce(p, 1)), pg_typeof(coalesce(p, '1')), pg_typeof(nullif(p, p)), pg_typeof(greatest(p, p)), pg_typeof(p + 0), pg_typeof(p::int) from t;
select pg_typeof(case when id = 1 then p else p end), pg_typeof(case when id = 1 then p end), pg_typeof((select p from t)), pg_typeof(array(select p from t)), pg_typeof(coalesce(1::pos, 2::pos)) from t;
select pg_typeof(a[1]), pg_typeof(a[1:1]), pg_typeof(d[1]), pg_typeof(d[1:1]), pg_typeof(array[p, p]), pg_typeof(array[p, 1]), pg_typeof(unnest(a)), pg_typeof(array_fill(p, '{1}')) from t;
select pg_typeof(a || p), pg_typeof(a || 1), pg_typeof(a || a), pg_typeof(array_append(a, '1')), pg_typeof(d || 1), pg_typeof(same(p)), pg_typeof(same(a)), pg_typeof(fp()), pg_typeof((fo()).x), pg_typeof((t).p) from t;
select pg_typeof(array_agg(p)), pg_typeof(min(p)), pg_typeof(max(a)), pg_typeof(coalesce(p, p)) from t group by coalesce(p, p);
select pg_typeof(lag(p) over ()), pg_typeof(first_value(p) over ()), pg_typeof(array_agg(p) over ()) from t;
select pg_typeof(x), pg_typeof(y) from (select p, p from t union select p, 1 from t) s(x, y);
select pg_typeof(x), pg_typeof(y) from (values (1::pos, 1::pos), (2::pos, 2)) s(x, y);
select pg_typeof(u), pg_typeof(f), pg_typeof(x) from t, unnest(a) u, fp() f, fo() limit 1;
select pg_typeof(p), pg_typeof(j.a) from (t full join t t2 using (p, a)) j;
select pg_typeof(p) from t join (select 1 as p) s using (p);
with recursive r as (select p from t union select p from r) select pg_typeof(p) from r;
select array_append(a, '-1') from t;
select array_prepend('-1', a) from t;
select a || '{-1}' from t;
select array_replace(a, '1', '-1') from t;
select lag(p, 1, '-1') over () from t;
select array_append(a, -1), array_append(a, '3') from t;

create table c as select p as a, coalesce(p, p) as b, (select p from t) as c, fp() as d, p::int as e, a[1] as f, a as g from t union select p, p, p, p, p, p, a from t;
select attname, format_type(atttypid, atttypmod) from pg_attribute where attrelid = 'c'::regclass and attnum > 0 order by attnum;
insert into c (d) values (-1);
create view v as select id, p, p::int as i, fp() as f, array_agg(p) as ps from t group by id;
create view vv as select p, i from v;
select attname, format_type(atttypid, atttypmod) from pg_attribute where attrelid in ('v'::regclass, 'vv'::regclass) and attnum > 0 order by attrelid, attnum;
select column_name, data_type, domain_name from information_schema.columns where table_name = 'vv' order by 1;
select pg_get_viewdef('v') like '%(t.p)::integer AS i%';
create table l (like vv);
insert into l values (-1, 1);
create materialized view m as select p, n from t left join (select 1::nn as n) s on false;
create unique index on m (p);
refresh materialized view m;
refresh materialized view concurrently m;
select pg_typeof(p), pg_typeof(n), n from m;

create function o(int) returns text language sql as $$select 'int'$$;
create function o(pos) returns text language sql as $$select 'pos'$$;
create function via(x pos) returns text language sql as 'select o(x) || o($1) || o(x + 0) || pg_typeof(x)';
select o(case when id = 1 then p else p end), o(coalesce(p, 1)), o(fp()), o(a[1]), o((select p from t union select p from t)), via(1) from t;

do $$declare x t%rowtype; begin select 1, -1 into x; end$$;
do $$declare x t%rowtype; begin for x in select 1, -1 loop end loop; end$$;
do $$declare r record; begin select * into r from t; r.p = -1; end$$;
do $$declare r record; begin for r in select * from t loop r.id = -1; r.p = 2; r.p = -1; end loop; end$$;
create function fields() returns setof text language plpgsql as $$
declare r record; q text; kind text;
begin
    foreach q in array array['select p from t', 'select fp() as p'] loop
        execute q into r;
        r.p = 2;
        return next pg_typeof(r.p)::text;
    end loop;
    begin
        perform (-1)::pos;
    exception when others then
        get stacked diagnostics kind = pg_datatype_name;
        return next kind;
    end;
    raise 'x' using datatype = 'mine';
exception when others then
    get stacked diagnostics kind = pg_datatype_name;
    return next kind;
end$$;
select * from fields();
create table tn (n nn);
do $$declare x tn%rowtype; begin select null into x; end$$;

create function sql_row() returns t language sql as 'select 1, -1, null::int[], null::int[]';
create function sql_record() returns t language sql as 'select row(1, -1, null::int[], null::int[])';
create function sql_table() returns table (x pos, y int) language sql stable as 'select -1, 1';
create function sql_less(anyelement) returns anyelement language sql as 'select $1 - 10';
create function pl_less(anyelement) returns anyelement language plpgsql as 'begin return $1 - 10; end';
create function type_of(anyelement) returns text language sql as 'select pg_typeof($1)';
create function all_rows() returns setof t language sql as 'select * from t';
create function pl_rows() returns setof t language plpgsql as 'begin return query select * from t; end';
select sql_row();
select sql_record();
select * from sql_table();
select sql_less(p) from t;
select pl_less(p) from t;
select sql_less(id), pl_less(id), type_of(p), type_of(id) from t;
select pg_typeof(mode() within group (order by p)) from t;

create table pt (p pos) partition by list (p);
create table pt1 partition of pt for values in (-1);
create table pt1 partition of pt for values in (1);

-- A value that has the domain already is not checked again.
drop materialized view m;
alter domain pos add check (value > 5) not valid;
select p::pos, o(p) from t;
select same(p), (all_rows()).p, (pl_rows()).p from t;
update t set p = p;
select p::int::pos from t;
do $$declare x t%rowtype; begin select * into x from t; end$$;
do $$declare x t%rowtype; begin select 1, 2 into x; end$$;

drop view vv, v;
drop function sql_row, sql_record, sql_table, sql_less, pl_less, type_of, all_rows, pl_rows;
drop table t, c, l, pt, tn;
drop function fp, fo, same, o(int), o(pos), via, fields;
drop domain pos, nn, ints;

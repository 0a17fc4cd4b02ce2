-- A view that is created from its printed text has the same rows, also where names repeat.
create table t (id int primary key, max int);
insert into t values (1, 0), (2, 0), (3, 0);
create function again(query text) returns setof text language plpgsql as $$begin
  execute 'create view a as ' || query;
  execute 'create view b as ' || pg_get_viewdef('a');
  return query execute 'select b::text from b order by 1';
  drop view a, b;
end$$;
select again('select (select count(*) from t x where x.id < max(t.id)) from t');
select again('select max from t group by max having exists (select from t x where x.id = max(t.id))');
select again('select (select t::text from t where id = 1) from t');
select again('select (select t::text from t where id = 1 group by t) from t');
select again('select (select t::text from (select -t.id) t) from t');
select again('select t::text from (select id, (select t::text from (select 7) t) k from t) t');
select again('select (select t::text from (select) x left join t on id = 2) from t');
drop function again;
drop table t;

-- A loop over a statement that writes cannot end its transaction.
create table t (id int primary key, n int);
insert into t values (1, 0), (2, 0);
do $$ declare r record; begin for r in update t set n = n + 1 returning id loop commit; end loop; end $$;
do $$ declare r record; begin for r in execute 'delete from t returning id' loop rollback; end loop; end $$;
do $$ declare r record; begin for r in with w as (update t set n = 5 returning id) select id from w loop commit; end loop; end $$;
do $$ declare r record; begin for r in select id from t loop update t set n = n + 10 where id = r.id; commit; end loop; end $$;
do $$ declare r record; begin for r in update t set n = n + 100 returning id loop null; end loop; commit; end $$;
select * from t order by id;
drop table t;

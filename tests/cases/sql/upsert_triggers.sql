-- The BEFORE triggers of one row of an upsert fire before those of the next.
create table t (id int primary key, n int);
insert into t values (1, 0), (2, 0);
create function say() returns trigger language plpgsql as $$ begin raise info using errcode = 'U000' || new.id; return new; end $$;
create trigger inserts before insert on t for each row execute function say();
create trigger updates before update on t for each row execute function say();
insert into t values (1, 0), (2, 0), (3, 0) on conflict (id) do update set n = excluded.n;
drop table t;
drop function say;

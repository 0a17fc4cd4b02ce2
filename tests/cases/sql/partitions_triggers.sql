-- Triggers on partitioned tables: changes of the key, and foreign key actions.
create table t (id int, k int, g int generated always as (id * 2) stored, primary key (id, k)) partition by list (k);
create table t1 partition of t for values in (1);
create table t2 (g int generated always as (id * 2) stored, k int not null, id int not null);
alter table t attach partition t2 for values in (2);
create function set_key() returns trigger language plpgsql as $$ begin new.k := tg_argv[0]; return new; end $$;
-- An inherited trigger must leave the row in its partition.
create trigger a before insert on t for each row when (new.id = 1) execute function set_key(2);
create trigger b before insert on t for each row when (new.id in (1, 2)) execute function set_key(1);
create trigger c before insert on t for each row when (new.id = 3) execute function set_key(9);
insert into t values (1, 1);
insert into t1 values (1, 1);
insert into t values (2, 2);
insert into t1 values (2, 2) returning *;
insert into t values (3, 1);
-- A partition's own trigger only has to satisfy the constraint in the end.
create trigger d before insert on t1 for each row when (new.id in (4, 5)) execute function set_key(2);
create trigger e before insert on t1 for each row when (new.id = 5) execute function set_key(1);
insert into t values (4, 1);
insert into t values (5, 1) returning *;
insert into t values (5, 1) on conflict (id, k) do update set k = 9;
insert into t1 values (5, 1) on conflict (id, k) do update set k = 2;
-- A row that moves in has its generated columns already.
create table seen (g int);
create function note() returns trigger language plpgsql as $$ begin insert into seen values (new.g); return new; end $$;
create trigger f before insert on t2 for each row execute function note();
update t set k = 2 where id = 5;
insert into t values (6, 2);
select * from seen order by g;
-- An action is a statement on the table that declares the foreign key, whatever partitions it reaches.
create table parent (id int primary key);
create table child (id int, ref int references parent on delete cascade on update cascade) partition by list (id);
create table child1 partition of child for values in (1);
create table child2 (ref int, id int) partition by list (ref);
create table child21 partition of child2 default;
alter table child attach partition child2 for values in (2);
create table log (n serial, what text);
create function log_event() returns trigger language plpgsql as $$
begin
    insert into log (what) values (concat_ws(' ', tg_name, tg_op, tg_table_name));
    if tg_name = 'deleted' then insert into log (what) select o::text from o order by 1; end if;
    if tg_name = 'updated' then insert into log (what) select n::text from n order by 1; end if;
    return null;
end $$;
create trigger begins before update of ref or delete on child execute function log_event();
create trigger never before update of id on child execute function log_event();
create trigger deleted after delete on child referencing old table o execute function log_event();
create trigger updated after update on child referencing new table n execute function log_event();
create trigger own after update or delete on child1 execute function log_event();
insert into parent values (10), (20);
insert into child values (1, 10), (2, 10), (1, 20), (2, 20);
update parent set id = id + 1;
delete from parent where id = 11;
alter table child detach partition child1;
delete from parent;
select what from log where what not like 'own%' order by n;
select what from log where what like 'own%';
drop table t, seen, child, child1, parent, log;
drop function set_key, note, log_event;

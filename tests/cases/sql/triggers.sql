-- Triggers record their calls in a log, which seen() returns and empties.
create table log (n serial primary key, line text);
create function seen() returns setof text language sql as
  'with gone as (delete from log returning *) select line from gone order by n';
create function note() returns trigger language plpgsql as $$
begin
  insert into log (line) values (concat_ws(' ', tg_name, tg_when, tg_level, tg_op, tg_table_name,
    old::text, new::text, tg_nargs, tg_argv[0], pg_trigger_depth()));
  return case when tg_op = 'DELETE' then old else new end;
end $$;
create function adjust() returns trigger language plpgsql as $$
begin
  if new.v = 'skip' then return null; end if;
  if new.v = 'fail' then raise exception 'no' using errcode = '22000'; end if;
  new.v := upper(coalesce(new.v, 'none'));
  return new;
end $$;
create table t (k int primary key, v varchar(8) not null, w int, g int generated always as (w * 2) stored);
create index on t (lower(v));
create trigger a before insert or update on t for each row execute function adjust();
create trigger br before insert or update or delete on t for each row execute function note('x', 2);
create trigger ar after insert or update or delete on t for each row execute procedure note();
create trigger bs before insert or update or delete or truncate on t execute function note();
create trigger "as" after insert or update or delete or truncate on t for statement execute function note();
insert into t values (1, 'a', 1), (2, 'skip', 2), (3, null, 3) returning *;
select seen();
update t set w = w + 1, v = case k when 1 then 'skip' else 'b' end returning *;
select seen();
insert into t values (3, 'c', 5), (4, 'd', 6) on conflict (k) do update set v = excluded.v || 'x';
select seen();
merge into t using (values (1), (4), (5)) s (k) on t.k = s.k when matched and t.k = 1 then delete
  when matched then update set v = 'm' when not matched then insert values (s.k, 'n', 0);
select seen();
copy t (k, v, w) from stdin;
6	skip	1
7	copied	2
\.
select seen();
insert into t values (8, 'ok', 0), (9, 'fail', 0);
delete from t where k = 0;
select * from t where lower(v) = 'copied';
truncate t;
select seen();

-- Enabling, renaming and dropping
alter table t disable trigger user, enable replica trigger br, enable always trigger ar;
insert into t values (1, 'a', 1);
set session_replication_role = replica;
insert into t values (2, 'b', 1);
reset session_replication_role;
select seen();
alter trigger br on t rename to ar;
alter trigger br on t rename to early;
comment on trigger early on t is 'first';
select tgname, tgtype, tgenabled, tgnargs, tgargs, obj_description(oid, 'pg_trigger'), pg_get_triggerdef(oid)
  from pg_trigger where tgrelid = 't'::regclass order by 1;
select pg_describe_object('pg_trigger'::regclass, oid, 0) from pg_trigger where tgname = 'early';
alter table t enable trigger missing;
drop trigger missing on t;
drop trigger if exists missing on t;
drop trigger if exists missing on nowhere;
drop trigger a on t;
drop function note;
drop table t;

-- UPDATE OF and WHEN
create table c (a int, b text, d int);
insert into c values (1, 'x', 0), (2, 'y', 0);
create trigger of_b after update of b on c for each row execute function note();
create trigger changed after update on c for each row when (old.* is distinct from new.*) execute function note();
create trigger large before insert or update on c for each row when (new.a > 1 and pg_trigger_depth() = 0) execute function note();
update c set a = a where a = 1;
update c set b = b where a = 1;
alter table c rename a to z;
update c set d = 1 where z = 2;
select seen();
select pg_get_triggerdef(oid), pg_get_triggerdef(oid, true), tgattr from pg_trigger where tgrelid = 'c'::regclass order by tgname;
select trigger_name, event_manipulation, action_order, action_condition, action_statement, action_orientation, action_timing
  from information_schema.triggers where event_object_table = 'c' order by 1, 2;
alter table c drop column z;
alter table c alter b type varchar;
alter table c drop column z cascade;
create or replace trigger of_b after delete on c execute function note();
select tgname, tgtype from pg_trigger where tgrelid = 'c'::regclass order by 1;
create trigger of_b after delete on c execute function note();
create trigger bad after insert on c for each row when (old.d = 1) execute function note();
create trigger bad after insert on c when (new.d = 1) execute function note();
create trigger bad after insert on c for each row when ((select true)) execute function note();
create trigger bad instead of insert on c for each row execute function note();
create trigger bad after truncate on c for each row execute function note();
create trigger bad after update of nothing on c execute function note();
create trigger bad after insert on c execute function seen();
create trigger bad after insert on c execute function missing();
create trigger bad before insert on c referencing new table as n execute function note();
create trigger bad after insert or insert on c execute function note();
create function wrong() returns trigger language plpgsql as 'begin return row(1, 2, 3); end';
create trigger wrong before insert on c for each row execute function wrong();
insert into c values ('a', 1);
drop function wrong cascade;
insert into c values ('a', 1);
drop table c;

-- Cascades and transition tables
create table parent (k int primary key);
create table child (k int primary key, p int references parent on delete cascade on update cascade);
create function totals() returns trigger language plpgsql as $$
declare n int;
begin
  if tg_op = 'UPDATE' then
    insert into log (line) select concat_ws(' ', k, o.p, f.p) from gone o join fresh f using (k) order by k;
  else
    execute 'select count(*) from gone' into n;
    insert into log (line) values ('deleted ' || n);
  end if;
  return null;
end $$;
create trigger br before update of p or delete on child for each row execute function note();
create trigger ar after delete on child for each row execute function note();
create trigger moved after update on child referencing old table as gone new table as fresh execute function totals();
create trigger removed after delete on child referencing old table gone execute function totals();
insert into parent values (1), (2);
insert into child values (1, 1), (2, 1), (3, 2);
update parent set k = 3 where k = 1;
select seen();
delete from parent where k = 3;
delete from child where false;
select seen();
drop table child, parent;

-- Triggers that write their own table
create table r (k int primary key, v int);
create function grow() returns trigger language plpgsql as $$
begin
  if new.k < tg_argv[0]::int then insert into r values (new.k + 1, pg_trigger_depth()); end if;
  return null;
end $$;
create trigger grow after insert on r for each row execute function grow(3);
insert into r values (1, 0);
create or replace trigger grow after insert on r for each row execute function grow(1000000);
insert into r values (10, 0);
drop trigger grow on r;
create function count_rows() returns trigger language plpgsql as
  'begin new.v := (select count(*) from r); return new; end';
create trigger count_rows before insert on r for each row execute function count_rows();
insert into r select k + 3, 0 from r order by k;
create function drop_next() returns trigger language plpgsql as
  'begin delete from r where k = old.k + 1; return new; end';
create trigger drop_next before update on r for each row execute function drop_next();
update r set v = 0;
update r set v = 0 where k = 5;
select * from r order by k;

-- INSTEAD OF
create view doubled as select k, sum(v * 2) as twice from r group by k;
create function through() returns trigger language plpgsql as $$
begin
  if tg_op = 'DELETE' then delete from r where k = old.k; return old; end if;
  if new.twice < 0 then return null; end if;
  insert into r values (new.k, 0) on conflict (k) do update set v = new.twice / 2;
  new.twice := new.twice + 1;
  return new;
end $$;
drop trigger drop_next on r;
create trigger through instead of insert or update or delete on doubled for each row execute function through();
create trigger done after update on doubled execute function note();
insert into doubled values (7, 8), (8, -1) returning *;
update doubled set twice = 20 where k = 2 returning *;
delete from doubled using (values (1), (3)) s (k) where doubled.k = s.k;
select * from r order by k;
select seen();
drop view doubled;
drop table r;

-- Constraint triggers
create table d (k int);
create constraint trigger late after insert on d deferrable initially deferred for each row execute function note();
select pg_get_triggerdef(oid, true) from pg_trigger where tgname = 'late';
insert into d values (1);
begin;
insert into d values (2);
select seen();
savepoint s;
insert into d values (3);
set constraints late immediate;
select seen();
rollback to s;
insert into d values (4);
commit;
select seen();
begin;
insert into d values (5);
alter table d add column v int;
rollback;
drop table d;
create temp table e (v text);
create constraint trigger late after insert on e initially deferred for each row execute function adjust();
begin;
insert into e values ('fail');
commit;
select count(*) from e;
drop table e;
drop table log;
drop function seen, note, adjust, totals, grow, count_rows, drop_next, through;

create role tp_owner;
create role tp_user;
create schema tp;
grant usage, create on schema tp to tp_owner, tp_user;
create function tp.say() returns trigger language plpgsql as $$
begin insert into tp.log values (tg_level, current_user); return old; end $$;
create table tp.log (level text, role name);
grant all on tp.log to public;

-- A row trigger needs the privilege on every partition, at all levels.
create table tp.d (id int) partition by range (id);
create table tp.d1 partition of tp.d default partition by range (id);
create table tp.d11 partition of tp.d1 default;
grant trigger on tp.d, tp.d1 to tp_user;
set role tp_user;
create trigger each_row before delete on tp.d for each row execute function tp.say();
create trigger once before delete on tp.d execute function tp.say();
reset role;
grant trigger on tp.d11 to tp_user;
set role tp_user;
create trigger each_row before delete on tp.d for each row execute function tp.say();

-- BEFORE triggers that a foreign key action fires run as the child's owner.
set role tp_owner;
create table tp.parent (id int primary key);
create table tp.child (id int references tp.parent on delete cascade);
create trigger once before delete on tp.child execute function tp.say();
create trigger each_row before delete on tp.child for each row execute function tp.say();
insert into tp.parent values (1);
insert into tp.child values (1);
grant delete on tp.parent to tp_user;
set role tp_user;
delete from tp.parent;
select current_user, * from tp.log order by level;
reset role;
drop schema tp cascade;
drop role tp_owner, tp_user;

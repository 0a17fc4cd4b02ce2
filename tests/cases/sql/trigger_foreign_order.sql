-- AFTER triggers and foreign keys take turns, row by row and in the order of their names.
create table log (n serial, what text);
create table p (id int primary key);
create table c (id int primary key, p int references p on delete cascade on update cascade);
create table g (id int primary key, c int references c on delete cascade);
create function note() returns trigger language plpgsql as $$
begin
    insert into log (what) select format('%s %s c=%s g=%s', tg_name,
        case when tg_level = 'ROW' then old::text end,
        (select array_agg(c.p order by id) from c), (select array_agg(id order by id) from g));
    return null;
end $$;
create function fill() returns void language sql as $$
    insert into p values (1), (2); insert into c values (1, 1), (2, 2);
    insert into g values (1, 1), (2, 2) $$;
create view logged as select what from log order by n;
create trigger "A_early" after delete or update on p for each row execute function note();
create trigger late after delete or update on p for each row execute function note();
create trigger whole after delete on p execute function note();
select fill();
update p set id = id + 10;
delete from p;
select * from logged;
delete from log;
-- The events of an action come after all that were queued before.
create trigger "B_child" after delete on c for each row execute function note();
create trigger child after delete on c for each row execute function note();
create trigger grandchild after delete on g for each row execute function note();
drop trigger "A_early" on p;
select fill();
delete from p;
select * from logged;
delete from log;
-- So they do if only the children have triggers.
drop trigger late on p;
drop trigger whole on p;
select fill();
delete from p;
select * from logged;
delete from log;
-- An early trigger can make the parent; a late one cannot, except for the next row.
create function make_parent() returns trigger language plpgsql as $$
begin
    insert into p values (new.p + tg_argv[0]::int) on conflict do nothing;
    return null;
end $$;
create trigger "A_make" after insert on c for each row execute function make_parent(0);
insert into c values (1, 1), (2, 2);
drop trigger "A_make" on c;
create trigger make after insert on c for each row execute function make_parent(1);
insert into c values (5, 5);
insert into c values (3, 2), (4, 3), (5, 4);
select * from p order by id;
drop table g, c, p;
-- An early trigger can move the children away before a key is checked.
create table p (id int primary key);
create table c (id int primary key, p int references p);
insert into p values (0), (1), (2);
insert into c values (1, 1), (2, 2);
create function adopt() returns trigger language plpgsql as $$
begin
    update c set p = 0 where p = old.id;
    return null;
end $$;
create trigger "Adopt" after delete on p for each row execute function adopt();
delete from p where id > 0;
select * from c order by id;
drop table c, p;
-- Rows that an action changes after a trigger has seen a transition table go to a new one.
create table a (id int primary key);
create table m (id int primary key, a int references a on delete cascade);
create table m2 (id int primary key, m int references m on delete cascade);
create table z (id int primary key, a int references a on delete cascade,
    m2 int references m2 on delete cascade);
create function gone() returns trigger language plpgsql as $$
begin
    insert into log (what) select array_agg(id order by id)::text from removed;
    return null;
end $$;
create trigger gone after delete on z referencing old table as removed execute function gone();
insert into a values (1);
insert into m values (1, 1);
insert into m2 values (1, 1);
insert into z values (1, 1, null), (2, null, 1);
delete from a;
select * from logged;
drop table z, m2, m, a, log cascade;
drop function note, fill, make_parent, adopt, gone;

-- They keep their turns if a trigger changes tables that have no foreign keys.
create table log (n serial, what text);
create table scratch (n int);
create table p (id int primary key);
create table c (p int references p on delete cascade);
create materialized view counted as select count(*) as n from c;
create function work() returns trigger language plpgsql as $$
begin
    create temp table kept (n int);
    create index on kept (n);
    truncate scratch;
    refresh materialized view counted;
    insert into log (what) select count(*) || ' ' || (table counted) from c;
    drop table kept;
    return null;
end $$;
create trigger work after delete on p for each row execute function work();
insert into p values (1), (2), (3);
insert into c table p;
delete from p;
select what from log order by n;
drop table c, p, scratch, log cascade;
drop function work;

-- They also keep them if it changes the tables at the other end, and then follow the new schema.
create table log (n serial, what text);
create table p (id int primary key);
create table c (p int references p on delete cascade) partition by list (p);
create function run() returns trigger language plpgsql as $$
begin
    execute format(tg_argv[0], coalesce(new.id, old.id));
    insert into log (what) select coalesce(array_agg(p order by p)::text, 'none') from c;
    return null;
end $$;
create trigger t after insert on p for each row
    execute function run('create table c%1$s partition of c for values in (%1$s); insert into c values (%1$s)');
insert into p select generate_series(1, 9);
drop trigger t on p;
create trigger t after delete on p for each row
    execute function run('alter table c detach partition c%1$s; drop table c%1$s; create table d%1$s (p int references p)');
delete from p where id < 4;
create or replace trigger t after delete on p for each row
    execute function run('alter table c add x%1$s int default 1; create index on c (x%1$s)');
delete from p where id < 6;
select p from c where x4 = 1 order by p;
-- The action of key 7 finds the row in a new partition.
create or replace trigger t after delete on p for each row when (old.id = 6)
    execute function run('drop table c7; insert into p values (7); create table c77 partition of c for values in (7); insert into c values (7)');
delete from p where id < 8;
select p from c order by p;
-- The action of key 9 has pending events of its own.
alter table c add unique (p);
create table g (p int references c (p) on delete cascade);
create or replace trigger t after delete on p for each row execute function run('truncate c, g');
delete from p where id = 9;
drop trigger t on p;
-- A check finds a parent in a partition that an earlier trigger has made.
create table e (id int references c (p));
create trigger "A" after insert on e for each row
    execute function run('insert into p values (%1$s); create table c%1$s partition of c for values in (%1$s); insert into c values (%1$s)');
insert into e values (20), (21);
select what from log order by n;
drop table e, g, c, d1, d2, d3, p, log;
drop function run;

-- Changes of the constraint and of the child's rows, one that is undone, and deferred checks.
create table p (id int primary key);
create table c (id int primary key, p int references p on update cascade on delete set null);
create table d (p int references p deferrable initially deferred);
insert into p select generate_series(1, 8);
insert into c select id, id from p;
create function run() returns trigger language plpgsql as $$
begin
    execute tg_argv[0];
    assert tg_nargs = 1;
    return null;
exception when assert_failure then
    return null;
end $$;
create trigger t after update on p for each row when (old.id = 1)
    execute function run('alter table c alter id type bigint using id + 100');
update p set id = id + 10 where id < 3;
create or replace trigger t after delete on p for each row execute function run('drop table c', 'undone');
delete from p where id in (3, 4);
create or replace trigger t after delete on p for each row when (old.id = 5)
    execute function run('alter table c add n int default 7 check (n > 0)');
begin;
insert into d values (6);
delete from p where id in (5, 6);
create table later (id int primary key);
create table later_child (id int references later deferrable initially deferred);
insert into later_child values (1);
insert into later values (1);
insert into p values (6);
commit;
select * from c order by id;
create or replace trigger t after delete on p for each row when (old.id = 7)
    execute function run('truncate c');
delete from p where id in (7, 8);
select count(*) from c;
drop table later_child, later, d, c, p;
drop function run;

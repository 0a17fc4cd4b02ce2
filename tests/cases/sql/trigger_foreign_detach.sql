-- A partition that is detached before an action's turn: PostgreSQL leaves an orphan in it.
-- Here the statement fails instead.
create table p (id int primary key);
create table c (p int references p on delete cascade) partition by list (p);
create table c1 partition of c default;
create function detach() returns trigger language plpgsql as $$
begin
    alter table c detach partition c1;
    return null;
end $$;
create trigger "A" after delete on p for each row execute function detach();
insert into p values (1);
insert into c values (1);
delete from p;
drop table c1, c, p;
drop function detach;

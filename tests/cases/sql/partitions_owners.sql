-- What the owner of a partitioned table may do when another role owns a partition, two levels down.
create role po_app;
create schema po;
grant usage, create on schema po to po_app;
set search_path = po;
create function try(statement text) returns text language plpgsql as $$
begin
    execute statement;
    raise sqlstate 'U0001';
exception when sqlstate 'U0001' then return 'allowed'; when others then return sqlstate;
end $$;
create function pass() returns trigger language plpgsql as 'begin return new; end';
create function who(int) returns text language sql immutable as 'select current_user::text';
create table parent (id int primary key);
create table d (id int not null, a int default 1, b int not null, g int generated always as (id) stored, r int,
    constraint old_check check (id > 0), constraint old_key unique (id), constraint old_ref foreign key (r) references parent) partition by list (id);
create table d1 partition of d for values in (1, 2) partition by list (id);
create table d11 partition of d1 default;
alter table d add constraint unproven check (b > 0) not valid;
create index old_index on d (a);
create trigger old_trigger before update on d for each row execute function pass();
create table bare (id int) partition by list (id);
create table bare1 partition of bare default;
create index only_index on only bare (id);
create index bare1_index on bare1 (id);
create trigger old_trigger before update on bare for each row execute function pass();
create table loose (like d including constraints including generated) partition by list (id);
create table loose1 partition of loose default;
create table checked (id int check (id > 0), unique (id)) partition by list (id);
create table fitting (id int constraint checked_id_check check (id > 0)) partition by list (id);
create table fitting1 partition of fitting default;
insert into parent values (1);
insert into d (id, b) values (1, 1);
alter table parent owner to po_app;
alter table d owner to po_app;
alter table d1 owner to po_app;
alter table bare owner to po_app;
alter table loose owner to po_app;
alter table checked owner to po_app;
alter table fitting owner to po_app;
create table statements (n serial, sql text);
grant select on statements to po_app;
insert into statements (sql) values
    ('alter table d add c int'), ('alter table d add c text generated always as (who(id)) stored'),
    ('alter table d add if not exists a int'),
    ('alter table d drop a'), ('alter table d drop if exists nothing'), ('alter table d rename a to c'), ('alter table d alter a type bigint'),
    ('alter table d alter a set default 2'), ('alter table only d alter a set default 2'), ('alter table d alter a drop default'),
    ('alter table d alter a set not null'), ('alter table d alter b set not null'), ('alter table d alter b drop not null'),
    ('alter table d alter g drop expression'), ('alter table d alter b add generated always as identity'),
    ('alter table d add check (a > 0)'), ('alter table d add check (a > 0) not valid'), ('alter table d validate constraint unproven'),
    ('alter table d validate constraint old_check'),
    ('alter table d rename constraint old_check to c'), ('alter table d rename constraint old_key to c'), ('alter table d rename constraint old_ref to c'),
    ('alter table d drop constraint old_check'), ('alter table d drop constraint old_key'), ('alter table d drop constraint old_ref'),
    ('alter table d alter constraint old_ref deferrable'),
    ('alter table d add unique (id, a)'), ('alter table d add primary key (id)'), ('alter table d add primary key (id, a)'), ('alter table d add foreign key (id) references parent'),
    ('alter table parent add foreign key (id) references d (id)'),
    ('create index on d (b)'), ('create index on d (abs(a)) where b > 0'), ('create index on only d (b)'), ('drop index old_index'), ('alter index old_index rename to c'),
    ('alter index only_index attach partition bare1_index'),
    ('create trigger c before update on d for each row execute function pass()'), ('drop trigger old_trigger on d'),
    ('alter trigger old_trigger on d rename to c'), ('alter table d disable trigger old_trigger'), ('alter table d disable trigger user'),
    ('alter table bare disable trigger all'), ('alter table only d disable trigger old_trigger'),
    ('alter table d enable row level security'), ('create policy c on d using (false)'), ('alter table d rename to c'),
    ('comment on column d.a is ''c'''), ('grant select on d to public'),
    ('alter table d attach partition loose for values in (3)'), ('alter table d detach partition d1'), ('alter table d1 detach partition d11'),
    ('alter table checked attach partition fitting default'), ('create table c partition of d1 for values in (2)'),
    ('truncate d'), ('lock table d'), ('drop table d');
set role po_app;
select sql, try(sql) from statements order by n;
reset role;
alter table d11 owner to po_app;
set role po_app;
select sql from statements where try(sql) = '42501' order by n;
reset role;
drop schema po cascade;
drop role po_app;

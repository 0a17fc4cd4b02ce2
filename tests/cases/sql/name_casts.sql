-- name is a string type: every type is cast to it on assignment, and from it explicitly.
select 'pg_class'::regclass::name, 'int4'::regtype::name, 'now'::regproc::name, 'pg_catalog'::regnamespace::name, 'postgres'::regrole::name;
select 'pg_class'::name::regclass::oid, 'int4'::name::regtype, 'pg_catalog'::name::regnamespace, '{pg_class}'::regclass[]::name[];
select 12::name, '12'::name::int + 1, true::name, '10.0.0.1'::inet::name, date '2030-01-02'::name, array[1, 2]::name, '{3}'::name::int[];
select 'x'::name::int;
select length((10::numeric ^ 70)::name);
create table names (n name, i int);
insert into names (n) values ('pg_class'::regclass), (7);
insert into names (i) values ('7'::name);
select n from names order by n;
drop table names;

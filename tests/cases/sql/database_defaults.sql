-- Default privileges belong to the database in which they were set, and go with it.
create database scratch;
create role dd_reader;
\connect scratch
alter default privileges grant select on tables to dd_reader;
alter default privileges in schema public grant insert on tables to dd_reader;
create table there (a int);
select has_table_privilege('dd_reader', 'there', 'select'), has_table_privilege('dd_reader', 'there', 'insert');
select defaclnamespace::regnamespace, defaclobjtype from pg_default_acl order by 1;
drop table there;
\connect postgres
create table here (a int);
select has_table_privilege('dd_reader', 'here', 'select'), count(*) from pg_default_acl;
drop role dd_reader;
drop database scratch;
drop role dd_reader;
-- A job has no session, and still a search path that ends.
insert into here select generate_series(1, 10500);
alter table here add check (cardinality(current_schemas(true)) > a);
drop table here;

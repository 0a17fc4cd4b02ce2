-- Views that name a table as a type, a schema or a role in a constant, or have no column.
create table g (a int, b text);
create schema s;
create view field as select (jsonb_populate_record(null::g, '{"a": 1}')).a;
create view fields as select * from jsonb_populate_record(null::g, '{"b": "x"}');
create view whole as select to_json(jsonb_populate_record(null::g, '{"c": 3}'))::text as j;
create view named as select 's'::regnamespace as s, 'g'::regtype as g;
create view nothing as select from g t;
create view role as select 'postgres'::regrole;
create table role (a regrole default 'postgres');
insert into g values (1, 'x');
alter table g add c int;
alter table g rename to h;
alter schema s rename to t;
select * from field, fields, whole, named;
select count(*) from nothing;
select pg_get_viewdef('nothing');
select pg_get_viewdef('field') ~ 'NULL(::| AS )h\)?,', pg_get_viewdef('named') ~ '''t''.*''h''';
drop view nothing, named;
drop table h;
-- The type of a table's rows.
select 'h'::regtype, 'public.h[]'::regtype, to_regtype('fields'), pg_type_is_visible('h'::regtype);
select reltype::regtype, format_type(reltype, null) from pg_class where relname = 'h';
select typname, typtype, typrelid::regclass, typelem::regtype from pg_type where typname in ('h', '_h') order by typtype;
drop table h cascade;
select count(*) from pg_views where schemaname = 'public';
drop schema t;

-- A schema without a name gets that of its owner.
create role su_a superuser;
create role su_b superuser;
set session authorization su_a;
set role su_b;
create schema authorization session_user;
create schema authorization current_user;
create schema if not exists authorization current_role;
create schema "current_user" authorization current_user;
reset session authorization;
select nspname, nspowner::regrole from pg_namespace where nspowner::regrole::text like 'su\__' order by 1;
drop schema su_a, su_b, "current_user";
drop role su_a, su_b;

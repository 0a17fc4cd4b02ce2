-- In quotes, COALESCE and its like name functions.
create schema qk;
set search_path = qk;
create function "coalesce"(int) returns int language sql immutable return 5;
create function "nullif"() returns int language sql immutable return 6;
create function "greatest"(int, int) returns int language sql immutable return 7;
create function "least"(variadic int[]) returns int language sql immutable return 8;
create view v as
    select "coalesce"(1) a, "nullif"() b, "greatest"(1, 2) c, "least"(1, 2) d, coalesce(1) e, least(1, 2) f;
table v;
select pg_get_viewdef('v');
select U&"coalesce"(1), greatest(1, 2), nullif(1, 1);
reset search_path;
drop schema qk cascade;

-- Targets that the binder simplifies, and the order of a set-returning function under LIMIT.
create table fa (id int primary key, v int, c varchar(5), n numeric(4, 1));
insert into fa select i, i % 3, 'c' || i, i from generate_series(1, 12) i;
-- A strict call of NULL can be a grouping key.
select v + null::int, count(*) from fa group by 1;
select left(c, null), count(*) from fa group by left(c, null);
select v + null::int, count(*) from fa group by rollup(v + null::int);
select id + null::int, count(*) from fa group by v + null::int;
-- A cast without a modifier drops the column's.
create table fk as select c::varchar z, n::numeric m, c::varchar(5) kept from fa;
insert into fk values ('abcdefgh', 1.255, 'x') returning z, m;
insert into fk (kept) values ('abcdefgh');
select c::varchar, count(*) from fa where c::varchar = 'c3' group by c;
-- The rows of one call stay in their order.
select id, generate_series(1, 20) from fa order by -id limit 3;
select id, unnest(array['a', 'b', 'c', 'd']) from fa order by v, id limit 2 offset 2;
drop table fa, fk;

-- A column that USING merges has the collation of the side that it is taken from.
create schema mc;
set search_path = mc;
create table a (k varchar(5));
create table b (k text collate "de-x-icu");
create table c (k varchar(5) collate "de-x-icu");
create table d (k text, n name);
insert into a values ('a'), ('B');
insert into b table a;
insert into c table a;
insert into d select k, k from a;
select min(k) from a join b using (k);
select min(k) from b join a using (k);
select min(k) from d join c using (k);
select min(k) from c join d using (k);
select min(k) from d left join c using (k);
select min(k) from d right join c using (k);
select min(k) from d full join c using (k);
select min(k) from a natural join b;
-- A name keeps its collation when a set operation casts it.
select distinct collation for (k) from (select k from d intersect select n from d) q;
select distinct collation for (k) from (select k from d union select k from d union all values ('x'::name)) q;
reset search_path;
drop schema mc cascade;

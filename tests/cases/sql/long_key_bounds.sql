-- A bound or a looked-up value may be longer than any key.
create table long_key (k text primary key, v text);
create index on long_key (v desc);
insert into long_key values ('a', 'a'), ('m', 'm'), (repeat('m', 100), 'mm'), ('z', 'z');
select length(k) from long_key where k > repeat('m', 9000) order by k;
select length(k) from long_key where k <= repeat('m', 9000) order by k;
select count(*) from long_key where k between repeat('m', 9000) and repeat('m', 9001);
select count(*) from long_key where k = repeat('m', 9000);
select k from long_key where k in ('a', repeat('m', 9000));
select count(*) from long_key where k like repeat('m', 9000) || '%';
select v from long_key where v < repeat('m', 9000) order by v;
select v from long_key where v >= repeat('m', 9000) order by v;
select count(*) from long_key where v = repeat('m', 9000);
select count(*) from (values ('a'), (repeat('m', 9000))) as x (k) join long_key using (k);
update long_key set v = 'x' where k = repeat('m', 9000);
delete from long_key where k = repeat('m', 9000);
drop table long_key;

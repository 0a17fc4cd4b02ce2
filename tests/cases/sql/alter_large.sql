-- ALTER TABLE where rows are so many that a job deals with them, or only the first is asked.
create table parent (id int primary key);
create table t (id int primary key, a int not null default 7, b text, c varchar(8));
insert into t select g, g % 100, g, 'c' || g from generate_series(1, 10050) g;
create index t_a on t (a, b);
alter table t add m int not null default 3 check (m > 0), add p int references parent;
alter table t add n int not null;
alter table t add n int default 0 check (n > 0);
alter table t add n int default 10050 check (n > id);
alter table t add n int default 1 references parent;
alter table t alter c type varchar(5);
alter table t alter a type text using nullif(id, 10040);
alter table t alter a type numeric(6, 1) using a + 0.5;
insert into t (id, b) values (0, 'x') returning *;
alter table t alter b type int using b::int;
select * from t where a = 49.5 and b > '99' order by id;
select count(*), sum(a), sum(m), max(c) from t;
select column_name, data_type from information_schema.columns where table_name = 't' order by ordinal_position;
drop table t, parent;

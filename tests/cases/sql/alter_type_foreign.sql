-- A new type for a column on either side of a foreign key: the rows of both must still go together.
create table p (id serial primary key, code varchar(10) unique);
create table c (id int primary key, p int references p on delete cascade, code varchar(10) references p (code) on delete cascade);
insert into p (code) values ('a'), ('b'), ('c');
insert into c values (1, 1, 'a'), (2, 2, 'b'), (3, null, null);
alter table p alter id type bigint;
alter table c alter p type bigint;
-- As Django writes it.
alter table p alter id type int using id::int;
alter table c alter p type int using p::int;
alter table p alter id type bigint using id::bigint;
alter table c alter p type bigint using p::bigint;
alter table c alter p type smallint;
alter table p alter code type varchar(5);
alter table c alter code type varchar(5);
insert into c values (4, 9, null);
alter table c alter p type int using p + 10;
alter table c alter p type int using p + 1;
alter table p alter id type int using id + 10;
alter table p alter id type int using id + 1;
alter table p alter code type text using upper(code);
alter table c alter p type text;
alter table p alter id type numeric;
select * from p order by id;
select * from c order by id;
delete from p where id = 2;
select * from c order by id;
-- In a block, with rows of its own; and a key that was never validated.
begin;
insert into p values (7, 'g');
insert into c values (7, 7, null);
alter table p alter id type numeric using case when id = 7 then 8 else id end;
rollback;
alter table c drop constraint c_p_fkey, add foreign key (p) references p not valid;
alter table p alter id type numeric using id + 100;
drop table c, p;
-- Both sides in one table.
create table tree (id int primary key, up int references tree);
insert into tree values (1, null), (2, 1), (3, 2);
alter table tree alter id type text;
alter table tree alter id type int using id + 10;
alter table tree alter id type text using 'n' || id, alter up type text using 'n' || up;
insert into tree values ('n4', 'n9');
select * from tree order by id;
drop table tree;

-- Deferred checks follow schema changes of the table at the other end of their constraint.
create table p (x int, id int primary key, v varchar(5));
create table c (y int, id int primary key, p int constraint fk references p deferrable initially deferred);
insert into p (id) values (1), (2); insert into c values (0, 0, 2);
begin; insert into c values (0, 1, 1); alter table p drop x; alter table p alter v type varchar(9); commit;
begin; insert into c values (0, 2, 3); alter table p add s serial; insert into p values (3); commit;
begin; insert into c values (0, 3, 4); alter table p add u float default random(); commit;
begin; insert into c values (0, 3, 1); alter table p alter id type numeric; commit;
begin; insert into c values (0, 4, 4); reindex table p; insert into p values (4); commit;
begin; delete from p where id = 2; alter table c drop y, add s serial; commit;
begin; delete from p where id = 2; alter table c drop y, add s serial; delete from c where p = 2; commit;
begin; delete from p; truncate c; set constraints all immediate; rollback;
begin; delete from p; alter table c drop p; set constraints all immediate; rollback;
begin; insert into c values (9, 9); drop table p cascade; set constraints all immediate; rollback;
begin; insert into c values (9, 9); truncate p cascade; rollback;
-- ROLLBACK TO brings the old schema back, revives checks and discards later ones.
begin; insert into c values (5, 5); savepoint s; alter table p add t serial; insert into p values (5); set constraints all immediate; rollback to s; commit;
begin; insert into c values (5, 1); savepoint s; alter table p add t serial; set constraints all immediate; rollback to s; commit;
begin; insert into c values (6, 6); savepoint s; drop table p cascade; set constraints all immediate; rollback to s; commit;
begin; savepoint s; insert into c values (6, 6); rollback to s; alter table c add z int; commit;
begin; insert into c values (6, 1); savepoint s; set constraints all immediate; alter table c drop z; rollback to s; alter table c drop z; rollback;
begin; insert into c values (6, 1); savepoint s; alter table p alter id type float; insert into c values (7, 7); rollback to s; insert into c values (7, 3); commit;
begin; delete from p where id = 4; savepoint s; truncate c; set constraints fk immediate; rollback to s; commit;
select id, p from c order by id;
drop table c, p;
create table p (a int, b int, primary key (a, b));
create table c (a int, b int, foreign key (a, b) references p match full deferrable initially deferred);
insert into p values (1, 1);
begin; insert into c values (1, 1); savepoint s; insert into c values (1, null); rollback to s; commit;
drop table c, p;
-- Deferrable keys.
create table k (x int, a int constraint ka unique deferrable initially deferred, b int unique deferrable initially deferred);
begin; insert into k values (0, 1, 1); alter table k drop x; alter table k alter a type text; commit;
begin; insert into k values (2, 2); alter table k add s serial; insert into k values (2, 3); commit;
begin; insert into k values (2, 1); set constraints ka immediate; set constraints ka immediate; commit;
begin; insert into k values (2, 2); truncate k; insert into k values (2, 2); drop table k; commit;
-- Partitions.
create table p (id int primary key) partition by list (id);
create table p1 partition of p for values in (1);
create table c (p int references p deferrable initially deferred);
begin; insert into c values (1), (2); create table p2 partition of p for values in (2); alter table p add s float default random(); insert into p values (1), (2); commit;
begin; insert into c values (3); savepoint s; create table p3 partition of p for values in (3); insert into p values (3); set constraints all immediate; rollback to s; commit;
begin; delete from p where id = 2; alter table c add s serial; commit;
drop table c, p;

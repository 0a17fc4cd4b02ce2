-- WHERE CURRENT OF in a table without a primary key, whose rows may be all alike.
create table t (a int, b text);
insert into t values (1, 'x'), (1, 'x'), (2, 'y');
begin;
declare c cursor for select * from t for update;
fetch c;
update t set a = a + 10 where current of c returning *;
update t set a = a + 10 where current of c returning *;
fetch c;
delete from t u where current of c returning *;
delete from t where current of c;
commit;
select * from t order by a;
select "" from t;
select rowid from t;
drop table t;

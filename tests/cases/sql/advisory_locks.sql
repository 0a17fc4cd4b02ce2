-- advisory locks of one session
select pg_try_advisory_lock(1), pg_try_advisory_lock(1), pg_advisory_unlock(1), pg_advisory_unlock(1), pg_advisory_unlock(1);
select pg_try_advisory_lock(1,2), pg_advisory_unlock((1::bigint<<32)+2), pg_advisory_unlock(1,2);
select pg_advisory_lock(5);
select pg_advisory_lock_shared(6);
select pg_advisory_xact_lock(5);
begin; select pg_advisory_xact_lock(7), pg_advisory_lock(7), pg_try_advisory_xact_lock_shared(8), pg_advisory_lock(8); select pg_advisory_unlock(8), pg_advisory_unlock_shared(8); rollback;
select pg_advisory_unlock(7);
begin read only; select pg_advisory_xact_lock(7); select pg_advisory_lock(9); commit;
select pg_advisory_unlock_all();
select pg_advisory_unlock(9);
select pg_advisory_xact_lock(7); select 1;
create table q(id int primary key); insert into q values (1),(2),(3);
select id from q where pg_try_advisory_xact_lock(id) order by id limit 1;
select id from q where pg_try_advisory_lock(id) order by id limit 1;
discard all;
drop table q;
-- A transaction is not in its own way.
begin; select pg_advisory_xact_lock(3), pg_advisory_xact_lock_shared(4);
select pg_try_advisory_xact_lock(3), pg_try_advisory_xact_lock_shared(3), pg_try_advisory_xact_lock(4);
commit;

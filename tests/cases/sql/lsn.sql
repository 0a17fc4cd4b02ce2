-- The type pg_lsn.
select '16/B374D848'::pg_lsn, '0/0'::pg_lsn, 'ffffffff/ffffffff'::pg_lsn, pg_lsn('1/a');
select '16B374D848'::pg_lsn;
select '1/123456789'::pg_lsn;
select ' 1/1'::pg_lsn;
select '1/0'::pg_lsn - '0/1', '0/1'::pg_lsn - 'FFFFFFFF/FFFFFFFF', pg_wal_lsn_diff('1/A', '0/B');
select '0/FFFFFFFF'::pg_lsn + 1, 16 + '0/1'::pg_lsn, '1/0'::pg_lsn - 1.4, pg_lsn(4294967297);
select '0/1'::pg_lsn - 2;
select 'FFFFFFFF/FFFFFFFF'::pg_lsn + 1;
select pg_typeof(pg_current_wal_lsn()), pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn();
select '7'::xid8, pg_typeof('{1/2}'::pg_lsn[]), '{1/2,NULL}'::pg_lsn[], '1/2'::pg_lsn::text;
select oid, typname, typlen, typarray, typinput from pg_type where typname = 'pg_lsn';
create table positions (at pg_lsn primary key, other pg_lsn);
insert into positions values ('FFFFFFFF/0', '1/1'), ('0/1', '80000000/0'), ('7FFFFFFF/0', null);
select * from positions order by at;
select * from positions order by other desc;
select at from positions where at > '1/0' order by at desc;
select min(at), max(at), min(other), max(other) from positions;
drop table positions;

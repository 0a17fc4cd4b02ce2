-- ctid identifies a row within a transaction, whatever the primary key is.
create table ci_a (id int primary key, v int);
create table ci_b (s text, n int, v int, primary key (s, n));
create table ci_c (v int);
insert into ci_a values (-1, 0), (1, 0), (2, 0);
insert into ci_b values ('a', 1, 0), ('a', 2, 0), ('b', 1, 0);
insert into ci_c values (1), (1), (1), (2);
begin;
select ctid as a from ci_a where id = -1 for update \gset
select ctid as a2 from ci_a where id = 2 for update \gset
select ctid as b from ci_b where s = 'a' and n = 2 for update \gset
select id from ci_a where not (ctid = :'a') order by 1;
prepare ci_p(tid, int) as update ci_b set v = $2 where ctid = $1 returning s, n, v;
execute ci_p(:'b', 7);
execute ci_p('(0,999)', 7);
execute ci_p(null, 7);
update ci_a set v = 1 where ctid = :'a' returning id;
delete from ci_a where :'a2' = ci_a.ctid returning id;
commit;
deallocate ci_p;
delete from ci_c a using ci_c b where a.v = b.v and a.ctid < b.ctid;
insert into ci_c values (2);
delete from ci_c where ctid not in (select min(ctid) from ci_c group by v);
select v from ci_c order by 1;
delete from ci_b where ctid in (select ctid from ci_b order by s, n limit 2);
select s, n from ci_b;
select count(b.ctid) from ci_a a left join ci_b b on false;
select ctid from ci_a, ci_b;
select '(4294967295,65535)'::tid, '(1,2)'::tid < '(2,1)', pg_typeof(ctid) from ci_b;
select '(1,65536)'::tid;
select '(1,2'::tid;
-- It is a row version: an update by an outdated one changes nothing.
select ctid as old from ci_a where id = 1 \gset
update ci_a set v = 5 where ctid = :'old' returning ctid as new \gset
update ci_a set v = 6 where ctid = :'old' returning v;
update ci_a set v = 6 where id = 1 and ctid in (:'old') returning v;
update ci_a set v = 7 where ctid = :'new' returning v;
begin;
select ctid as old from ci_b \gset
update ci_b set v = null;
delete from ci_b where ctid = :'old' returning s;
rollback;
-- A procedure can use it after a COMMIT.
insert into ci_b select 'c', i, 0 from generate_series(1, 4) i;
do $$
declare r record;
begin
    for r in select ctid as c from ci_b loop
        update ci_b set v = 9 where ctid = r.c;
        commit;
    end loop;
end $$;
select v, count(*) from ci_b group by v;
drop table ci_a, ci_b, ci_c;

-- A new column leaves it alone, until a row gets a value of its own there.
create table ci_d (k int primary key, v int);
insert into ci_d values (1, 1), (2, 2), (3, 3);
create table ci_e as select ctid::text as c from ci_d;
alter table ci_d add w text default 'new';
update ci_d set w = null where k = 3;
delete from ci_d where ctid = any (array(select c::tid from ci_e)) returning k;
drop table ci_d, ci_e;

-- So do a dropped column and a type that needs no rewrite, also for a key that is no integer.
create table ci_f (k varchar(5) primary key, v int, w text);
insert into ci_f values ('a', 1, 'x'), ('b', 2, 'y'), ('c', 3, 'z');
begin;
create table ci_g as select ctid::text as c from ci_f;
alter table ci_f drop v, alter k type text, alter w type varchar;
with gone as (delete from ci_f where k < 'c' returning ctid as t)
select count(*) from gone join ci_g on c = t::text;
select k from ci_f, ci_g where ci_f.ctid = c::tid;
insert into ci_f values ('c') on conflict (k) do update set w = 'new'
where ci_f.ctid::text in (select c from ci_g) returning w;
select k, ctid is null from ci_f group by k;
commit;
drop table ci_f, ci_g;

-- No two versions of a row share one, although some of so many share 16 bits of their checksums.
create table ci_h (k int primary key, v text);
insert into ci_h values (1, '');
create function ci_versions() returns bigint language plpgsql as $$
declare
    seen text[];
    c tid;
begin
    select ctid into c from ci_h;
    for i in 1..1000 loop
        update ci_h set v = md5(i::text) where ctid = c returning ctid into strict c;
        seen[i] := c;
    end loop;
    return (select count(distinct s) from unnest(seen) s);
end $$;
select ci_versions();
drop function ci_versions;
drop table ci_h;

-- Each way of deleting duplicates keeps exactly one row of a group, whatever the keys are.
create table ci_dup (k bigint primary key, s text unique, v int);
create procedure ci_fill() language sql as $$
    delete from ci_dup;
    insert into ci_dup select i * (1 + i % 2 * 5000000000), md5(i::text), abs(i) % 7
    from generate_series(-60, 60) i
$$;
call ci_fill();
delete from ci_dup where ctid not in (select max(ctid) from ci_dup group by v);
select count(*), count(distinct v) from ci_dup;
call ci_fill();
delete from ci_dup a where exists (select from ci_dup b where b.v = a.v and b.ctid < a.ctid);
select count(*), count(distinct v) from ci_dup;
call ci_fill();
alter table ci_dup drop constraint ci_dup_pkey;
delete from ci_dup a using ci_dup b where a.v = b.v and a.ctid < b.ctid;
select count(*), count(distinct v) from ci_dup;
call ci_fill();
delete from ci_dup where ctid in (
    select c from (select ctid as c, row_number() over (partition by v order by ctid) as n
        from ci_dup) x where n > 1);
select count(*), count(distinct v) from ci_dup;
drop procedure ci_fill;
drop table ci_dup;

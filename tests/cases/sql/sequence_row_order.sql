-- nextval() and set_config() run for one row after the other, as far as other calls can tell.
CREATE TABLE so (id serial PRIMARY KEY, v bigint);
INSERT INTO so (v) VALUES (0), (0), (0) RETURNING lastval();
INSERT INTO so (v) SELECT currval('so_id_seq') FROM generate_series(1, 3) RETURNING id, v;
UPDATE so SET v = current_setting('a.b')::int WHERE set_config('a.b', id::text, true) <> '';
CREATE FUNCTION so_stamp() RETURNS trigger LANGUAGE plpgsql
    AS $$ BEGIN NEW.v := currval('so_id_seq'); RETURN NEW; END $$;
CREATE TRIGGER stamp BEFORE INSERT ON so FOR EACH ROW EXECUTE FUNCTION so_stamp();
INSERT INTO so SELECT nextval('so_id_seq'), 0 FROM generate_series(1, 3);
MERGE INTO so USING generate_series(1, 3) g ON false WHEN NOT MATCHED THEN INSERT (v) VALUES (0);
SELECT count(*), count(*) FILTER (WHERE id = v) FROM so;
DROP TABLE so;
DROP FUNCTION so_stamp;

-- A writing WITH query takes turns with its reader, and so do two users of one sequence.
create table ro_first (id serial primary key, v int);
create table ro_second (id int, n int);
with a as (insert into ro_first values (default), (default), (default) returning id)
insert into ro_second select id, nextval('ro_first_id_seq') from a returning *;
with a as (insert into ro_first values (default), (default) returning id)
merge into ro_second using a on false
when not matched then insert values (a.id, currval('ro_first_id_seq'));
select * from ro_second order by 1;
insert into ro_first (v) select nextval('ro_first_id_seq') from generate_series(1, 2) returning *;
update ro_first set v = nextval('ro_first_id_seq') where id < 4
returning v, nextval('ro_first_id_seq');
create function ro_count() returns int language sql as 'select count(*)::int from ro_second';
create function ro_set() returns trigger language plpgsql as
    'begin new.v := (select count(*) from ro_second); return new; end';
create trigger ro_set before insert on ro_first for each row execute function ro_set();
with a as (insert into ro_first values (21), (22), (23) returning *)
insert into ro_second select * from a returning *;
-- A volatile function sees the statement's rows also through a stable one in PL/pgSQL.
create function ro_stable() returns int stable language plpgsql as 'begin return ro_count(); end';
insert into ro_second values (31, ro_stable()), (32, ro_stable()) returning *;
drop table ro_first, ro_second;
drop function ro_count, ro_set, ro_stable;

CREATE TABLE item (id int PRIMARY KEY, kind int, name text);
INSERT INTO item SELECT i, i % 3, 'r' || i FROM generate_series(1, 8) i;
DECLARE c CURSOR FOR SELECT 1;
FETCH c;
MOVE c;
CLOSE c;

-- all directions
BEGIN;
DECLARE c CURSOR FOR SELECT id, name FROM item ORDER BY id;
FETCH c;
FETCH 2 FROM c;
FETCH BACKWARD 1 FROM c;
FETCH PRIOR FROM c;
FETCH ABSOLUTE 5 IN c;
FETCH RELATIVE -2 FROM c;
FETCH RELATIVE 0 c;
FETCH 0 FROM c;
MOVE 2 IN c;
FETCH ALL c;
FETCH c;
FETCH PRIOR c;
FETCH LAST c;
FETCH FIRST c;
FETCH ABSOLUTE -2 c;
FETCH ABSOLUTE 0 c;
FETCH NEXT c;
FETCH ABSOLUTE 100 c;
FETCH PRIOR c;
FETCH ABSOLUTE -100 c;
FETCH NEXT c;
MOVE ALL c;
MOVE BACKWARD ALL c;
MOVE FORWARD 3 c;
MOVE BACKWARD 2 c;
MOVE LAST c;
MOVE ABSOLUTE 2 c;
MOVE RELATIVE 3 c;
MOVE 0 c;
FETCH BACKWARD ALL FROM c;
FETCH FORWARD ALL FROM c;
FETCH BACKWARD 3 c;
FETCH -2 c;
FETCH FORWARD -1 c;
FETCH BACKWARD -2 c;
MOVE ABSOLUTE 0 c;
MOVE FIRST c;
MOVE PRIOR c;
MOVE RELATIVE 0 c;
MOVE RELATIVE -3 c;
MOVE RELATIVE 100 c;
MOVE ABSOLUTE -1 c;
MOVE ABSOLUTE -100 c;
CLOSE c;
FETCH c;
ROLLBACK;

-- forwards only; a failed cursor stays failed
BEGIN;
DECLARE c NO SCROLL CURSOR FOR SELECT id FROM item ORDER BY id;
SAVEPOINT s;
MOVE 0 c;
FETCH ABSOLUTE 0 c;
FETCH ABSOLUTE 1 c;
MOVE 0 c;
FETCH RELATIVE 1 c;
FETCH ABSOLUTE 4 c;
FETCH 0 c;
ROLLBACK TO s;
FETCH c;
ROLLBACK;
BEGIN;
DECLARE c CURSOR FOR SELECT count(*) FROM item;
FETCH c;
FETCH PRIOR c;
ROLLBACK;
BEGIN;
DECLARE c SCROLL CURSOR FOR SELECT kind, count(*) FROM item GROUP BY kind ORDER BY kind;
FETCH ALL c;
FETCH BACKWARD ALL c;
ROLLBACK;

-- what cannot be declared
BEGIN;
DECLARE c CURSOR FOR SELECT 1;
DECLARE c CURSOR FOR SELECT 1;
ROLLBACK;
BEGIN;
DECLARE c SCROLL CURSOR FOR SELECT id FROM item FOR UPDATE;
ROLLBACK;
BEGIN;
DECLARE c INSENSITIVE CURSOR FOR SELECT id FROM item FOR UPDATE;
ROLLBACK;
DECLARE c CURSOR WITH HOLD FOR SELECT id FROM item FOR UPDATE;
DECLARE c SCROLL NO SCROLL CURSOR WITH HOLD FOR SELECT id FROM item;
DECLARE c CURSOR WITH HOLD FOR WITH x AS (DELETE FROM item RETURNING *) SELECT * FROM x;
DECLARE c CURSOR WITH HOLD FOR SELECT 1 INTO other;
DECLARE c CURSOR WITH HOLD FOR SELECT nosuch FROM item;
DECLARE c CURSOR WITH HOLD FOR SELECT $1;
DECLARE c CURSOR HOLD FOR SELECT 1;
DECLARE select CURSOR WITH HOLD FOR SELECT 1;
FETCH select;
FETCH PRIOR 2 c;

-- savepoints: a cursor stays where it is, but for one that is younger; CLOSE stays done
BEGIN;
DECLARE c CURSOR FOR SELECT id FROM item ORDER BY id;
DECLARE e CURSOR FOR SELECT id FROM item ORDER BY id;
FETCH 2 c;
SAVEPOINT s;
FETCH 2 c;
DECLARE d CURSOR FOR SELECT 1;
CLOSE e;
ROLLBACK TO s;
FETCH c;
SELECT name FROM pg_cursors;
FETCH d;
ROLLBACK;

-- the block's own writes, before and after DECLARE
BEGIN;
UPDATE item SET name = 'before' WHERE id = 2;
DECLARE c CURSOR FOR SELECT id, name FROM item ORDER BY id;
UPDATE item SET name = 'after' WHERE id < 4;
INSERT INTO item VALUES (0, 0, 'new');
DELETE FROM item WHERE id = 4;
FETCH 5 c;
FETCH BACKWARD 5 c;
ROLLBACK;

-- a table that is being read stays as it is
BEGIN;
DECLARE c CURSOR FOR SELECT id FROM item WHERE id IN (SELECT kind FROM item);
DROP TABLE item;
ROLLBACK;
BEGIN;
DECLARE c CURSOR FOR SELECT id FROM item;
ALTER TABLE item ADD x int;
ROLLBACK;
BEGIN;
DECLARE c CURSOR FOR SELECT id FROM item;
TRUNCATE item;
ROLLBACK;
BEGIN;
DECLARE c CURSOR FOR SELECT id FROM item;
CLOSE c;
TRUNCATE item;
ROLLBACK;

-- an error ends the cursor
BEGIN;
DECLARE c CURSOR FOR SELECT 1 / (id - 3) FROM item ORDER BY id;
SAVEPOINT s;
FETCH 2 c;
FETCH c;
ROLLBACK TO s;
FETCH c;
ROLLBACK;

-- WITH HOLD
DECLARE h CURSOR WITH HOLD FOR SELECT id, name FROM item ORDER BY id;
FETCH 3 h;
DELETE FROM item WHERE id > 6;
FETCH ALL h;
FETCH PRIOR h;
BEGIN;
FETCH FIRST h;
ROLLBACK;
FETCH NEXT h;
DECLARE h CURSOR WITH HOLD FOR SELECT 1;
BEGIN;
DECLARE h2 CURSOR WITH HOLD FOR SELECT id FROM item ORDER BY id;
DECLARE h3 NO SCROLL CURSOR WITH HOLD FOR SELECT id FROM item ORDER BY id;
FETCH 2 h2;
FETCH 2 h3;
INSERT INTO item VALUES (100, 100, 'late');
COMMIT;
FETCH h2;
FETCH FIRST h2;
FETCH h3;
FETCH PRIOR h3;
FETCH h3;
FETCH ALL h2;
BEGIN;
DECLARE h4 CURSOR WITH HOLD FOR SELECT id FROM item ORDER BY id;
ROLLBACK;
FETCH h4;
BEGIN;
INSERT INTO item VALUES (101, 101, 'lost');
DECLARE h5 CURSOR WITH HOLD FOR SELECT 1 / (id - 3) FROM item ORDER BY id;
COMMIT;
FETCH h5;
SELECT id FROM item WHERE id > 100;
SELECT name, statement, is_holdable, is_scrollable, creation_time < now() FROM pg_cursors ORDER BY name;
CLOSE h;
CLOSE h;
CLOSE ALL;
SELECT count(*) FROM pg_cursors;

-- which can go back
BEGIN;
DECLARE a BINARY INSENSITIVE NO SCROLL CURSOR WITHOUT HOLD FOR SELECT id FROM item;
DECLARE b CURSOR FOR VALUES (1), (2);
DECLARE c CURSOR FOR SELECT * FROM item t1 JOIN item t2 ON t1.id = t2.kind;
DECLARE d CURSOR FOR SELECT id FROM item FOR UPDATE;
DECLARE e CURSOR FOR SELECT id FROM item LIMIT 3;
DECLARE f CURSOR FOR SELECT DISTINCT kind FROM item;
DECLARE g CURSOR FOR SELECT kind FROM item UNION ALL SELECT id FROM item;
DECLARE i CURSOR FOR SELECT kind FROM item UNION SELECT id FROM item;
DECLARE j CURSOR FOR SELECT * FROM (SELECT id FROM item ORDER BY kind LIMIT 2) x;
SELECT name, is_binary, is_scrollable FROM pg_cursors ORDER BY name;
COMMIT;

-- names like words of the grammar
BEGIN;
DECLARE next CURSOR FOR SELECT id FROM item ORDER BY id;
FETCH next;
FETCH NEXT next;
FETCH 1 IN next;
DECLARE "From c" CURSOR FOR SELECT id FROM item ORDER BY id;
FETCH FROM "From c";
DECLARE forward CURSOR FOR SELECT id FROM item ORDER BY id;
FETCH forward;
FETCH FORWARD forward;
MOVE FORWARD 1 FROM forward;
FETCH FORWARD ALL FROM forward;
COMMIT;
DROP TABLE item;

-- FOR UPDATE skips the rows that the transaction has changed since the cursor was opened. FOR over
-- a query fetches ten rows ahead.
create table cu_own (k int primary key, v int);
insert into cu_own select g, -g from generate_series(1, 12) g;
begin;
declare by_key cursor for select k from cu_own order by k for update;
declare sorted cursor for select k from cu_own order by v for update;
fetch by_key;
fetch sorted;
update cu_own set v = v where k in (2, 11);
fetch by_key;
fetch sorted;
commit;
create function cu_loop() returns int[] language plpgsql as $$
declare
    r record;
    seen int[];
begin
    for r in select k from cu_own order by k for update loop
        seen := seen || r.k;
        update cu_own set v = 0 where k = r.k + 1;
    end loop;
    return seen;
end $$;
select cu_loop();
drop function cu_loop;
drop table cu_own;

-- A record that only looks like a partition's row is not cast by name. The row itself always is.
CREATE TABLE ledger (id int, balance int, fee int) PARTITION BY LIST (id);
CREATE TABLE ledger_one PARTITION OF ledger FOR VALUES IN (1);
CREATE TABLE ledger_rest (id int, fee int, balance int) PARTITION BY LIST (id);
ALTER TABLE ledger ATTACH PARTITION ledger_rest DEFAULT;
CREATE TABLE ledger_leaf PARTITION OF ledger_rest DEFAULT;
CREATE TABLE ledger_seen (how text, l ledger);
CREATE FUNCTION balance_of(l ledger) RETURNS int LANGUAGE sql AS 'SELECT l.balance';
CREATE FUNCTION as_ledger(r record) RETURNS ledger LANGUAGE plpgsql AS 'BEGIN RETURN r::ledger; END';
INSERT INTO ledger VALUES (1, -1, 10), (2, -2, 20);
SELECT p::ledger, balance_of(p), as_ledger(p) FROM ledger_one p;
SELECT p::ledger, balance_of(p), as_ledger(p) FROM ledger_rest p;
SELECT p::ledger, p::ledger_rest, balance_of(p), (p::ledger).fee FROM ledger_leaf p;
SELECT p::ledger IS NULL, p::ledger::text FROM (VALUES (2), (3)) v(id)
    LEFT JOIN ledger_rest p USING (id) ORDER BY v.id;
SELECT NULL::ledger_rest::ledger, ROW(NULL, NULL, NULL)::ledger_rest::ledger;
SELECT l::ledger_rest FROM ledger l;
SELECT p::ledger_one FROM ledger_rest p;
INSERT INTO ledger_seen SELECT 'inserted', p FROM ledger_rest p;
DO $$DECLARE r record; BEGIN SELECT 1 AS id, 2 AS fee, 3 AS balance INTO r; PERFORM r::ledger; END$$;
DO $$DECLARE r record; BEGIN SELECT * INTO r FROM ledger_rest; PERFORM balance_of(r); END$$;
SELECT (ARRAY[q])[1]::ledger FROM (SELECT 1 AS id, 2 AS fee, 3 AS balance) q;
CREATE FUNCTION note_ledger() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    r record;
    l ledger;
    own ledger_leaf%ROWTYPE := new;
BEGIN
    SELECT 1 AS id, 2 AS fee, 3 AS balance INTO r;
    l := r;
    INSERT INTO ledger_seen VALUES ('assigned', l);
    r := own;
    INSERT INTO ledger_seen VALUES ('typed', own), ('typed copy', r::ledger);
    new := ROW(4, 40, -4)::ledger_leaf;
    r := new;
    r.fee := 41;
    INSERT INTO ledger_seen VALUES ('changed', r::ledger), ('passed', as_ledger(new)),
        ('column', (SELECT c::ledger FROM (SELECT r AS c) q));
    RETURN new;
END $$;
CREATE TRIGGER note BEFORE INSERT ON ledger_leaf FOR EACH ROW
    WHEN (balance_of((ARRAY[new])[1]) < 0) EXECUTE FUNCTION note_ledger();
INSERT INTO ledger VALUES (3, -3, 30);
SELECT * FROM ledger_seen ORDER BY how;
SELECT * FROM ledger ORDER BY id;
DROP TRIGGER note ON ledger_leaf;
DROP FUNCTION balance_of, as_ledger, note_ledger;
DROP TABLE ledger_seen, ledger;

-- Only a partition's own rows become its table's row type by name. Other records go by position.
CREATE TABLE ledger (id int, balance int, fee int) PARTITION BY LIST (id);
CREATE TABLE ledger_rest (id int, fee int, balance int);
ALTER TABLE ledger ATTACH PARTITION ledger_rest DEFAULT;
CREATE TABLE ledger_seen (how text, l ledger);
CREATE FUNCTION balance_of(l ledger) RETURNS int LANGUAGE sql AS 'SELECT l.balance';
CREATE FUNCTION note_ledger() RETURNS trigger LANGUAGE plpgsql AS $$
DECLARE
    copy record := new;
    outside record;
BEGIN
    SELECT new AS n INTO outside;
    INSERT INTO ledger_seen
    VALUES ('field', outside.n::ledger), ('element', (ARRAY[new])[1]::ledger),
        ('greatest', greatest(new)::ledger), ('nullif', nullif(new, NULL)::ledger),
        ('unnest', (SELECT n::ledger FROM (SELECT unnest(ARRAY[new]) AS n) q));
    INSERT INTO ledger_seen VALUES ('coalesce', coalesce(new, old)::ledger),
        ('column', (SELECT n::ledger FROM (SELECT new AS n) q)), ('copy', copy::ledger),
        ('case', (CASE WHEN tg_op = 'DELETE' THEN old WHEN true THEN new END)::ledger),
        ('fields', (SELECT q::ledger FROM (SELECT new.*) q));
    RETURN NULL;
END $$;
CREATE TRIGGER note AFTER INSERT ON ledger FOR EACH ROW WHEN (balance_of(coalesce(new)) < 0)
    EXECUTE FUNCTION note_ledger();
INSERT INTO ledger VALUES (1, -5, 3);
SELECT * FROM ledger_seen ORDER BY how;
SELECT q::ledger, balance_of(q) FROM (SELECT 1 AS id, 2 AS fee, 3 AS balance) q;
SELECT q::ledger FROM (SELECT * FROM ledger_rest) q;
SELECT q::ledger FROM (VALUES (1, 2, 3)) q(id, fee, balance);
DROP TRIGGER note ON ledger;
DROP FUNCTION balance_of;
DROP TABLE ledger_seen, ledger;
DROP FUNCTION note_ledger;

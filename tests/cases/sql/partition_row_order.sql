-- A partition's OLD and NEW become its table's row type by the names of their columns.
CREATE TABLE ledger (id int, balance int, fee int) PARTITION BY LIST (id);
CREATE TABLE ledger_rest (id int, fee int, balance int);
ALTER TABLE ledger ATTACH PARTITION ledger_rest DEFAULT;
CREATE TABLE ledger_seen (id int, balance int);
CREATE FUNCTION overdrawn(l ledger) RETURNS bool LANGUAGE sql AS 'SELECT l.balance < 0';
CREATE FUNCTION note_ledger() RETURNS trigger LANGUAGE plpgsql
    AS 'BEGIN INSERT INTO ledger_seen VALUES (new.id, (new::ledger).balance); RETURN NULL; END';
CREATE TRIGGER note AFTER INSERT ON ledger FOR EACH ROW WHEN (overdrawn(new))
    EXECUTE FUNCTION note_ledger();
INSERT INTO ledger VALUES (1, -5, 3), (2, 5, -3);
TABLE ledger_seen;
DROP TRIGGER note ON ledger;
DROP FUNCTION overdrawn, note_ledger;
DROP TABLE ledger, ledger_seen;

-- The types and objects that this release added. The stored backup has them too.
CREATE EXTENSION citext;
CREATE EXTENSION pg_trgm;
CREATE EXTENSION btree_gin;
CREATE EXTENSION pgcrypto;
CREATE TYPE pair AS (n int, label text, tags text[]);
CREATE TYPE nested AS (p pair, at date);

CREATE TABLE new_types (
    k int PRIMARY KEY, lsn pg_lsn, net cidr, ip inet, mac macaddr, mac8 macaddr8,
    i4 int4range, i8 int8range, num numrange, ts tsrange, tstz tstzrange, days daterange,
    ci citext, words tsvector, query tsquery, config regconfig, p pair, deep nested, ps pair[],
    ips inet[], spans int4range[]);
INSERT INTO new_types VALUES
    (1, '16/B374D848', '10.1.0.0/16', '10.1.2.3/24', '08:00:2b:01:02:03',
     '08:00:2b:01:02:03:04:05', '[1,10)', '(,9223372036854775807)', '(1.50,2.5]',
     '[2024-02-29 01:02:03.456,infinity]', '[2024-01-01 00:00+05:30,)', '[2024-02-28,2024-02-29]',
     'Ada@Example.org', 'fat:2A,4 cat:3 é', '(fat:*AB | !rat) & cat <2> dog', 'english',
     '(1,"a b","{x,NULL}")', ROW(ROW(2, NULL, '{}'), '2024-02-29'), ARRAY['(3,c,)'::pair, NULL],
     '{::1,10.0.0.1}', '{empty,"[1,2)"}'),
    (2, 'FFFFFFFF/FFFFFFFF', '2001:db8::/32', '::ffff:1.2.3.4', 'ff:ff:ff:ff:ff:ff',
     '00:00:00:00:00:00:00:00', 'empty', '(,)', '[0,0]', 'empty', '(,)', '[-infinity,2000-01-01)',
     '', '', 'a', 'simple', '(,,)', NULL, '{}', '{}', NULL);
INSERT INTO new_types (k) VALUES (3);
CREATE INDEX ON new_types (lsn);
CREATE INDEX ON new_types (ip, net DESC, mac, mac8 DESC);
CREATE INDEX ON new_types (i4, i8 DESC, num, ts, tstz DESC, days);
CREATE UNIQUE INDEX ON new_types (ci);

-- An inverted index of each class.
CREATE TABLE documents (
    id int PRIMARY KEY, owner int, name text, tags text[], doc jsonb, body text, words tsvector,
    config regconfig DEFAULT 'simple', plain_words tsvector);
CREATE INDEX ON documents USING gin (tags);
CREATE INDEX ON documents USING gin (doc);
CREATE INDEX ON documents USING gin (doc jsonb_path_ops);
CREATE INDEX ON documents USING gin (words);
CREATE INDEX ON documents USING gin (owner, name gin_trgm_ops);
CREATE INDEX ON documents USING hash (body);
CREATE TRIGGER words BEFORE INSERT OR UPDATE ON documents
    FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger(words, 'pg_catalog.english', body);
CREATE TRIGGER plain_words BEFORE INSERT OR UPDATE ON documents
    FOR EACH ROW EXECUTE FUNCTION tsvector_update_trigger_column(plain_words, config, body);
INSERT INTO documents (id, owner, name, tags, doc, body) VALUES
    (1, 7, 'Annual Report.pdf', '{work,2024}', '{"a": {"b": [1, "é"]}}', 'The cats are running'),
    (2, 8, 'report.txt', '{}', '{"c": null}', 'A rat runs'),
    (3, NULL, NULL, NULL, NULL, NULL);

-- Routines, an aggregate and triggers.
CREATE TABLE ledger (k int PRIMARY KEY, amount int);
CREATE TABLE audit (entry text PRIMARY KEY);
CREATE FUNCTION note_row() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = public AS $$
BEGIN
    INSERT INTO audit VALUES (format('%s %s %s', TG_ARGV[0], TG_OP, NEW.k));
    RETURN NEW;
END $$;
CREATE FUNCTION note_rows() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO audit SELECT 'sum ' || sum(amount) FROM added;
    RETURN NULL;
END $$;
CREATE TRIGGER large BEFORE INSERT OR UPDATE OF amount ON ledger
    FOR EACH ROW WHEN (NEW.amount > 10) EXECUTE FUNCTION note_row('large');
CREATE TRIGGER total AFTER INSERT ON ledger REFERENCING NEW TABLE AS added
    FOR EACH STATEMENT EXECUTE FUNCTION note_rows();
CREATE CONSTRAINT TRIGGER late AFTER INSERT ON ledger DEFERRABLE INITIALLY DEFERRED
    FOR EACH ROW EXECUTE FUNCTION note_row('late');
CREATE TRIGGER disabled AFTER INSERT ON ledger FOR EACH ROW EXECUTE FUNCTION note_row('disabled');
ALTER TABLE ledger DISABLE TRIGGER disabled;
CREATE PROCEDURE book(key int, amount int DEFAULT 5) LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO ledger VALUES (key, amount);
END $$;
CALL book(1);
CALL book(2, 20);
CREATE FUNCTION open_ledger(c refcursor) RETURNS refcursor LANGUAGE plpgsql AS $$
BEGIN
    OPEN c FOR SELECT k FROM ledger ORDER BY k;
    RETURN c;
END $$;
CREATE FUNCTION same_row(t tid) RETURNS tid LANGUAGE sql AS 'SELECT t';
CREATE FUNCTION multiply(a bigint, b int) RETURNS bigint LANGUAGE sql STRICT AS 'SELECT a * b';
CREATE AGGREGATE product(int) (SFUNC = multiply, STYPE = bigint, INITCOND = '1');
CREATE MATERIALIZED VIEW totals AS SELECT count(*) AS n, product(amount) FROM ledger;
CREATE UNIQUE INDEX ON totals (n);
CREATE MATERIALIZED VIEW unfilled AS SELECT k FROM ledger WITH NO DATA;
CREATE TABLE unchecked (k int PRIMARY KEY, entry int REFERENCES ledger);
ALTER TABLE unchecked DISABLE TRIGGER ALL;

-- This function is younger than the built-in one of its name, which therefore comes first.
CREATE FUNCTION hashtext(t text) RETURNS int LANGUAGE sql AS 'SELECT 7';

-- Each kind of partitioning, with an index and a foreign key that the partitions inherit.
CREATE TABLE events (day date, kind text, id int, entry int REFERENCES ledger,
    PRIMARY KEY (day, kind, id)) PARTITION BY RANGE (day);
CREATE TABLE events_old PARTITION OF events FOR VALUES FROM (MINVALUE) TO ('2024-01-01');
CREATE TABLE events_new PARTITION OF events DEFAULT PARTITION BY LIST (kind);
CREATE TABLE events_a PARTITION OF events_new FOR VALUES IN ('a', 'A');
CREATE TABLE events_b PARTITION OF events_new FOR VALUES IN ('b') PARTITION BY HASH (id);
CREATE TABLE events_b0 PARTITION OF events_b FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE events_b1 PARTITION OF events_b FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE INDEX ON events (entry);
INSERT INTO events VALUES ('2023-05-01', 'z', 1, 1), ('2024-05-01', 'a', 2, 2);
INSERT INTO events SELECT '2024-05-01', 'b', g FROM generate_series(1, 4) g;

-- Row-level security, quotas and the new privileges.
CREATE ROLE tenant;
CREATE ROLE auditor BYPASSRLS REPLICATION IN ROLE pg_read_all_data;
ALTER ROLE tenant SET quota.connections = 50;
CREATE TABLE notes (k int PRIMARY KEY, owner name, hidden bool);
INSERT INTO notes VALUES (1, 'tenant', false), (2, 'tenant', true), (3, 'other', false);
GRANT SELECT, INSERT ON notes TO tenant;
ALTER TABLE notes ENABLE ROW LEVEL SECURITY;
ALTER TABLE notes FORCE ROW LEVEL SECURITY;
CREATE POLICY own ON notes TO tenant USING (owner = current_user) WITH CHECK (k < 100);
CREATE POLICY visible ON notes AS RESTRICTIVE FOR SELECT USING (NOT hidden);
REVOKE USAGE ON TYPE nested FROM PUBLIC;
ALTER DEFAULT PRIVILEGES FOR ROLE auditor REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC;

-- A converted column, a cache lease, tracked changes and a publication.
CREATE TABLE converted (k int PRIMARY KEY, v text);
INSERT INTO converted VALUES (1, '41');
ALTER TABLE converted ALTER COLUMN v TYPE int USING v::int + 1;
ALTER TABLE converted SET (cache_lease = '100ms');
CREATE TABLE tracked (k int PRIMARY KEY, v text);
ALTER TABLE tracked SET (changes = on);
ALTER TABLE tracked REPLICA IDENTITY FULL;
CREATE PUBLICATION feed FOR TABLE tracked WITH (publish = 'insert, update, delete');
INSERT INTO tracked VALUES (1, 'first'), (2, 'first');

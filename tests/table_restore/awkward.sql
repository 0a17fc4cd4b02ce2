-- Everything that is hard to print or to load again. It runs after dump/shop.sql.
CREATE SCHEMA "Odd ""s""" AUTHORIZATION alice;
GRANT USAGE ON SCHEMA "Odd ""s""" TO bob WITH GRANT OPTION;
COMMENT ON SCHEMA public IS 'not the standard one';
GRANT CREATE ON SCHEMA public TO bob;

-- Quoted, reserved and long names.
CREATE TABLE "Odd ""s"""."select" ("from" int PRIMARY KEY, "a b" text DEFAULT 'it''s \ ;', "é" int);
CREATE INDEX "an index" ON "Odd ""s"""."select" ("a b" DESC NULLS LAST, "é" NULLS FIRST);
INSERT INTO "Odd ""s"""."select" VALUES (1, DEFAULT, NULL), (2, E'x\ny', 3);
CREATE TABLE a_table_with_a_name_of_the_greatest_length_that_is_allowed_here (
    a_column_with_a_name_of_the_greatest_length_that_is_allowed_now serial PRIMARY KEY,
    b int UNIQUE
);
INSERT INTO a_table_with_a_name_of_the_greatest_length_that_is_allowed_here (b) VALUES (1), (2);

-- Three interleaved levels, whose names and key types have changed since.
CREATE TABLE tenant (t int PRIMARY KEY, name text) WITH (history = '2 days');
CREATE TABLE folder (t int, f text, PRIMARY KEY (t, f))
    INTERLEAVE IN PARENT tenant ON DELETE CASCADE;
CREATE TABLE leaf (t int, f text, n int, size numeric, PRIMARY KEY (t, f, n))
    INTERLEAVE IN PARENT folder;
CREATE INDEX ON leaf (size);
INSERT INTO tenant SELECT i, 'tenant ' || i FROM generate_series(1, 5) i;
INSERT INTO folder SELECT t, 'f' || i FROM tenant, generate_series(1, 3) i;
INSERT INTO leaf SELECT t, f, i, i * 1.50 FROM folder, generate_series(1, 3) i;
ALTER TABLE leaf RENAME TO file;
ALTER TABLE tenant RENAME COLUMN t TO id;
ALTER TABLE tenant ALTER COLUMN id TYPE bigint;
COMMENT ON CONSTRAINT folder_t_fkey ON folder IS 'interleaved';

-- Foreign keys in a cycle and to the table itself; constraints that old rows break.
CREATE TABLE hen (id int PRIMARY KEY, egg int, mother int REFERENCES hen);
CREATE TABLE egg (id int PRIMARY KEY, hen int NOT NULL REFERENCES hen MATCH FULL, nest int);
INSERT INTO hen VALUES (1, 10, 2), (2, 20, 1);
INSERT INTO egg VALUES (10, 2, -1), (20, 1, 99);
ALTER TABLE hen ADD FOREIGN KEY (egg) REFERENCES egg ON DELETE SET NULL (egg);
ALTER TABLE egg ADD CONSTRAINT positive CHECK (nest > 0) NOT VALID;
ALTER TABLE egg ADD CONSTRAINT nested FOREIGN KEY (nest) REFERENCES hen NOT VALID;
COMMENT ON CONSTRAINT positive ON egg IS 'for new rows';
COMMENT ON CONSTRAINT nested ON egg IS 'also for new rows';

-- Rows that were written under several versions of their table.
CREATE TYPE mood AS ENUM ('sad', 'glad');
CREATE TABLE changed (id int, gone text, m mood, ms mood[], PRIMARY KEY (m, id));
INSERT INTO changed VALUES (1, 'x', 'glad', '{sad,NULL,glad}'), (2, 'y', 'sad', '{{sad},{glad}}');
ALTER TABLE changed DROP COLUMN gone;
ALTER TABLE changed ADD COLUMN added text NOT NULL DEFAULT 'first';
ALTER TABLE changed ALTER COLUMN added SET DEFAULT 'second';
ALTER TYPE mood ADD VALUE 'calm' BEFORE 'glad';
INSERT INTO changed (id, m) VALUES (3, 'calm');
CREATE UNIQUE INDEX ON changed (id) WHERE m > 'sad';

-- Keys of all kinds, and types whose names need care.
CREATE TABLE late_key (id int PRIMARY KEY DEFERRABLE INITIALLY DEFERRED, a int, b int,
                       UNIQUE NULLS NOT DISTINCT (a) INCLUDE (b), UNIQUE (b) DEFERRABLE);
INSERT INTO late_key VALUES (2, NULL, 1), (1, 1, NULL);
CREATE TABLE types (a bpchar, b bit(3), c varbit(5), d numeric(5, -2), e timestamp(2), f "char",
                    g interval day to second(1), h varchar(3)[], i name, j timetz,
                    k float8 DEFAULT 0.1, l date DEFAULT '2024-02-03', m bytea DEFAULT '\x00ff');
INSERT INTO types VALUES ('long ', '101', '11', 12345, '2024-01-01 00:00:00.126', 'c',
                          '1 day 2.55 s', '{abc}', 'n', '12:00+03');
INSERT INTO types SELECT * FROM types;
CREATE TABLE no_columns ();
INSERT INTO no_columns DEFAULT VALUES;
SELECT format('CREATE TABLE wide (id int PRIMARY KEY, %s)',
              string_agg(format('c%s int DEFAULT %s', i, i), ', '))
FROM generate_series(1, 1500) i \gexec
INSERT INTO wide (id) VALUES (1), (2);

-- Sequences.
CREATE SEQUENCE down AS smallint INCREMENT BY -2 MAXVALUE 50 MINVALUE -50 START WITH 7;
CREATE SEQUENCE ordered CACHE 1;
CREATE SEQUENCE unused START WITH 5;
CREATE TABLE spread (id bigint GENERATED ALWAYS AS IDENTITY (BIT_REVERSED_POSITIVE) PRIMARY KEY,
                     d int DEFAULT nextval('down'), o bigint DEFAULT nextval('ordered'));
ALTER TABLE late_key ADD COLUMN borrowed bigint;
ALTER TABLE late_key ALTER COLUMN borrowed SET DEFAULT nextval('spread_id_seq');
INSERT INTO spread DEFAULT VALUES;

-- Objects that need each other, and younger objects that older ones need.
CREATE VIEW early AS SELECT 1 AS n;
CREATE TABLE counted (id int PRIMARY KEY, n bigint, expires timestamptz)
    WITH (ttl = '30 days', ttl_column = expires);
CREATE FUNCTION n_counted() RETURNS bigint STABLE RETURN (SELECT count(*) FROM counted);
CREATE FUNCTION doubled(x int) RETURNS int IMMUTABLE LANGUAGE sql AS 'SELECT x * 2';
CREATE FUNCTION doubled(x text) RETURNS text IMMUTABLE RETURN x || x;
CREATE FUNCTION all_counted() RETURNS SETOF counted LANGUAGE sql AS 'TABLE counted';
CREATE PROCEDURE recount(INOUT n bigint, OUT c refcursor) LANGUAGE plpgsql SECURITY DEFINER
    SET search_path = public, "it's odd" AS $$ BEGIN n := n + n_counted(); END $$;
ALTER TABLE counted ALTER COLUMN n SET DEFAULT n_counted();
CREATE UNIQUE INDEX ON counted (doubled(id));
INSERT INTO counted (id, expires) VALUES (1, '2999-01-01'), (2, NULL);
CREATE OR REPLACE VIEW early WITH (security_barrier) AS SELECT id AS n FROM counted WHERE id > 0
    WITH LOCAL CHECK OPTION;
ALTER VIEW early ALTER COLUMN n SET DEFAULT 4;
COMMENT ON COLUMN early.n IS 'of a view';
CREATE DOMAIN small AS int CHECK (doubled(VALUE) < 100);
CREATE DOMAIN smaller AS small DEFAULT 1 CHECK (VALUE < 10);
CREATE TABLE domains (a smaller, b small[]);
INSERT INTO domains VALUES (9, '{1,2}');
ALTER DOMAIN smaller ADD CONSTRAINT tiny CHECK (VALUE < 5) NOT VALID;

-- Owners and privileges.
ALTER TABLE changed OWNER TO alice;
ALTER TABLE spread OWNER TO alice;
ALTER TYPE mood OWNER TO bob;
ALTER FUNCTION doubled(int) OWNER TO bob;
REVOKE ALL ON FUNCTION doubled(text) FROM PUBLIC;
GRANT SELECT, UPDATE ON changed TO bob WITH GRANT OPTION;
GRANT INSERT ON changed TO bob, PUBLIC;
REVOKE TRUNCATE ON changed FROM alice;
SET ROLE bob;
GRANT SELECT ON changed TO "Carol C";
GRANT UPDATE (added) ON changed TO "Carol C";
RESET ROLE;
GRANT SELECT (n), INSERT (id, n) ON counted TO alice;
GRANT SELECT ON early TO bob;
GRANT USAGE ON SEQUENCE down, spread_id_seq TO bob;
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO bob;
ALTER DEFAULT PRIVILEGES FOR ROLE alice IN SCHEMA shop GRANT USAGE ON SEQUENCES TO PUBLIC;
ALTER DEFAULT PRIVILEGES FOR ROLE bob REVOKE DELETE ON TABLES FROM bob;

-- Exclusion constraints, in one session. tests/cluster/transactions/exclusion.test has several.
CREATE TABLE ex_no_extension (room int, during int4range, EXCLUDE USING gist (room WITH =, during WITH &&));
CREATE EXTENSION btree_gist;
CREATE TABLE ex (id int PRIMARY KEY, room int, during int4range, note text, EXCLUDE USING gist (during WITH &&, room WITH =));
INSERT INTO ex VALUES (1, 1, '[10,20)'), (2, 1, '[20,30)'), (3, 2, '[10,20)'), (4, 1, '[50,60)');
INSERT INTO ex VALUES (5, 1, '[19,20)');
INSERT INTO ex VALUES (5, 1, '[5,11)');
INSERT INTO ex VALUES (5, 1, '[29,40)');
INSERT INTO ex VALUES (5, 1, '[10,20)');
INSERT INTO ex VALUES (5, 1, '[40,70)');
INSERT INTO ex VALUES (5, 1, '(,)');
INSERT INTO ex VALUES (5, 1, '[59,)');
INSERT INTO ex VALUES (5, 3, '[1,5)'), (6, 3, '[4,8)');
INSERT INTO ex VALUES (5, 1, '[30,50)'), (6, 1, '(,10)'), (7, 1, '[60,)');
-- NULL and the empty range conflict with nothing.
INSERT INTO ex VALUES (8, NULL, '[10,20)'), (9, NULL, '[10,20)'), (10, 1, NULL), (11, 1, NULL), (12, 1, 'empty'), (13, 1, 'empty');
UPDATE ex SET during = '[10,21)' WHERE id = 1;
UPDATE ex SET during = '[12,20)' WHERE id = 1;
UPDATE ex SET room = 1 WHERE id = 3;
UPDATE ex SET room = 1 WHERE id = 8;
UPDATE ex SET note = 'x', id = id + 100 WHERE room = 2;
BEGIN;
DELETE FROM ex WHERE id = 2;
SAVEPOINT s;
INSERT INTO ex VALUES (14, 1, '[22,25)');
INSERT INTO ex VALUES (15, 1, '[24,26)');
ROLLBACK TO s;
INSERT INTO ex VALUES (15, 1, '[24,26)');
COMMIT;
-- ON CONFLICT
INSERT INTO ex VALUES (16, 1, '[25,27)'), (17, 1, '[26,28)'), (18, 1, '[27,29)'), (1, 9, '[1,2)') ON CONFLICT DO NOTHING RETURNING id;
INSERT INTO ex VALUES (16, 1, '[25,27)') ON CONFLICT ON CONSTRAINT ex_during_room_excl DO NOTHING;
INSERT INTO ex VALUES (1, 9, '[25,27)') ON CONFLICT ON CONSTRAINT ex_during_room_excl DO NOTHING;
INSERT INTO ex VALUES (16, 1, '[25,27)') ON CONFLICT (id) DO NOTHING;
INSERT INTO ex VALUES (16, 1, '[25,27)') ON CONFLICT (room, during) DO NOTHING;
INSERT INTO ex VALUES (16, 1, '[25,27)') ON CONFLICT ON CONSTRAINT ex_during_room_excl DO UPDATE SET note = 'y';
INSERT INTO ex VALUES (1, 1, '[25,27)') ON CONFLICT (id) DO UPDATE SET during = excluded.during;
MERGE INTO ex USING (SELECT 19 AS id) s ON ex.id = s.id WHEN NOT MATCHED THEN INSERT VALUES (19, 1, '[13,14)');
COPY ex (id, room, during) FROM stdin;
20	7	[1,3)
21	7	[2,4)
\.
SELECT id, during FROM ex WHERE room = 1 AND NOT isempty(during) ORDER BY during;
\set VERBOSITY default
INSERT INTO ex VALUES (22, 1, '[13,14)');
ALTER TABLE ex ADD EXCLUDE (room WITH =) WHERE (id IN (4, 5) AND note IS NOT NULL);
\set VERBOSITY sqlstate
-- The catalog
SELECT conname, contype, conkey, condeferrable, pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'ex_during_room_excl';
SELECT indisunique, indisexclusion FROM pg_index WHERE indexrelid = 'ex_during_room_excl'::regclass;
SELECT constraint_type FROM information_schema.table_constraints WHERE table_name = 'ex' AND constraint_type <> 'CHECK';
DROP INDEX ex_during_room_excl;
CREATE TABLE ex_child (room int, during int4range, FOREIGN KEY (room, during) REFERENCES ex (room, during));
CREATE TABLE ex_like (LIKE ex INCLUDING ALL);
INSERT INTO ex_like VALUES (1, 1, '[1,5)'), (2, 1, '[2,3)');
SELECT conname FROM pg_constraint WHERE conrelid = 'ex_like'::regclass ORDER BY 1;
ALTER TABLE ex_like DROP COLUMN room;
INSERT INTO ex_like VALUES (1, '[1,5)'), (2, '[2,3)');
-- Existing rows
ALTER TABLE ex_like ADD CONSTRAINT apart EXCLUDE USING gist (during WITH &&);
ALTER TABLE ex_like ADD COLUMN more int, ADD CONSTRAINT apart EXCLUDE USING gist (during WITH &&);
BEGIN;
ALTER TABLE ex_like ADD CONSTRAINT apart EXCLUDE USING gist (during WITH &&);
ROLLBACK;
UPDATE ex_like SET during = '[5,7)' WHERE id = 2;
ALTER TABLE ex_like ADD CONSTRAINT apart EXCLUDE USING gist (during WITH &&) NOT VALID;
ALTER TABLE ex_like ADD CONSTRAINT apart EXCLUDE USING gist (during WITH &&);
ALTER TABLE ex_like ALTER COLUMN during TYPE int8range USING int8range(lower(during), upper(during) + 1);
ALTER TABLE ex_like ALTER COLUMN during TYPE int8range USING int8range(lower(during), upper(during));
REINDEX TABLE ex_like;
ALTER TABLE ex_like RENAME CONSTRAINT apart TO disjoint;
INSERT INTO ex_like VALUES (3, '[6,9)');
ALTER TABLE ex_like DROP CONSTRAINT disjoint;
INSERT INTO ex_like VALUES (3, '[6,9)');
-- An expression, a condition, inclusive bounds, and a column that is called exclude.
CREATE TABLE ex_leases (path text, since numeric, until numeric, exclude bool,
    CONSTRAINT one_holder EXCLUDE USING gist (path WITH =, numrange(since, until, '[]') WITH &&) WHERE (exclude));
INSERT INTO ex_leases VALUES ('a', 1, 2, true), ('a', 1, 2, false), ('ab', 1, 2, true), ('a', 2.001, 3, true);
INSERT INTO ex_leases VALUES ('a', 3.0, 4, true);
UPDATE ex_leases SET exclude = true WHERE NOT exclude;
UPDATE ex_leases SET since = 2 WHERE since > 2;
SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE conname = 'one_holder';
-- Equality alone, two ranges, and <>.
CREATE TABLE ex_equal (a int, b text, EXCLUDE (a WITH =, lower(b) WITH =));
INSERT INTO ex_equal VALUES (1, 'x'), (1, 'y'), (2, 'x');
INSERT INTO ex_equal VALUES (1, 'X');
CREATE COLLATION ex_any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
CREATE TABLE ex_paths (path text, r int4range, EXCLUDE USING gist (r WITH &&, path COLLATE ex_any_case WITH =));
INSERT INTO ex_paths VALUES ('a', '[1,5)'), ('A', '[5,9)'), ('b', '[1,5)');
INSERT INTO ex_paths VALUES ('A', '[2,3)');
DROP TABLE ex_paths;
DROP COLLATION ex_any_case;
CREATE TEMP TABLE ex_boxes (x int4range, y int4range, EXCLUDE USING gist (x WITH &&, y WITH &&));
INSERT INTO ex_boxes VALUES ('[0,100)', '[0,1)'), ('[1,2)', '[5,6)'), ('[3,4)', '[5,6)');
INSERT INTO ex_boxes VALUES ('[50,51)', '[0,9)');
INSERT INTO ex_boxes VALUES ('[1,2)', '[5,6)');
INSERT INTO ex_boxes VALUES ('[50,51)', '[1,9)'), ('[50,51)', '[8,10)') ON CONFLICT DO NOTHING;
CREATE TABLE ex_zoo (cage int, animal text, EXCLUDE USING gist (cage WITH =, animal WITH <>));
INSERT INTO ex_zoo VALUES (1, 'zebra'), (1, 'zebra'), (2, 'lion');
INSERT INTO ex_zoo VALUES (1, 'lion');
-- conexclop has the operators in the order of the declaration.
CREATE TYPE ex_kind AS ENUM ('file');
CREATE TYPE ex_pair AS (a int, b int);
CREATE DOMAIN ex_size AS bigint;
CREATE TABLE ex_types (v varchar(9), k ex_kind, p ex_pair, s ex_size, a int[], c cidr, m int4multirange,
    UNIQUE (v), EXCLUDE (v WITH =, k WITH =, p WITH =, s WITH =, a WITH =, c WITH =));
ALTER TABLE ex_types ADD EXCLUDE (m WITH =);
SELECT conname, (SELECT array_agg(oprname ORDER BY n) FROM unnest(conexclop) WITH ORDINALITY u (op, n) LEFT JOIN pg_operator o ON o.oid = op)
    FROM pg_constraint WHERE conrelid::regclass::text IN ('ex', 'ex_leases', 'ex_zoo', 'ex_types') ORDER BY 1;
SELECT conexclop::regoperator[] FROM pg_constraint WHERE conname IN ('ex_equal_a_lower_excl', 'ex_types_v_k_p_s_a_c_excl') ORDER BY conname;
DROP TABLE ex_types;
DROP TYPE ex_kind, ex_pair, ex_size;
-- Deferred checks
CREATE TABLE ex_late (id int PRIMARY KEY, r int4range, CONSTRAINT late EXCLUDE USING gist (r WITH &&) DEFERRABLE);
INSERT INTO ex_late VALUES (1, '[0,10)'), (2, '[10,20)');
UPDATE ex_late SET r = int4range(lower(r) + 10, upper(r) + 10);
INSERT INTO ex_late VALUES (3, '[15,16)');
INSERT INTO ex_late VALUES (3, '[15,16)') ON CONFLICT DO NOTHING;
BEGIN;
SET CONSTRAINTS late DEFERRED;
INSERT INTO ex_late VALUES (3, '[15,16)');
DELETE FROM ex_late WHERE id = 1;
COMMIT;
BEGIN;
SET CONSTRAINTS late DEFERRED;
INSERT INTO ex_late VALUES (4, '[21,22)'), (5, '[25,26)');
DELETE FROM ex_late WHERE id = 4;
COMMIT;
-- Row 7 is checked while row 6 hides its conflict, and row 6 is gone at its own check.
CREATE FUNCTION ex_hide() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO ex_late VALUES (7, '[25,26)');
    DELETE FROM ex_late WHERE id = 6;
    RETURN NULL;
END $$;
CREATE TRIGGER hide BEFORE INSERT ON ex_late FOR EACH ROW WHEN (NEW.id = 8) EXECUTE FUNCTION ex_hide();
INSERT INTO ex_late VALUES (6, '[21,22)'), (8, NULL);
SELECT * FROM ex_late ORDER BY id;
-- Refusals
CREATE TABLE ex_bad (r int4range, EXCLUDE (r WITH &&));
CREATE TABLE ex_bad (r int[], EXCLUDE USING gin (r WITH &&));
CREATE TABLE ex_bad (r int4range, EXCLUDE USING gist (q WITH &&));
CREATE TABLE ex_bad (k int, EXCLUDE (k WITH =)) PARTITION BY LIST (k);
DROP TABLE ex, ex_like, ex_leases, ex_equal, ex_zoo, ex_late;
DROP FUNCTION ex_hide;
-- Only scalar columns depend on the extension.
CREATE TABLE ex (k int, r int4range, EXCLUDE USING gist (k WITH =), EXCLUDE USING gist (r WITH &&));
DROP EXTENSION btree_gist;
DROP EXTENSION btree_gist CASCADE;
SELECT conname FROM pg_constraint WHERE conrelid = 'ex'::regclass;
ALTER TABLE ex ADD EXCLUDE USING gist (k gist_int4_ops WITH =);
CREATE TABLE ex_equal (r int4range, EXCLUDE USING gist (r WITH =));
ALTER TABLE ex_equal ALTER r TYPE int USING lower(r);
DROP TABLE ex, ex_equal;

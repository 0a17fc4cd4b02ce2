-- Queries of objects.sql. None of them fails.
SELECT extname FROM pg_extension ORDER BY 1;
SELECT encode(digest('a', 'sha1'), 'hex'), hashtext('a'), public.hashtext('a');
SELECT * FROM new_types ORDER BY k;
SELECT k FROM new_types WHERE lsn = '16/B374D848';
SELECT k FROM new_types WHERE ip = '::ffff:1.2.3.4' AND net = '2001:db8::/32';
SELECT k FROM new_types WHERE i4 = '[1,9]' AND i8 = '(,9223372036854775807)';
SELECT k, (p).label, (deep).p.n FROM new_types WHERE ci = 'ADA@example.ORG';

INSERT INTO documents (id, owner, name, tags, doc, body) VALUES
    (4, 7, 'reports', '{work}', '{"c": 1}', 'Dogs run');
SELECT id, words, plain_words FROM documents ORDER BY id;
SELECT id FROM documents WHERE tags @> '{work}' ORDER BY id;
SELECT id FROM documents WHERE doc ? 'c' ORDER BY id;
SELECT id FROM documents WHERE doc @> '{"a": {"b": ["é"]}}';
SELECT id FROM documents WHERE words @@ to_tsquery('english', 'running & !rats') ORDER BY id;
SELECT id FROM documents WHERE owner = 7 AND name ILIKE '%report%' ORDER BY id;
SELECT id FROM documents WHERE body = 'A rat runs';

CALL book(3, 30);
SELECT * FROM audit ORDER BY entry;
BEGIN;
SELECT open_ledger('entries');
FETCH ALL FROM entries;
COMMIT;
SELECT same_row('(7,3)');
SELECT * FROM totals;
REFRESH MATERIALIZED VIEW CONCURRENTLY totals;
SELECT * FROM totals;
SELECT matviewname, ispopulated FROM pg_matviews ORDER BY 1;
INSERT INTO unchecked VALUES (1, 99) RETURNING entry;
DELETE FROM unchecked;

INSERT INTO events VALUES ('2025-01-01', 'b', 5, 3), ('2025-01-01', 'A', 6, NULL);
SELECT tableoid::regclass, * FROM events ORDER BY day, kind, id;
SELECT id FROM events WHERE day = '2024-05-01' AND kind = 'b' AND id = 3;

SET ROLE tenant;
SELECT k FROM notes;
SET ROLE auditor;
SELECT count(*) FROM notes;
RESET ROLE;
SELECT rolname, rolbypassrls, rolreplication, rolconfig FROM pg_roles
    WHERE rolname IN ('auditor', 'tenant') ORDER BY 1;
SELECT has_type_privilege('tenant', 'pair', 'USAGE'),
    has_type_privilege('tenant', 'nested', 'USAGE');
SELECT defaclobjtype, defaclacl FROM pg_default_acl WHERE defaclrole = 'auditor'::regrole;

UPDATE converted SET v = v + 1 RETURNING v;
SELECT * FROM tracked ORDER BY k;
SELECT relname, reloptions, relreplident FROM pg_class
    WHERE relname IN ('converted', 'tracked') ORDER BY 1;
SELECT pubname, tablename FROM pg_publication_tables;

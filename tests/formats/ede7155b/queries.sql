\ir ../eab9081/queries.sql

SELECT * FROM more_types ORDER BY k;
SELECT k FROM more_types WHERE ts = '2024-02-29 01:02:03.456' AND d = '2024-02-29';
SELECT k FROM more_types WHERE iv = '-30 days';
SELECT k FROM more_types WHERE m = 'calm' AND jb = '{"a": "é", "b": [1, null, 2.5]}';
SELECT enum_range(NULL::mood), twice(21);
SELECT * FROM app.parent ORDER BY id;
SELECT id FROM app.parent WHERE lower(name) = 'two' AND twice(size) = 4 AND size > 1;
SELECT * FROM app.child ORDER BY id, n;
SELECT * FROM plain, checked, barrier ORDER BY id;
SELECT obj_description('app.parent'::regclass, 'pg_class');
SELECT rolname, rolcanlogin, rolconnlimit, rolconfig FROM pg_roles
    WHERE rolname IN ('alice', 'readers') ORDER BY 1;
SELECT has_table_privilege('alice', 'app.link', 'SELECT'),
    has_column_privilege('alice', 'app.parent', 'name', 'UPDATE'),
    has_column_privilege('alice', 'app.parent', 'secret', 'UPDATE');
SELECT * FROM witnessed ORDER BY k;
SELECT node FROM meridian.replicas WHERE kind = 'witness';
SELECT * FROM expiring;
SELECT * FROM people ORDER BY id;
SELECT object_name, rows_where, policy FROM meridian.placement
    WHERE object_name IN ('placed', 'people') ORDER BY 1, 2;
SELECT count(*), sum(k), md5(string_agg(v, '' ORDER BY k)) FROM wide;
SELECT indexdef FROM pg_indexes WHERE tablename = 'indexed' ORDER BY 1;
SELECT k FROM indexed WHERE v = -25;
SELECT k, left(v, 20) FROM in_doubt ORDER BY k;

-- Counters, constraints and default privileges go on working, and no old lock is in the way.
SELECT nextval('tickets') > 100, nextval('scattered') > 0;
INSERT INTO app.parent (name, size) VALUES ('Three', 3) RETURNING id > 2, doubled, added;
INSERT INTO app.parent (name, size) VALUES ('', 4);
INSERT INTO app.parent (name, size) VALUES ('Zero', 0);
INSERT INTO app.parent (name) VALUES ('Same size');
INSERT INTO checked VALUES (11);
DELETE FROM app.parent WHERE id = 2;
SELECT * FROM app.child, app.link;
CREATE TABLE app.later (k int PRIMARY KEY);
SELECT has_table_privilege('alice', 'app.later', 'SELECT');
UPDATE in_doubt SET v = 'after' RETURNING v;

\connect other
SELECT * FROM scalars;

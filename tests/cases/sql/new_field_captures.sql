-- Stored definitions keep their meaning when the table whose rows a function returns gains columns.
CREATE ROLE capture_reader;
CREATE TABLE acl (folder int, spare int);
INSERT INTO acl VALUES (1, 1);
CREATE FUNCTION my_acl() RETURNS SETOF acl LANGUAGE sql STABLE AS 'SELECT * FROM acl';
CREATE TABLE file (id int, parent int, kind int);
INSERT INTO file VALUES (10, 1, 1), (20, 2, 2);
CREATE TABLE label (folder int, kind int);
INSERT INTO label VALUES (1, 7);
GRANT SELECT ON file, acl TO capture_reader;
ALTER TABLE file ENABLE ROW LEVEL SECURITY;
CREATE POLICY allowed ON file USING (EXISTS (SELECT FROM my_acl() WHERE folder = parent));
CREATE VIEW outer_column AS SELECT id FROM file WHERE EXISTS (SELECT FROM my_acl() WHERE folder = parent);
CREATE VIEW neighbour AS SELECT id, parent FROM file, my_acl() WHERE folder = parent ORDER BY kind;
CREATE VIEW renamed AS SELECT id FROM file WHERE EXISTS (SELECT FROM my_acl() WHERE folder = kind);
CREATE VIEW unnested AS SELECT id FROM file WHERE EXISTS (SELECT FROM unnest(ARRAY(SELECT a FROM acl a)) WHERE folder = parent);
CREATE VIEW common AS SELECT count(*) FROM label NATURAL JOIN my_acl();
CREATE VIEW nothing_common AS SELECT count(*) FROM file NATURAL JOIN my_acl();
CREATE MATERIALIZED VIEW stored AS SELECT id FROM file WHERE EXISTS (SELECT FROM my_acl() WHERE folder = parent);
CREATE FUNCTION may_see(parent int) RETURNS bool LANGUAGE sql RETURN EXISTS (SELECT FROM my_acl() WHERE folder = parent);
CREATE FUNCTION echo(parent int) RETURNS text LANGUAGE sql
  RETURN (SELECT s.parent FROM (SELECT parent::text FROM my_acl()) s);
CREATE VIEW line AS SELECT ROW(0, acl.*)::text AS whole, (SELECT ROW(f.*)::text FROM my_acl() f) AS called FROM acl;
ALTER TABLE acl ADD parent int DEFAULT 1;
DO $$ BEGIN EXECUTE 'CREATE VIEW printed_line AS ' || pg_get_viewdef('line'::regclass); END $$;
TABLE line UNION ALL TABLE printed_line;
SELECT * FROM unnested;
DROP VIEW line, printed_line, unnested; -- they use every column, so none could be renamed
ALTER TABLE acl RENAME spare TO kind;
SELECT * FROM outer_column;
SELECT * FROM neighbour;
SELECT * FROM renamed;
SELECT * FROM common;
SELECT * FROM nothing_common;
REFRESH MATERIALIZED VIEW stored;
SELECT * FROM stored;
SELECT may_see(1), may_see(2), echo(5);
ALTER TABLE file RENAME TO document;
ALTER TABLE document RENAME parent TO directory;
SELECT * FROM outer_column;
SET ROLE capture_reader;
SELECT id FROM document;
RESET ROLE;
-- The printed definitions mean the same.
DO $$ BEGIN
  EXECUTE 'CREATE VIEW printed AS ' || pg_get_viewdef('outer_column'::regclass);
  EXECUTE pg_get_functiondef('may_see'::regproc);
  EXECUTE (SELECT format('ALTER POLICY allowed ON document USING (%s)', qual) FROM pg_policies WHERE policyname = 'allowed');
END $$;
SELECT id, may_see(2) FROM printed;
SET ROLE capture_reader;
SELECT id FROM document;
RESET ROLE;
DROP TABLE document, acl, label CASCADE;
DROP FUNCTION IF EXISTS may_see, echo;
DROP ROLE capture_reader;

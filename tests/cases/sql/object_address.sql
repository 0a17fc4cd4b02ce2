-- objects by their addresses, and back; what the tables of pg_catalog refer to
CREATE SCHEMA "Far";
CREATE ROLE addressed;
CREATE TYPE mood AS ENUM ('ok');
CREATE DOMAIN "Far".small AS int CONSTRAINT below CHECK (VALUE < 9);
CREATE TABLE t (id serial PRIMARY KEY, "B" text DEFAULT 'b', m mood CONSTRAINT known CHECK (m IS NOT NULL));
CREATE INDEX by_b ON t ("B");
CREATE VIEW "Far".v AS SELECT id FROM t;
CREATE FUNCTION "Far".f(int, text, mood, "Far".small, timestamptz[]) RETURNS int LANGUAGE sql RETURN 1;
CREATE TABLE named (n serial, type text, names text[], args text[] DEFAULT '{}');
INSERT INTO named (type, names) VALUES ('table', '{t}'), ('table', '{pg_class}'), ('view', '{Far,v}'), ('index', '{public,by_b}'), ('sequence', '{t_id_seq}'),
    ('table column', '{t,B}'), ('default value', '{public,t,B}'), ('rule', '{Far,v,_RETURN}'), ('table constraint', '{t,known}'), ('table constraint', '{t,t_pkey}'),
    ('type', '{mood}'), ('type', '{mood[]}'), ('type', '{int}'), ('type', '{text}'), ('type', '{varchar[]}'), ('type', '{"\"Far\".small"}'), ('collation', '{C}'),
    ('schema', '{Far}'), ('role', '{addressed}'), ('language', '{sql}'), ('tablespace', '{pg_default}'), ('access method', '{btree}');
INSERT INTO named (type, names, args) VALUES ('function', '{Far,f}', '{int,text,mood,"\"Far\".small",timestamptz[]}'), ('function', '{lower}', '{text}'),
    ('operator', '{+}', '{int,int}'), ('domain constraint', '{"\"Far\".small"}', '{below}');
SELECT classid::regclass, objsubid, pg_describe_object(classid, objid, objsubid), pg_identify_object(classid, objid, objsubid)
    FROM named, pg_get_object_address(type, names, args) ORDER BY n;
SELECT b.*, pg_get_object_address(b.type, b.object_names, b.object_args) = a
    FROM named, pg_get_object_address(type, names, args) a, pg_identify_object_as_address(classid, objid, objsubid) b ORDER BY n;
SELECT pg_describe_object(classid, objid, objsubid), pg_describe_object(refclassid, refobjid, refobjsubid) FROM pg_depend
    WHERE 't_id_seq'::regclass IN (objid, refobjid) AND refclassid = 'pg_class'::regclass ORDER BY 1;
SELECT pg_describe_object('pg_class'::regclass, '"Far".v'::regclass, 1), pg_describe_object('pg_class'::regclass, 't'::regclass, 9), pg_describe_object(0, 0, 0);
SELECT pg_describe_object(c, 0, 0), pg_identify_object(c, 0, 0), pg_identify_object_as_address(c, 0, 0)
    FROM unnest('{pg_class,pg_type,pg_proc,pg_constraint,pg_attrdef,pg_rewrite,pg_namespace,pg_authid,pg_operator}'::regclass[]) c;
SELECT pg_get_object_address('table', '{nope}', '{}');
SELECT pg_get_object_address('view', '{t}', '{}');
SELECT pg_get_object_address('table column', '{t,nope}', '{}');
SELECT pg_get_object_address('table column', '{t}', '{}');
SELECT pg_get_object_address('default value', '{t,m}', '{}');
SELECT pg_get_object_address('table constraint', '{t,nope}', '{}');
SELECT pg_get_object_address('function', '{nope}', '{}');
SELECT pg_get_object_address('schema', '{nope}', '{}');
SELECT pg_get_object_address('database', '{nope}', '{}');
SELECT pg_get_object_address('role', '{a,b}', '{}');
SELECT pg_get_object_address('stone', '{t}', '{}');
SELECT pg_get_object_address('table', '{}', '{}');
SELECT pg_get_object_address('table', '{NULL}', '{}');
SELECT * FROM pg_get_catalog_foreign_keys() WHERE fktable::text IN ('pg_attrdef', 'pg_auth_members', 'pg_sequence') ORDER BY fktable::text, fkcols;
-- each of them holds
SELECT format('SELECT %L FROM %s f WHERE %I <> 0 AND NOT EXISTS (SELECT FROM %s p WHERE p.oid = f.%3$I) LIMIT 1', fkcols, fktable, fkcols[1], pktable)
    FROM pg_get_catalog_foreign_keys() WHERE pkcols = '{oid}' AND NOT is_array \gexec
DROP SCHEMA "Far" CASCADE;
DROP TABLE t, named;
DROP TYPE mood;
DROP ROLE addressed;

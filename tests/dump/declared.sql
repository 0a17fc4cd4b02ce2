-- Declarations that only the catalog keeps, and types and clauses that need cluster version 3.
CREATE EXTENSION hstore;
CREATE DOMAIN kept_positive AS int CHECK (VALUE > 0);
CREATE TYPE kept_pair AS (x kept_positive, y int);
CREATE DOMAIN kept_ordered AS kept_pair CHECK ((VALUE).x <= (VALUE).y);
CREATE TABLE kept_item (
    id int PRIMARY KEY WITH (fillfactor = 80),
    name text,
    tags hstore DEFAULT 'a=>1',
    free int4multirange DEFAULT '{[1,3)}',
    during int4range,
    bounds kept_ordered
) WITH (fillfactor = 70, autovacuum_enabled = false);
CREATE INDEX kept_name ON kept_item (name text_pattern_ops DESC) WITH (fillfactor = 60);
CREATE INDEX kept_tags ON kept_item USING gin (tags);
CREATE INDEX kept_during ON kept_item USING gist (during);
CREATE INDEX kept_id ON kept_item USING brin (id) WITH (pages_per_range = 16);
INSERT INTO kept_item (id, name) VALUES (1, 'one');
INSERT INTO kept_item VALUES (2, 'two', 'b=>NULL, "c d"=>é', '{[1,2),[5,)}', '[1,5)', '(1,2)');
CREATE VIEW kept_sample AS
    SELECT id, tags -> 'a' AS a, free * '{[2,6)}' AS free
    FROM kept_item TABLESAMPLE bernoulli (100) REPEATABLE (7);
CREATE FUNCTION kept_make() RETURNS void LANGUAGE sql AS 'CREATE TEMP TABLE made (a int)';
CREATE FUNCTION kept_low(anymultirange) RETURNS anyelement LANGUAGE sql AS 'SELECT lower($1)';

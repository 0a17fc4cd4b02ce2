-- One object of each kind that applications bring, for object_kinds.test.
CREATE EXTENSION "uuid-ossp";
CREATE EXTENSION pgcrypto;
CREATE EXTENSION pg_trgm;
CREATE EXTENSION btree_gin;
CREATE EXTENSION btree_gist;
CREATE EXTENSION citext;
COMMENT ON EXTENSION citext IS 'for names';
CREATE TYPE state AS ENUM ('up', 'down');
CREATE DOMAIN port AS int CHECK (VALUE > 0);
REVOKE USAGE ON TYPE state, port FROM PUBLIC;
GRANT USAGE ON TYPE state TO tenant;
ALTER DEFAULT PRIVILEGES GRANT USAGE ON TYPES TO tenant;
ALTER DEFAULT PRIVILEGES GRANT EXECUTE ON FUNCTIONS TO tenant;

CREATE TABLE host (
    id int PRIMARY KEY, key uuid DEFAULT uuid_generate_v4(), name citext, owner text,
    address inet, network cidr, card macaddr, ports int4range, leased tstzrange, state state,
    ssh port, secret bytea DEFAULT digest('x', 'sha256'), notes text, words tsvector
) PARTITION BY RANGE (id);
CREATE TABLE host_low PARTITION OF host FOR VALUES FROM (MINVALUE) TO (10) PARTITION BY HASH (id);
CREATE TABLE host_low_0 PARTITION OF host_low FOR VALUES WITH (MODULUS 2, REMAINDER 0);
CREATE TABLE host_low_1 PARTITION OF host_low FOR VALUES WITH (MODULUS 2, REMAINDER 1);
CREATE TABLE host_rest PARTITION OF host DEFAULT;
CREATE INDEX ON host USING gin (owner, notes gin_trgm_ops);
CREATE INDEX ON host USING gist (owner, leased);
CREATE INDEX ON host USING gist (words);
CREATE TABLE check_result (host int REFERENCES host ON DELETE CASCADE, region text)
    PARTITION BY LIST (region);
CREATE TABLE check_result_eu PARTITION OF check_result FOR VALUES IN ('eu');

INSERT INTO host (id, name, owner, address, network, card, ports, leased, state, ssh, notes, words)
SELECT i, 'Host' || i, CASE WHEN i % 2 = 0 THEN 'tenant' END, '10.0.0.0'::inet + i, '10.0.0.0/8',
    '08:00:2b:01:02:03', int4range(i, 100), '[2030-01-01,)', 'up', 22, 'rack ' || i, 'rack'
FROM generate_series(1, 20) i;
INSERT INTO check_result SELECT id, 'eu' FROM host;

ALTER TABLE host ENABLE ROW LEVEL SECURITY;
CREATE POLICY own ON host TO tenant USING (owner = current_user);
GRANT SELECT ON host TO tenant;
CREATE MATERIALIZED VIEW by_owner AS SELECT owner, count(*) FROM host GROUP BY owner;
CREATE UNIQUE INDEX ON by_owner (owner);
CREATE MATERIALIZED VIEW not_filled AS SELECT id FROM host WITH NO DATA;
CREATE FUNCTION n_hosts() RETURNS bigint LANGUAGE plpgsql SECURITY DEFINER
    AS 'BEGIN RETURN (SELECT count(*) FROM public.host); END';
REVOKE EXECUTE ON ALL FUNCTIONS IN SCHEMA public FROM PUBLIC;

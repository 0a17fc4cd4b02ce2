-- A clause is obeyed or refused.
CREATE ROLE co_a;
CREATE ROLE co_b;
CREATE ROLE co_c;
GRANT co_a TO co_b WITH ADMIN OPTION GRANTED BY co_c;
SELECT grantor::regrole FROM pg_auth_members WHERE roleid = 'co_a'::regrole;
GRANT co_a TO co_c GRANTED BY co_nobody;
SET ROLE co_b;
GRANT co_a TO co_c GRANTED BY co_c;
RESET ROLE;
CREATE TABLE co_t (a int PRIMARY KEY WITH (fillfactor = 70), b text CHECK (b < '9'),
    c varchar(3) DEFAULT 'a    ', n numeric(3, 0) DEFAULT '1.6');
GRANT SELECT ON co_t TO co_a GRANTED BY CURRENT_USER;
GRANT SELECT ON co_t TO co_a GRANTED BY co_b;
ALTER TABLE co_t ADD UNIQUE (a) WITH (nope = 1);
CREATE INDEX ON co_t (a) WITH (fastupdate = off);
CREATE TABLE co_p (k int CHECK (k > 0) NO INHERIT) PARTITION BY LIST (k);
-- A check keeps the types of its literals, and a default loses the old length or precision.
ALTER TABLE co_t ALTER b TYPE int USING b::int;
ALTER TABLE co_t ALTER c TYPE text, ALTER n TYPE float8;
INSERT INTO co_t VALUES (1) RETURNING length(c), n;
DO $$DECLARE k text; t text; BEGIN
    RAISE 'x' USING CONSTRAINT = repeat('k', 300), TABLE = repeat('t', 64);
EXCEPTION WHEN OTHERS THEN
    GET STACKED DIAGNOSTICS k = CONSTRAINT_NAME, t = TABLE_NAME;
    ASSERT (length(k), length(t)) = (300, 64);
END$$;
SELECT setseed(0.5), random(), random();
SELECT inet_client_addr() || '';
DROP TABLE co_t;
DROP ROLE co_a, co_b, co_c;

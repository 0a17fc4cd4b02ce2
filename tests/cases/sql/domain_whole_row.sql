-- A whole row keeps values that are older than a domain's check. A new row does not get them.
CREATE DOMAIN amount AS int;
CREATE TABLE priced (a amount, b int);
INSERT INTO priced VALUES (-1, -2);
ALTER DOMAIN amount ADD CHECK (VALUE > 0) NOT VALID;
SELECT p::priced FROM priced p;
SELECT ROW(b, a)::priced FROM priced;
SELECT q::priced FROM (SELECT b, a FROM priced) q;
DROP TABLE priced;
DROP DOMAIN amount;

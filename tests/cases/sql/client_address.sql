-- The session's addresses can be used where an inet is expected.
CREATE TABLE audit (id int PRIMARY KEY, ip inet DEFAULT inet_client_addr());
CREATE FUNCTION shown(a inet) RETURNS text LANGUAGE sql AS 'SELECT host(a)';
INSERT INTO audit (id) VALUES (1);
INSERT INTO audit VALUES (2, inet_server_addr()), (3, coalesce(inet_client_addr(), '0.0.0.0'));
INSERT INTO audit SELECT 4, inet_client_addr();
UPDATE audit SET ip = coalesce(inet_client_addr(), ip) WHERE ip = inet_client_addr();
SELECT * FROM audit ORDER BY 1;
SELECT host(inet_client_addr()), family(inet_server_addr()), shown(inet_client_addr());
SELECT inet_client_addr() << '127.0.0.0/8', inet_client_addr() <<= cidr '10.0.0.0/8', inet_client_addr() IN (inet '127.0.0.1', inet '::1');
SELECT CASE WHEN true THEN inet_client_addr() ELSE inet '::1' END;
SELECT host(lower('127.0.0.1'));
DROP FUNCTION shown;
DROP TABLE audit;
select inet_client_addr() in ('127.0.0.1/32', '::1/128'), inet_client_addr() not in ('10.0.0.1', '127.0.0.1/32', '::1/128'), inet_client_addr()::text like '%/%';
create view address_text as select inet_client_addr()::text like '%/%' as has_mask;
select * from address_text;
drop view address_text;

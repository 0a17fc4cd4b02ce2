-- pg_typeof() and overloads see the domain that a column or a variable is declared with.
CREATE DOMAIN amount AS int CHECK (VALUE > 0);
CREATE TABLE payment (a amount, plain int, several amount[]);
INSERT INTO payment VALUES (1, 2, '{3}');
CREATE VIEW payments AS SELECT a, a::int AS cast_away, pg_typeof(a)::text AS shown FROM payment;
CREATE FUNCTION kind(amount) RETURNS text LANGUAGE sql AS $$SELECT 'amount'$$;
CREATE FUNCTION kind(int) RETURNS text LANGUAGE sql AS $$SELECT 'int'$$;
CREATE FUNCTION one() RETURNS amount LANGUAGE sql AS 'SELECT 1';
SELECT pg_typeof(a), pg_typeof(plain), pg_typeof(several), pg_typeof(a + 1), pg_typeof(a::int), pg_typeof(1::amount), pg_typeof(one())
  FROM payment WHERE pg_typeof(a) = 'amount'::regtype;
SELECT pg_typeof(a), pg_typeof(cast_away), shown, kind(a), kind(cast_away) FROM payments;
WITH w AS (SELECT a, plain FROM (TABLE payment) p) SELECT kind(a), kind(plain), (SELECT kind(w.a)) FROM w;
SELECT pg_typeof((-1)::amount);
CREATE FUNCTION of_variables(p amount) RETURNS text LANGUAGE plpgsql AS $$
DECLARE v amount := 1; i int := 1; r payment;
BEGIN
  RETURN concat_ws(' ', kind(p), kind($1), kind(v), kind(i), kind(r.a), kind(r.plain), pg_typeof(v), pg_typeof(r.a));
END $$;
SELECT of_variables(1);
-- NEW has the row type of its table.
CREATE TABLE seen (what text);
CREATE FUNCTION note_type() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  EXECUTE format('INSERT INTO seen SELECT ($1::text::%s).plain || %L', pg_typeof(NEW), pg_typeof(NEW)) USING NEW;
  RETURN NEW;
END $$;
CREATE TRIGGER note_type BEFORE INSERT ON payment FOR EACH ROW EXECUTE FUNCTION note_type();
INSERT INTO payment VALUES (1, 5);
TABLE seen;
DROP TABLE payment, seen CASCADE;
DROP DOMAIN amount CASCADE;
DROP FUNCTION kind, note_type;

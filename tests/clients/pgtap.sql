-- Assertions of pgTAP about a small schema. The last three must fail.
CREATE TYPE binding AS ENUM ('paper', 'cloth');
CREATE TABLE shelf (code int PRIMARY KEY, room varchar(12) NOT NULL DEFAULT 'hall');
CREATE TABLE book (isbn text PRIMARY KEY, shelf int REFERENCES shelf, cover binding);
CREATE INDEX book_place ON book (shelf, cover);
CREATE FUNCTION half(int) RETURNS int STABLE LANGUAGE sql RETURN $1 / 2;
INSERT INTO shelf VALUES (1), (2);

-- The runner undoes what a test writes, and drops the temporary objects of each.
CREATE FUNCTION case_shelving() RETURNS SETOF text LANGUAGE plpgsql AS $$
BEGIN
    INSERT INTO book VALUES ('0-1', 2, 'cloth');
    RETURN NEXT set_eq('SELECT shelf FROM book', ARRAY[2]);
END $$;
SELECT line FROM runtests('public'::name, '^case_') line WHERE line ~ '^(not )?ok';

BEGIN;
SELECT plan(16);
SELECT is_empty('TABLE book', 'rolled back');
SELECT results_eq('SELECT half(code) FROM shelf ORDER BY code', 'VALUES (0), (1)', 'results');
SELECT throws_ok($$INSERT INTO book VALUES ('0-2', 9)$$, '23503', NULL, 'error');
SELECT tables_are('public', ARRAY['book', 'shelf'], 'tables');
SELECT col_type_is('shelf', 'room', 'character varying(12)', 'type');
SELECT col_default_is('shelf', 'room', 'hall'::text, 'default');
SELECT fk_ok('book', 'shelf', 'shelf', 'code', 'reference');
SELECT has_index('book', 'book_place', ARRAY['shelf', 'cover'], 'index');
SELECT enum_has_labels('binding', ARRAY['paper', 'cloth'], 'labels');
SELECT volatility_is('half', ARRAY['integer'], 'stable', 'volatility');
SELECT table_privs_are('book', 'visitor', '{}'::name[], 'privileges');
SELECT has_cast('smallint', 'numeric', 'a cast');
SELECT has_operator('text', '||', 'text', 'text', 'operator');
SELECT col_is_pk('book', 'shelf', 'wrong key');
SELECT has_cast('uuid', 'date', 'wrong cast');
SELECT bag_eq('SELECT room FROM shelf', ARRAY['hall'], 'wrong rows');
ROLLBACK;

-- A parameter obeys the domain that it is declared with.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE DOMAIN code AS varchar(2) NOT NULL;
PREPARE s(positive, code, positive[]) AS SELECT $1, $2, $3;
EXECUTE s(1, 'ab', '{1}');
EXECUTE s(-1, 'ab', '{1}');
EXECUTE s(1, NULL, '{1}');
EXECUTE s(1, 'abc', '{1}');
EXECUTE s(1, 'ab', '{1,-1}');
EXECUTE s(NULL, 'ab', NULL);
ALTER DOMAIN positive ADD CHECK (VALUE < 10);
EXECUTE s(10, 'ab', NULL);
DEALLOCATE s;
-- The check may run statements.
CREATE FUNCTION is_even(i int) RETURNS bool LANGUAGE plpgsql AS $$ BEGIN RETURN i % 2 = 0; END $$;
CREATE DOMAIN even AS int CHECK (is_even(VALUE));
CREATE TABLE numbered (id int PRIMARY KEY);
INSERT INTO numbered VALUES (1), (2);
PREPARE s(even) AS SELECT id FROM numbered WHERE id = $1;
EXECUTE s(2);
EXECUTE s(1);
DEALLOCATE s;
DROP TABLE numbered;
DROP DOMAIN positive, code, even;
DROP FUNCTION is_even;

-- Assignments to a row variable obey the domains of its fields.
CREATE DOMAIN positive AS int CHECK (VALUE > 0);
CREATE TABLE stock (n positive, note text);
DO $$ DECLARE r stock%ROWTYPE; BEGIN r.n := -1; END $$;
DO $$ DECLARE r stock; BEGIN SELECT -1 INTO r.n; END $$;
DO $$ DECLARE r stock; BEGIN r := ROW(-1, 'x'); END $$;
DO $$ DECLARE r stock; BEGIN r.note := 'x'; r.n := 1; r := ROW(NULL, 'y'); END $$;
CREATE FUNCTION take_one() RETURNS trigger LANGUAGE plpgsql AS $$
BEGIN
  NEW.n := NEW.n - 1;
  RETURN NEW;
EXCEPTION WHEN check_violation THEN
  NEW.note := 'last';
  RETURN NEW;
END $$;
CREATE TRIGGER take_one BEFORE INSERT ON stock FOR EACH ROW EXECUTE FUNCTION take_one();
INSERT INTO stock VALUES (2), (1) RETURNING *;
-- A stored row that violates a new check can still be copied.
ALTER DOMAIN positive ADD CHECK (VALUE > 5) NOT VALID;
DO $$ DECLARE r stock; s record; BEGIN SELECT * INTO s FROM stock; r := s; r.n := s.n; END $$;
-- A set has a row of NULLs where RETURN NEXT is given a NULL.
CREATE FUNCTION blanks() RETURNS SETOF stock LANGUAGE plpgsql AS $$ DECLARE r stock; BEGIN RETURN NEXT r; RETURN NEXT NULL; END $$;
SELECT to_json(blanks());
DROP TABLE stock CASCADE;
DROP FUNCTION take_one;
DROP DOMAIN positive;

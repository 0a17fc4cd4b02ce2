-- A function can write through another one, however it spells that one's name.
CREATE TABLE written (a int);
CREATE FUNCTION "a""b"() RETURNS int LANGUAGE plpgsql
    AS $$BEGIN INSERT INTO written VALUES (1); RETURN 1; END$$;
CREATE FUNCTION quoted() RETURNS int LANGUAGE plpgsql AS $$BEGIN RETURN "a""b"(); END$$;
CREATE FUNCTION escaped() RETURNS int LANGUAGE plpgsql AS $$BEGIN RETURN U&"\0071uoted"(); END$$;
SELECT quoted();
SELECT escaped();
SELECT count(*) FROM written;
DROP FUNCTION escaped, quoted, "a""b";
DROP TABLE written;

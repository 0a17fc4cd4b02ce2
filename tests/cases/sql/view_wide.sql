-- Stored queries over many columns. Column cN holds N. The column lists of the views differ in
-- length by one byte each, so for any table id one of them has byte 63 inside its last number.
CREATE TABLE wide (
  c1 int, c2 int, c3 int, c4 int, c5 int, c6 int,
  c7 int, c8 int, c9 int, c10 int, c11 int, c12 int,
  c13 int, c14 int, c15 int, c16 int, c17 int, c18 int,
  c19 int, c20 int, c21 int, c22 int, c23 int, c24 int,
  c25 int, c26 int, c27 int, c28 int, c29 int, c30 int,
  c31 int, c32 int, c33 int, c34 int, c35 int, c36 int,
  c37 int, c38 int, c39 int, c40 int);
INSERT INTO wide VALUES (
  1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20,
  21, 22, 23, 24, 25, 26, 27, 28, 29, 30, 31, 32, 33, 34, 35, 36, 37, 38, 39, 40);
CREATE VIEW wide_0 AS SELECT c10, c11, c12, c13, c14, c15, c16, c17, c18, c19, c20, c21,
  c22, c23, c24, c25, c26, c27, c28, c29 FROM wide;
SELECT * FROM wide_0;
UPDATE wide_0 SET c11 = c11 + 100 RETURNING c10, c11, c12;
CREATE VIEW wide_1 AS SELECT c3, c10, c11, c12, c13, c14, c15, c16, c17, c18, c19, c20,
  c21, c22, c23, c24, c25, c26, c27, c28 FROM wide;
SELECT * FROM wide_1;
UPDATE wide_1 SET c11 = c11 + 100 RETURNING c10, c11, c12;
CREATE VIEW wide_2 AS SELECT c3, c4, c10, c11, c12, c13, c14, c15, c16, c17, c18, c19,
  c20, c21, c22, c23, c24, c25, c26, c27, c28 FROM wide;
SELECT * FROM wide_2;
UPDATE wide_2 SET c11 = c11 + 100 RETURNING c10, c11, c12;
CREATE VIEW wide_3 AS SELECT c3, c4, c5, c10, c11, c12, c13, c14, c15, c16, c17, c18,
  c19, c20, c21, c22, c23, c24, c25, c26, c27 FROM wide;
SELECT * FROM wide_3;
UPDATE wide_3 SET c11 = c11 + 100 RETURNING c10, c11, c12;
CREATE VIEW wide_4 AS SELECT c3, c4, c5, c6, c10, c11, c12, c13, c14, c15, c16, c17,
  c18, c19, c20, c21, c22, c23, c24, c25, c26 FROM wide;
SELECT * FROM wide_4;
UPDATE wide_4 SET c11 = c11 + 100 RETURNING c10, c11, c12;
SELECT * FROM wide;
CREATE VIEW wide_all AS SELECT * FROM wide;
CREATE VIEW wide_again AS SELECT * FROM wide_all WHERE c40 > 0 WITH CHECK OPTION;
ALTER TABLE wide RENAME c39 TO renamed;
INSERT INTO wide_again (c1, c39, c40) VALUES (-1, -39, 1);
INSERT INTO wide_again (c40) VALUES (0);
SELECT c1, c39, c40 FROM wide_again ORDER BY 1;
ALTER TABLE wide DROP c40;
CREATE FUNCTION wide_row() RETURNS text RETURN (SELECT concat_ws(',', c10, c11, c12, c13, c14,
  c15, c16, c17, c18, c19, c20, c21, c22, c23, c24, c25, c26, c27, c28, c29, c30, c31, c32)
  FROM wide WHERE c1 = 1);
SELECT wide_row();
-- A name in a string is cut to 63 bytes like one in a statement.
CREATE SEQUENCE a_name_that_is_longer_than_the_sixty_three_bytes_of_an_identifier_seq;
SELECT nextval('a_name_that_is_longer_than_the_sixty_three_bytes_of_an_identifier_seq');
DROP SEQUENCE a_name_that_is_longer_than_the_sixty_three_bytes_of_an_identifier_seq;
DROP TABLE wide CASCADE;

-- A cascade converts the new key to the child's type. What comes out must have a parent, also when
-- it is the value that the child had before. PostgreSQL 15 does not check then, and commits an
-- orphan (.out); Meridian answers 23503 (.ours).
CREATE TABLE price (amount numeric UNIQUE, code text UNIQUE, since timestamp UNIQUE);
INSERT INTO price VALUES (2, 'abc', '2024-05-01');
CREATE TABLE by_amount (amount int REFERENCES price (amount) ON UPDATE CASCADE);
CREATE TABLE by_code (code varchar(3) REFERENCES price (code) ON UPDATE CASCADE);
CREATE TABLE by_day (day date REFERENCES price (since) ON UPDATE CASCADE);
INSERT INTO by_amount VALUES (2);
INSERT INTO by_code VALUES ('abc');
INSERT INTO by_day VALUES ('2024-05-01');
UPDATE price SET amount = 2.2;
UPDATE price SET amount = 3.2;
UPDATE price SET code = 'abc  ';
UPDATE price SET since = '2024-05-01 12:00';
-- These convert without loss.
UPDATE price SET amount = 2.00;
UPDATE price SET amount = 5.0, code = 'xy', since = '2024-06-01';
SELECT * FROM by_amount, by_code, by_day;
DROP TABLE by_amount, by_code, by_day, price;

-- to_char of numbers, to_number, encodings.
CREATE TABLE pattern (n serial PRIMARY KEY, p text);
INSERT INTO pattern (p) VALUES ('9,999.99'), ('FM9,999.99'), ('FM9990.00'), ('0999'), ('S9999D9'), ('9999.9S'), ('9999MI'), ('SG9999'),
    ('PL9999.9'), ('9999PR'), ('FM9999.99PR'), ('L9G999'), ('9999th'), ('99V99'), ('RN'), ('FMrn'), ('9.99EEEE'), ('"a \"b" 99 x'), ('');
SELECT p, to_char(1234.567, p), to_char(-0.05, p), to_char(0, p), to_char(-12::int8, p), to_char(22.25::float8, p) FROM pattern ORDER BY n;
SELECT to_char('NaN'::numeric, '999.9'), to_char(1e20::float8, '999'), to_char(1.5::real, '9.999999999');
SELECT to_char(1, '9.9.9');
SELECT to_char(1, 'S9MI');
SELECT to_number('12,454.8-', '99G999D9S'), to_number('<564646.654564>', '999999.999999PR'), to_number('$1,234.56', 'L9,999.99');
SELECT to_number('-.01', 'S99.99'), to_number('5 4', '9 9'), to_number('42nd', '99th'), to_number('1.239', '9.99'), to_number('1', '');
SELECT to_number('x', '9');
SELECT convert_to('é', 'UTF8'), convert_from('\xc3a9', 'utf-8');
SELECT convert_from('\xc3', 'UTF8');
DROP TABLE pattern;

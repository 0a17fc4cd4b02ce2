-- A volatile call that is a window's key runs once for a row, however often the query repeats it.
CREATE SEQUENCE drawn;
SELECT nextval('drawn'), row_number() OVER (ORDER BY nextval('drawn') DESC) FROM generate_series(1, 3);
SELECT nextval('drawn') % 2 AS odd, count(*) OVER (PARTITION BY nextval('drawn') % 2) FROM generate_series(1, 3) ORDER BY 1;
SELECT nextval('drawn')::text, rank() OVER (ORDER BY nextval('drawn')::text), rank() OVER (ORDER BY nextval('drawn')::text DESC)
  FROM generate_series(1, 3) ORDER BY 1;
SELECT bool_and(r >= before) FROM (SELECT r, lag(r, 1, r) OVER (ORDER BY n) AS before
  FROM (SELECT random() AS r, row_number() OVER (ORDER BY random()) AS n FROM generate_series(1, 50)) a) b;
SELECT nextval('drawn'), rank() OVER (ORDER BY nextval('drawn')) FROM generate_series(1, 4) g GROUP BY g % 2;
DROP SEQUENCE drawn;

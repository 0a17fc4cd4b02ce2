SELECT * FROM app.parent ORDER BY id;
SELECT price, m FROM app.parent WHERE price > 1 ORDER BY price DESC;
SELECT * FROM app.child ORDER BY id, n;
SELECT * FROM names ORDER BY name;
SELECT count(*), sum(k), md5(string_agg(v, '' ORDER BY k)) FROM wide;
SELECT * FROM truncated;
SELECT to_regclass('dropped') IS NULL, has_table_privilege('alice', 'names', 'SELECT');
SELECT nextval('tickets') > 100;

-- Identical set-returning calls in a select list run once, even if the function is volatile.
CREATE TABLE job (id int PRIMARY KEY, payload text);
INSERT INTO job SELECT i, 'job ' || i FROM generate_series(1, 12) i;
CREATE FUNCTION take() RETURNS SETOF job LANGUAGE plpgsql AS $$ BEGIN RETURN QUERY DELETE FROM job WHERE id = (SELECT min(id) FROM job) RETURNING *; END $$;
CREATE FUNCTION take_sql() RETURNS SETOF job LANGUAGE sql AS $$ DELETE FROM job WHERE id = (SELECT min(id) FROM job) RETURNING * $$;
SELECT (take()).*;
SELECT (take_sql()).*;
SELECT (take()).id, (take()).payload;
SELECT take(), (take()).id;
SELECT (take()).* ORDER BY (take()).id;
SELECT (take()).payload, generate_series(1, (take()).id - 4), generate_series(1, 1) + 1;
SELECT min(id) FROM job;
-- Bare calls run separately.
SELECT take(), take();
SELECT take() ORDER BY take();
SELECT min(id) FROM job;
DROP FUNCTION take, take_sql;
DROP TABLE job;

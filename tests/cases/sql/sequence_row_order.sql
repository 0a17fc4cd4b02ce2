-- nextval() and set_config() run for one row after the other, as far as other calls can tell.
CREATE TABLE so (id serial PRIMARY KEY, v bigint);
INSERT INTO so (v) VALUES (0), (0), (0) RETURNING lastval();
INSERT INTO so (v) SELECT currval('so_id_seq') FROM generate_series(1, 3) RETURNING id, v;
UPDATE so SET v = current_setting('a.b')::int WHERE set_config('a.b', id::text, true) <> '';
CREATE FUNCTION so_stamp() RETURNS trigger LANGUAGE plpgsql
    AS $$ BEGIN NEW.v := currval('so_id_seq'); RETURN NEW; END $$;
CREATE TRIGGER stamp BEFORE INSERT ON so FOR EACH ROW EXECUTE FUNCTION so_stamp();
INSERT INTO so SELECT nextval('so_id_seq'), 0 FROM generate_series(1, 3);
MERGE INTO so USING generate_series(1, 3) g ON false WHEN NOT MATCHED THEN INSERT (v) VALUES (0);
SELECT count(*), count(*) FILTER (WHERE id = v) FROM so;
DROP TABLE so;
DROP FUNCTION so_stamp;

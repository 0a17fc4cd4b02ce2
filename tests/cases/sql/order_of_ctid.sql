-- Meridian refuses to order by ctid where that is not the order of insertion.
CREATE TABLE oo_named (a text PRIMARY KEY, g int);
CREATE TABLE oo_serial (a serial PRIMARY KEY, g int);
INSERT INTO oo_serial (g) VALUES (1), (1);
DELETE FROM oo_serial WHERE ctid NOT IN (SELECT min(ctid) FROM oo_serial GROUP BY g) RETURNING a;
DELETE FROM oo_named WHERE ctid NOT IN (SELECT min(ctid) FROM oo_named GROUP BY g);
DELETE FROM oo_named a USING oo_named b WHERE a.ctid < b.ctid;
SELECT row_number() OVER (ORDER BY ctid) FROM oo_named;
DROP TABLE oo_named, oo_serial;

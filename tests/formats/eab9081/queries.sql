SELECT id, b, s, i, r, d, n, n2, length(t), md5(t), v, c, y, ts FROM scalars ORDER BY id;
SELECT id FROM scalars WHERE b = false;
SELECT id FROM scalars WHERE s = -32768 AND i = 2147483647;
SELECT id FROM scalars WHERE r = 0 AND d = 0;
SELECT id FROM scalars WHERE n > 1e20 ORDER BY id;
SELECT id FROM scalars WHERE t = 'héllo 世界';
SELECT id FROM scalars WHERE v = 'x ';
SELECT id FROM scalars WHERE c = 'ab' AND y = '\x00ff00' AND ts > '2024-01-01';
SELECT * FROM composite ORDER BY ns, path, rev;
SELECT body FROM composite WHERE ns = 1 AND path = '/a' AND rev = 1.5 AND f = 0.5 AND c = 'a';
SELECT * FROM "Mixed Case";
SELECT * FROM dropped;
SELECT * FROM truncated;
SELECT * FROM versions;
SELECT at FROM moment \gset
SELECT * FROM versions AS OF SYSTEM TIME :'at' ORDER BY k;

-- Defaults, hidden keys and unique indexes go on working.
INSERT INTO no_key (a) VALUES (3);
SELECT * FROM no_key ORDER BY a;
INSERT INTO scalars (id, v) VALUES (6, 'zz');
INSERT INTO truncated VALUES (1, 'old');
CREATE TABLE dropped (k int PRIMARY KEY);
SELECT count(*) FROM dropped;

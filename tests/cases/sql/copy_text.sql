CREATE TABLE copy_t (a int PRIMARY KEY, b text, c numeric(5,2) DEFAULT 1.5);
COPY copy_t FROM stdin;
1	one	1.234
2	\N	\N
3	a\tb\\c\nd\x41\101\q	3
\.
SELECT * FROM copy_t;
COPY copy_t TO stdout;
COPY copy_t (b, a) TO stdout WITH (DELIMITER '|', NULL 'none', HEADER);
COPY copy_t (a) FROM stdin;
4
5
\.
COPY copy_t (b, a) FROM stdin DELIMITER AS ',' NULL AS '';
six,6
,7
\.
-- the rows before a bad one do not stay
COPY copy_t FROM stdin;
8	eight	8
9	nine
\.
COPY copy_t FROM stdin;
8	eight	8	8
\.
COPY copy_t FROM stdin;
x	eight	8
\.
COPY copy_t FROM stdin;
8	eight	80000
\.
COPY copy_t FROM stdin;
8	eight	8
1	again	1
\.
COPY copy_t FROM stdin WHERE a > 10 AND c > 1;
8	eight	8
11	eleven	11
12	twelve	0
\.
SELECT a, b, c FROM copy_t ORDER BY a;
COPY (SELECT count(*), max(b) FROM copy_t) TO stdout;
COPY (DELETE FROM copy_t WHERE a > 4 RETURNING a) TO stdout;
BEGIN;
COPY copy_t FROM stdin;
20	in a block	1
\.
SELECT count(*) FROM copy_t;
ROLLBACK;
SELECT count(*) FROM copy_t;
BEGIN READ ONLY;
COPY copy_t TO stdout;
\copy copy_t FROM /dev/null
ROLLBACK;
DROP TABLE copy_t;

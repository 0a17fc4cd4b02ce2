-- The right side of a RIGHT or FULL join cannot refer to its left side.
SELECT * FROM (VALUES (1)) a(x) FULL JOIN LATERAL generate_series(0, a.x) g ON true;
SELECT * FROM (VALUES (1)) a(x) RIGHT JOIN generate_series(0, x) g ON true;
SELECT * FROM (VALUES (1)) a(x) RIGHT JOIN ((VALUES (2)) b(y) CROSS JOIN LATERAL (SELECT x) c) ON true;
SELECT * FROM (VALUES (1)) a(x) RIGHT JOIN ((VALUES (2)) b(y) CROSS JOIN LATERAL (SELECT y + 1) c) ON true;
SELECT * FROM (VALUES (1)) a(x) LEFT JOIN LATERAL generate_series(1, a.x) g ON true;

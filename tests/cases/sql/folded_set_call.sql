-- A call that returns a set goes away with the expression that is a constant without it.
SELECT NULL + generate_series(1, 2);
SELECT NULL + generate_series(1, 3), generate_series(1, 2);
SELECT CASE WHEN true THEN NULL + generate_series(1, 2) END;

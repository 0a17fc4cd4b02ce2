-- The functions behind some operators.
SELECT jsonb_concat('{"a": 1}', '{"b": 2}'), jsonb_contains('[1, 2]', '[1]'), jsonb_contained('[1, 2]', '[1]');
SELECT textcat('a', 'b'), textcat('a', NULL);
SELECT arraycontains(ARRAY[1, 2], ARRAY[1]), arraycontained(ARRAY[1, 2], ARRAY[1]), arrayoverlap(ARRAY[1, 2], '{2,3}');

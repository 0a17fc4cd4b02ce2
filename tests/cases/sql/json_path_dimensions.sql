-- what changes a jsonb takes a path of one dimension; what reads one takes any
SELECT jsonb_set('{"a": {"b": 1}}', '{{a},{b}}', '2');
SELECT jsonb_set_lax('{"a": {"b": 1}}', '{{a},{b}}', NULL);
SELECT jsonb_insert('{"a": {"b": 1}}', '{{a},{c}}', '2');
SELECT '{"a": {"b": 1}}'::jsonb #- '{{a},{b}}';
SELECT '1'::jsonb - '{{a},{b}}'::text[];
SELECT '{"a": {"b": 1}}'::jsonb #> '{{a},{b}}', '{"a": 1}'::jsonb ?| '{{a},{b}}';

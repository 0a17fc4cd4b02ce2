-- quote_literal() casts to text, and format() uses the output form.
SELECT quote_literal(true), quote_nullable(inet '10.0.0.1'), quote_literal('a'::char(3)), format('%L', true);
SELECT quote_literal(1.50), quote_literal(ARRAY[true]), quote_literal(ROW(1, 'a b')), quote_nullable(NULL::bool), quote_literal('\x01'::bytea), quote_literal('{"a": 1}'::jsonb);
-- To format(), a NULL array is no arguments.
SELECT format('a', VARIADIC NULL::int[]), concat(VARIADIC NULL::int[]), concat_ws(',', VARIADIC NULL::int[]);
SELECT format('%s', VARIADIC NULL::int[]);

-- pg_cast lists casts with their contexts, but not the conversions through text.
SELECT castsource::regtype::text, casttarget::regtype::text, castcontext FROM pg_cast
WHERE castsource IN ('bool'::regtype, 'int8'::regtype, 'varchar'::regtype, 'date'::regtype, 'jsonb'::regtype)
  AND casttarget IN ('int4'::regtype, 'text'::regtype, 'varchar'::regtype, 'numeric'::regtype, 'timestamp'::regtype, 'json'::regtype)
ORDER BY 1, 2;

-- An oid and its relatives are strings in JSON.
SELECT to_jsonb(1::oid), to_json(ARRAY[4294967295::oid]), to_jsonb(0::regclass), to_jsonb(7::regtype);
SELECT jsonb_build_object('o', 2::oid, 'i', 2::int2, 'f', 2.5::float4, 'n', 'NaN'::numeric);

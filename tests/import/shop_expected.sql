-- Returns the rows that differ between an import of shop_source.sql and what it should give.
WITH found(line) AS (
    SELECT concat_ws('|', id, email, name, state, born, seen, changed AT TIME ZONE 'UTC')
    FROM SCHEMA.users
    UNION ALL SELECT concat_ws('|', owner, path, size, kilobytes, body) FROM SCHEMA.files
    UNION ALL SELECT concat_ws('|', t, s, m, z, b, d, f, g, bits, y, span) FROM SCHEMA.kinds
    UNION ALL SELECT concat_ws('|', c, bin, data, tags, doc, u) FROM SCHEMA.kinds
    UNION ALL SELECT place::text FROM SCHEMA.kinds WHERE place IS NOT NULL
    UNION ALL SELECT id::text FROM SCHEMA.unused
), expected(line) AS (VALUES
    ('1|Ann@example.com|Zoë €|new|1990-02-28|2024-02-29 23:59:59|2024-01-01 00:00:00.12'),
    ('2|bob@example.com|ZoÃ«|it''s ok|-infinity'),
    ('3|' || chr(128512) || '@example.com|new|1000-01-01 00:00:00'),
    (E'1|/a|4294967294|4194303|tab\there\nline\r\\N \\. ''q'' "d" \x1a; -- /* x */'),
    ('1|/A|0|0|'),
    ('2|/b|2048|2'),
    ('255|65535|-8388608|42|18446744073709551615|-12345678901234567890.0123456789|1.5|'
     '-1.7976931348623157e+308|1000100111|2155|-838:59:58.99'),
    ('0|0|0|0|0|0.0000000000|1e-10|0.1|0000000000|0|00:00:00'),
    ('ab|\x00ff00|\x275c000a80|a,b|{"b": 1,  "a": [2]}|123e4567-e89b-12d3-a456-426614174000'),
    ('|\x000000|\x||null'),
    ('\x000000000101000000000000000000f03f0000000000000040')
)
(TABLE found EXCEPT ALL TABLE expected) UNION ALL (TABLE expected EXCEPT ALL TABLE found)

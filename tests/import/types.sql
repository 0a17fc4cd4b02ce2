-- A column of every type, and rows with the extreme values of each. The copy reads the first rows
-- with a query. The test then repeats them, so that they also come through the binary log.
SET sql_mode = '', time_zone = '+00:00';
CREATE TABLE kinds (
    id int PRIMARY KEY,
    i1 tinyint, u1 tinyint unsigned, i2 smallint, u2 smallint unsigned, i3 mediumint,
    u3 mediumint unsigned, i4 int, u4 int unsigned, i8 bigint, u8 bigint unsigned,
    z int(6) zerofill, f float, f2 float(7, 3), d double, d2 double(12, 4),
    n0 decimal(10, 0), n1 decimal(65, 30), n2 decimal(4, 4), n3 decimal(18, 9),
    b1 bit(1), b9 bit(9), b64 bit(64), y year, day date,
    t0 time, t1 time(1), t3 time(3), t6 time(6), dt0 datetime, dt2 datetime(2), dt5 datetime(5),
    ts0 timestamp NULL, ts4 timestamp(4) NULL, zero date NOT NULL,
    c char(5), c2 char(200), v varchar(10), v2 varchar(300), l varchar(9) CHARSET latin1,
    a char(3) CHARSET ascii, x1 tinytext, x2 text, x3 mediumtext CHARSET latin1, x4 longtext,
    bn binary(4), vb varbinary(300), o1 tinyblob, o2 blob, o3 mediumblob, o4 longblob,
    e enum('a', 'é', 'c''d'), le enum('x', 'ü') CHARSET latin1, s set('p', 'q', 'r'),
    j json, g geometry, twice bigint AS (i4 * 2) VIRTUAL, half double AS (i2 / 2) STORED
    /*M!101000 , uu uuid, in4 inet4, in6 inet6 */
    /*!90000 , vec vector(2) */
) CHARSET utf8mb4;
INSERT INTO kinds (id, zero) VALUES (1, '0000-00-00');
INSERT INTO kinds SET id = 2, i1 = -128, u1 = 255, i2 = -32768, u2 = 65535, i3 = -8388608,
    u3 = 16777215, i4 = -2147483648, u4 = 4294967295, i8 = -9223372036854775808,
    u8 = 18446744073709551615, z = 42, f = -3.402823466e38, f2 = -1234.567,
    d = -1.7976931348623157e308, d2 = -12345678.1234, n0 = -9999999999,
    n1 = -99999999999999999999999999999999999.999999999999999999999999999999, n2 = -0.0001,
    n3 = -1.000000001, b1 = 1, b9 = 257, b64 = 18446744073709551615, y = 2155, day = '9999-12-31',
    t0 = '-838:59:59', t1 = '-00:00:00.1', t3 = '-12:34:56.789', t6 = '-00:00:01.000001',
    dt0 = '9999-12-31 23:59:59', dt2 = '1000-01-01 00:00:00.01', dt5 = '2024-02-29 12:00:00.00001',
    ts0 = '2038-01-19 03:14:07', ts4 = '1970-01-01 00:00:01.0001', zero = '0001-01-01',
    c = ' a ', c2 = repeat('😀', 200), v = 'a\t\\\n''" ', v2 = repeat('é', 300), l = 'é€ÿ',
    a = '\\N', x1 = '', x2 = repeat('x', 65535), x3 = repeat('ä', 70000), x4 = '\\.',
    bn = x'0100', vb = x'00ff5c00', o1 = '', o2 = x'00', o3 = repeat(x'ff00', 40000), o4 = 'a',
    e = 'é', le = 'ü', s = 'p,r', g = ST_GeomFromText('LINESTRING(0 0, 1.5 2)'),
    j = '{"b": [1, -1, 32768, -32769, 65536, 4294967296, -2147483649, 18446744073709551615],
          "a": {"": null, "t": true, "f": false, "s": "é😀\\"\\\\/\\n\\t\\u0001\\u007f"}, "e": [{}, []],
          "d": [0.1, -0.0, 1.0, 100.5, 1e14, 1e15, 1e16, 1234567890123456.7, 1e-5, 1e-15, 1e-16,
                1.5e300, 5e-324, 0.30000000000000004, 123456789012345678901234567890]}'
    /*M!101000 , uu = '123e4567-e89b-12d3-a456-426655440000', in4 = '1.2.0.0',
                 in6 = '1:0:2:3:4:5:6:0' */
    /*!90000 , vec = STRING_TO_VECTOR('[1.5, -2]') */;
INSERT INTO kinds SET id = 3, i1 = 127, u1 = 0, i2 = 32767, i3 = 8388607, i4 = 2147483647,
    i8 = 9223372036854775807, f = 1.17549435e-38, f2 = 0.1, d = 5e-324, d2 = 0.3, n0 = 0,
    n1 = 0.000000000000000000000000000001, n2 = 0.9999, n3 = 100000000, b1 = 0, b9 = 0, b64 = 1,
    y = 0, day = '0000-00-00', t0 = '838:59:59', t1 = '-00:00:01.9', t3 = '00:00:00.001',
    t6 = '100:00:00.999999', dt0 = '0000-00-00', ts0 = '0000-00-00', zero = '2000-01-01', c = '',
    v = '', bn = '', e = 'c''d', s = '', j = JSON_ARRAY(repeat('x', 70000), 70000, JSON_OBJECT('k', 1))
    /*M!101000 , uu = '018f3c2a-7b00-7000-8000-000000000000', in4 = '0.0.0.0',
                 in6 = '::ffff:1.2.3.4' */;
INSERT INTO kinds SET id = 4, f = 0.1, d = 0.1, n1 = 1000000000, zero = '2000-01-01', j = '"s"'
    /*M!101000 , uu = '00000000-0000-0000-0000-000000000000', in6 = '::' */;
INSERT INTO kinds SET id = 5, f = -0e0, d = -0e0, zero = '2000-01-01', j = JSON_ARRAY(1.50, -0.01,
    CAST('2020-01-02' AS date), CAST('2020-01-02 03:04:05.6' AS datetime(1)),
    CAST('-01:02:03' AS time) /*!80000 , CAST(repeat('a', 61) AS binary), b'101' */)
    /*M!101000 , in6 = '::1.2.3.4' */;

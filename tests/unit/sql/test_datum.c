/* Values in and out: text, PostgreSQL's binary forms, order and hash. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include <float.h>
#include <math.h>

#include "base/rng.h"
#include "sql/types/datum.h"
#include "sql/types/numeric.h"
#include "sql/types/type_ops.h"

static struct arena mem;

static int setup(void **state)
{
    (void)state;
    arena_init(&mem, 0);
    return 0;
}

static int teardown(void **state)
{
    (void)state;
    arena_fini(&mem);
    return 0;
}

static const char *text_of(const struct datum *d)
{
    struct bytes t = datum_text(d, &mem);

    return arena_strndup(&mem, (const char *)t.ptr, t.len);
}

static struct datum value(enum sql_type t, const char *text)
{
    struct datum d;
    struct err err;

    err_clear(&err);
    if (datum_from_text(t, bytes_str(text), &mem, &d, &err) != ST_OK)
        fail_msg("%s '%s': %s", type_info(t)->name, text, err.msg);
    return d;
}

static void types_names_and_oids_agree(void **state)
{
    enum sql_type t;

    (void)state;
    for (int i = 1; i < TYPE_COUNT; i++) {
        const struct type_info *info = type_info((enum sql_type)i);

        if (i == TYPE_ENUM || i == (int)TYPE_ARRAY_OF(ENUM)) /* no type that anybody can ask for */
            continue;
        assert_int_equal(info->type, i);
        assert_int_equal(type_by_oid(info->oid), i);
        if (i == TYPE_CITEXT || i == (int)TYPE_ARRAY_OF(CITEXT) || i == TYPE_HSTORE ||
            i == (int)TYPE_ARRAY_OF(HSTORE)) /* an extension has its name */
            continue;
        assert_true(type_by_name(info->name, &t));
        assert_int_equal(t, i);
    }
    assert_int_equal(type_by_oid(4711), TYPE_UNKNOWN);
    assert_false(type_by_name("money", &t));
}

static void text_in_gives_the_canonical_text_out(void **state)
{
    static const struct {
        enum sql_type type;
        const char *in, *out;
    } cases[] = {
        {TYPE_BOOL, "TRUE", "t"},
        {TYPE_BOOL, " y ", "t"},
        {TYPE_BOOL, "of", "f"},
        {TYPE_BOOL, "0", "f"},
        {TYPE_INT2, "-32768", "-32768"},
        {TYPE_INT4, " +12\t", "12"},
        {TYPE_INT4, "-2147483648", "-2147483648"},
        {TYPE_INT8, "9223372036854775807", "9223372036854775807"},
        {TYPE_INT8, "-9223372036854775808", "-9223372036854775808"},
        {TYPE_FLOAT8, "0.1", "0.1"},
        {TYPE_FLOAT8, "1e15", "1e+15"},
        {TYPE_FLOAT8, "123456789012345", "123456789012345"},
        {TYPE_FLOAT8, "0.0001", "0.0001"},
        {TYPE_FLOAT8, "0.00001", "1e-05"},
        {TYPE_FLOAT8, "-0", "-0"},
        {TYPE_FLOAT8, " Infinity ", "Infinity"},
        {TYPE_FLOAT8, "-inf", "-Infinity"},
        {TYPE_FLOAT8, "nan", "NaN"},
        {TYPE_FLOAT8, "5e-324", "5e-324"},
        {TYPE_FLOAT8, "1e-323", "1e-323"},
        {TYPE_FLOAT8, "1.7976931348623157e308", "1.7976931348623157e+308"},
        {TYPE_FLOAT8, "5.684341886080802e-14", "5.684341886080802e-14"}, /* 2^-44 */
        {TYPE_FLOAT8, "9007199254740993", "9.007199254740992e+15"},
        {TYPE_FLOAT8, "0x10", "16"},
        {TYPE_FLOAT4, "1e5", "100000"},
        {TYPE_FLOAT4, "1e6", "1e+06"},
        {TYPE_FLOAT4, "1234567", "1.234567e+06"},
        {TYPE_FLOAT4, "1.4e-45", "1e-45"},
        {TYPE_FLOAT4, "0.1", "0.1"},
        {TYPE_TEXT, " it's ", " it's "},
        {TYPE_BYTEA, "\\x4142", "\\x4142"},
        {TYPE_BYTEA, "\\xDE ad\nBE", "\\xdeadbe"},
        {TYPE_BIT, "0101", "0101"},
        {TYPE_BIT, "b1", "1"},
        {TYPE_VARBIT, "xAf0", "101011110000"},
        {TYPE_VARBIT, "", ""},
        {TYPE_BYTEA, "a\\\\b", "\\x615c62"},
        {TYPE_BYTEA, "a\\001b", "\\x610162"},
        {TYPE_BYTEA, "", "\\x"},
        {TYPE_TIMESTAMPTZ, "2024-02-29 12:00:00+02", "2024-02-29 10:00:00+00"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct datum d = value(cases[i].type, cases[i].in);

        assert_int_equal(d.type, cases[i].type);
        assert_string_equal(text_of(&d), cases[i].out);
    }
}

static void text_that_is_no_value_is_an_error(void **state)
{
    static const struct {
        enum sql_type type;
        const char *in, *sqlstate, *msg;
    } cases[] = {
        {TYPE_INT4, "", "22P02", "invalid input syntax for type integer: \"\""},
        {TYPE_INT4, "1 2", "22P02", "invalid input syntax for type integer: \"1 2\""},
        {TYPE_INT4, "0x10", "22P02", "invalid input syntax for type integer: \"0x10\""},
        {TYPE_INT4, "-", "22P02", "invalid input syntax for type integer: \"-\""},
        {TYPE_INT4, "2147483648", "22003", "value \"2147483648\" is out of range for type integer"},
        {TYPE_INT2, "40000", "22003", "value \"40000\" is out of range for type smallint"},
        {TYPE_INT8, "99999999999999999999999", "22003",
         "value \"99999999999999999999999\" is out of range for type bigint"},
        {TYPE_INT8, "-9223372036854775809", "22003",
         "value \"-9223372036854775809\" is out of range for type bigint"},
        {TYPE_FLOAT8, "abc", "22P02", "invalid input syntax for type double precision: \"abc\""},
        {TYPE_FLOAT8, "nan(1)", "22P02",
         "invalid input syntax for type double precision: \"nan(1)\""},
        {TYPE_FLOAT8, "1e400", "22003", "\"1e400\" is out of range for type double precision"},
        {TYPE_FLOAT8, "1e-400", "22003", "\"1e-400\" is out of range for type double precision"},
        {TYPE_FLOAT4, "1e39", "22003", "\"1e39\" is out of range for type real"},
        {TYPE_BOOL, "o", "22P02", "invalid input syntax for type boolean: \"o\""},
        {TYPE_BOOL, "", "22P02", "invalid input syntax for type boolean: \"\""},
        {TYPE_BYTEA, "\\x4", "22023", "invalid hexadecimal data: odd number of digits"},
        {TYPE_BYTEA, "\\xzz", "22023", "invalid hexadecimal digit: \"z\""},
        {TYPE_BYTEA, "\\x\xc3\xa4", "22023", "invalid hexadecimal digit: \"\xc3\xa4\""},
        {TYPE_BYTEA, "a\\b", "22P02", "invalid input syntax for type bytea"},
        {TYPE_BYTEA, "a\\400", "22P02", "invalid input syntax for type bytea"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct datum d;
        struct err err;

        assert_int_equal(datum_from_text(cases[i].type, bytes_str(cases[i].in), &mem, &d, &err),
                         ST_REJECT);
        assert_string_equal(err.sqlstate, cases[i].sqlstate);
        assert_string_equal(err.msg, cases[i].msg);
    }
}

static const char *hex_of(const struct buf *b)
{
    char *s = arena_zalloc(&mem, 2 * b->len + 1);

    for (size_t i = 0; i < b->len; i++)
        (void)snprintf(s + 2 * i, 3, "%02x", b->ptr[i]);
    return s;
}

static void binary_is_what_postgresql_sends(void **state)
{
    static const struct {
        enum sql_type type;
        const char *text, *hex;
    } cases[] = {
        {TYPE_BOOL, "t", "01"},
        {TYPE_INT2, "-2", "fffe"},
        {TYPE_INT4, "305419896", "12345678"},
        {TYPE_INT8, "-2", "fffffffffffffffe"},
        {TYPE_FLOAT4, "1.5", "3fc00000"},
        {TYPE_FLOAT8, "-0.1", "bfb999999999999a"},
        {TYPE_TIMESTAMPTZ, "2024-02-29 12:34:56.789+00", "0002b58341728608"},
        {TYPE_TIMESTAMPTZ, "infinity", "7fffffffffffffff"},
        {TYPE_TIMESTAMPTZ, "-infinity", "8000000000000000"},
        {TYPE_TIMESTAMPTZ, "epoch", "fffca2fec4c82000"},
        {TYPE_TEXT, "\xc3\xa4\x62", "c3a462"},
        {TYPE_BYTEA, "\\x00ff", "00ff"},
        {TYPE_BIT, "1010000011", "0000000aa0c0"},
        {TYPE_NUMERIC, "12345.678", "0003000100000003000109291a7c"},
        {TYPE_DATE, "2024-02-29", "00002279"},
        {TYPE_DATE, "-infinity", "80000000"},
        {TYPE_TIME, "12:34:56.5", "0000000a8be1bd20"},
        {TYPE_TIMETZ, "10:00+02", "0000000861c46800ffffe3e0"},
        {TYPE_TIMESTAMP, "2024-02-29 12:00", "0002b582c4781000"},
        {TYPE_INTERVAL, "1 year 2 days 03:04:05", "0000000292555340000000020000000c"},
        {TYPE_UUID, "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11", "a0eebc999c0b4ef8bb6d6bb9bd380a11"},
        {TYPE_ARRAY_OF(INT4), "{1,NULL}",
         "00000001000000010000001700000002000000010000000400000001ffffffff"},
        {TYPE_ARRAY_OF(TEXT), "[0:1][1:1]={{a},{\"b c\"}}",
         "000000020000000000000019000000020000000000000001000000010000000161"
         "00000003622063"},
        {TYPE_ARRAY_OF(INT4), "{}", "000000000000000000000017"},
    };

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct datum d = value(cases[i].type, cases[i].text);
        struct datum back;
        struct buf b = {0};

        datum_to_binary(&d, &b);
        assert_string_equal(hex_of(&b), cases[i].hex);
        assert_int_equal(datum_from_binary(cases[i].type, buf_bytes(&b), &mem, &back, NULL), ST_OK);
        assert_int_equal(datum_cmp(&d, &back), 0);
        assert_string_equal(text_of(&back), text_of(&d));
        buf_fini(&b);
    }
}

static void binary_of_wrong_length_or_range_is_an_error(void **state)
{
    static const uint8_t bytes[16] = {0xff, 0xfe, 0, 0, 0, 0, 0, 1};
    static const struct {
        enum sql_type type;
        size_t len;
        const char *sqlstate;
    } cases[] = {
        {TYPE_INT4, 3, "22P03"},        {TYPE_INT8, 9, "22P03"}, {TYPE_BOOL, 0, "22P03"},
        {TYPE_FLOAT4, 8, "22P03"},      {TYPE_TEXT, 2, "22021"}, {TYPE_NUMERIC, 7, "22P03"},
        {TYPE_TIMESTAMPTZ, 7, "22P03"},
    };
    static const uint8_t early[8] = {0x80, 0, 0, 0, 0, 0, 0, 1};
    struct datum d;
    struct err err;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        assert_int_equal(
            datum_from_binary(cases[i].type, bytes_of(bytes, cases[i].len), &mem, &d, &err),
            ST_REJECT);
        assert_string_equal(err.sqlstate, cases[i].sqlstate);
    }
    assert_int_equal(datum_from_binary(TYPE_TIMESTAMPTZ, bytes_of(early, 8), &mem, &d, &err),
                     ST_REJECT);
    assert_string_equal(err.sqlstate, "22008");
}

static void random_bytes_never_crash_and_what_is_taken_round_trips(void **state)
{
    static const char soup[] = "0123456789+-.eExX\\: ";
    struct rng r;

    (void)state;
    rng_seed(&r, 7);
    for (int i = 0; i < 20000; i++) {
        uint8_t in[24];
        size_t len = rng_below(&r, sizeof in + 1);
        enum sql_type t = (enum sql_type)(1 + rng_below(&r, TYPE_COUNT - 1));
        struct datum d;
        struct datum back;
        struct buf b = {0};

        for (size_t k = 0; k < len; k++)
            in[k] =
                i % 2 == 0 ? (uint8_t)rng_next(&r) : (uint8_t)soup[rng_below(&r, sizeof soup - 1)];
        /* "E66" is a zone that PostgreSQL writes as -66, which it does not read. */
        if (datum_from_text(t, bytes_of(in, len), &mem, &d, NULL) == ST_OK && t != TYPE_UNKNOWN &&
            !(t == TYPE_TIMETZ && abs(d.tz.zone_s) >= 16 * 3600)) {
            struct bytes text = datum_text(&d, &mem);

            assert_int_equal(datum_from_text(t, text, &mem, &back, NULL), ST_OK);
            assert_int_equal(datum_cmp(&d, &back), 0);
            assert_true(datum_hash(&d) == datum_hash(&back));
        }
        if (datum_from_binary(t, bytes_of(in, len), &mem, &d, NULL) == ST_OK) {
            datum_to_binary(&d, &b);
            assert_int_equal(datum_from_binary(t, buf_bytes(&b), &mem, &back, NULL), ST_OK);
            assert_int_equal(datum_cmp(&d, &back), 0);
            (void)datum_text(&d, &mem); /* must not crash either */
            buf_fini(&b);
        }
        if (i % 64 == 0)
            arena_reset(&mem);
    }
}

/* Words of dates, intervals and JSON, in any order. */
static struct bytes soup_text(struct rng *r, enum sql_type t)
{
    static const char *const times[] = {"2024-02-29",
                                        "29 feb 2024",
                                        "1/2/99",
                                        "20240229",
                                        "J2460370",
                                        "2024.060",
                                        "0044-03-15 BC",
                                        "12:34:56.789",
                                        "T123456",
                                        "24:00",
                                        "11:59 pm",
                                        "+05:30",
                                        "-08",
                                        "Z",
                                        "Europe/Berlin",
                                        "EST",
                                        "infinity",
                                        "-infinity",
                                        "today",
                                        "allballs",
                                        "y",
                                        "m",
                                        "-",
                                        ":",
                                        ".",
                                        "\xc3\xa4"};
    static const char *const spans[] = {"1",       "-2.5", "year",  "mons",    "day",
                                        "3-4",     "ago",  "02:03", "-1:02.5", "weeks",
                                        "ms",      "P1Y",  "T2H",   "0001-02", "30000000000",
                                        "century", ".5",   "@",     "1e9"};
    static const char *const jsons[] = {"{",
                                        "}",
                                        "[",
                                        "]",
                                        ",",
                                        ":",
                                        "\"a\"",
                                        "\"b\"",
                                        "1",
                                        "-1.50",
                                        "1e2",
                                        "true",
                                        "null",
                                        " ",
                                        "\"\\u00e4\"",
                                        "\"\\ud83d\\ude00\"",
                                        "\"\\ud83d\"",
                                        "[1, 2]",
                                        "{\"a\": {\"b\": []}}"};
    static const char *const arrays[] = {"{",     "}",     "{",     "}",      ",",    ",",
                                         "1",     "2",     "null",  "-3.0",   "\"",   "\\",
                                         "{1,2}", "{1,2}", "{1,1}", "[0:1]=", "{{2}}"};
    bool array = type_is_array(t), json = array || t == TYPE_JSON || t == TYPE_JSONB;
    const char *const *words = array ? arrays : json ? jsons : t == TYPE_INTERVAL ? spans : times;
    size_t n = array                ? sizeof arrays / sizeof *arrays
               : json               ? sizeof jsons / sizeof *jsons
               : t == TYPE_INTERVAL ? sizeof spans / sizeof *spans
                                    : sizeof times / sizeof *times;
    const char *text = "";

    for (uint64_t i = rng_below(r, 5) + 1; i > 0; i--)
        text = arena_printf(&mem, "%s%s%s", text, json || rng_chance(r, 0.1) ? "" : " ",
                            words[rng_below(r, n)]);
    return bytes_str(text);
}

static int sign(int v)
{
    return (v > 0) - (v < 0);
}

/* Codes of keys stand in the order of their values, and give them back where they say so. */
static void check_keys(const struct datum *a, const struct datum *b)
{
    const struct type_ops *t = type_ops(a->type);

    for (int dir = KEY_ASC; dir <= KEY_DESC; dir++) {
        struct buf x = {0}, y = {0};
        struct datum back = {.type = a->type};
        struct rd r;
        int c;

        t->put_key(&x, a, (enum key_dir)dir);
        t->put_key(&y, b, (enum key_dir)dir);
        c = sign(bytes_cmp(buf_bytes(&x), buf_bytes(&y)));
        assert_int_equal(dir == KEY_ASC ? c : -c, sign(datum_cmp(a, b)));
        r = rd_of(buf_bytes(&x));
        t->get_key(&r, (enum key_dir)dir, &back, &mem);
        assert_false(r.bad);
        assert_int_equal(rd_left(&r), 0);
        if (!t->key_inexact)
            assert_string_equal(text_of(&back), text_of(a));
        buf_fini(&x);
        buf_fini(&y);
    }
}

static void words_in_any_order_round_trip_and_keys_keep_their_order(void **state)
{
    static const enum sql_type types[] = {TYPE_DATE,           TYPE_TIME,
                                          TYPE_TIMETZ,         TYPE_TIMESTAMP,
                                          TYPE_INTERVAL,       TYPE_JSON,
                                          TYPE_JSONB,          TYPE_TIMESTAMPTZ,
                                          TYPE_ARRAY_OF(INT4), TYPE_ARRAY_OF(NUMERIC),
                                          TYPE_ARRAY_OF(TEXT)};
    enum { N = sizeof types / sizeof types[0] };
    struct datum last[N] = {{0}};
    int n_taken[N] = {0};
    struct rng r;

    (void)state;
    rng_seed(&r, 31);
    for (int i = 0; i < 40000; i++) {
        int k = i % N;
        struct datum d, back;

        if (datum_from_text(types[k], soup_text(&r, types[k]), &mem, &d, NULL) != ST_OK)
            continue;
        assert_int_equal(datum_from_text(types[k], datum_text(&d, &mem), &mem, &back, NULL), ST_OK);
        assert_int_equal(datum_cmp(&d, &back), 0);
        assert_true(datum_hash(&d) == datum_hash(&back));
        if (n_taken[k]++ > 0 && types[k] != TYPE_JSON)
            check_keys(&d, &last[k]);
        last[k] = d;
    }
    for (int k = 0; k < N; k++)
        assert_true(n_taken[k] > 100);
}

static void floats_random_read_back_exactly(void **state)
{
    struct rng r;

    (void)state;
    rng_seed(&r, 11);
    for (int i = 0; i < 20000; i++) {
        uint64_t bits = rng_next(&r);
        struct datum d = {.type = TYPE_FLOAT8};
        struct datum back;
        const char *text;

        if (i % 3 == 0)
            bits &= UINT64_C(0xfff0000000000000); /* powers of two */
        if (i % 5 == 0)
            bits &= UINT64_C(0x800fffffffffffff); /* subnormal */
        memcpy(&d.d, &bits, 8);
        if (i % 2 == 0)
            d = (struct datum){.type = TYPE_FLOAT4, .d = (double)(float)d.d};
        text = text_of(&d);
        back = value(d.type, text);
        assert_true(isnan(d.d) ? isnan(back.d) : memcmp(&d.d, &back.d, 8) == 0);
        assert_true(strlen(text) <= 24); /* sign, 17 digits, point, exponent */
        if (i % 64 == 0)
            arena_reset(&mem);
    }
}

static void compare_and_hash_agree(void **state)
{
    static const char *const numbers[] = {"0",   "0.00", "-0.0", "1",     "1.0", "1.000",   "10",
                                          "1e1", "0.1",  "NaN",  "1e-20", "-1",  "Infinity"};
    struct datum zero = {.type = TYPE_FLOAT8, .d = 0.0};
    struct datum minus = {.type = TYPE_FLOAT8, .d = -0.0};
    struct datum nan1 = {.type = TYPE_FLOAT8, .d = NAN};
    struct datum nan2 = {.type = TYPE_FLOAT8, .d = -NAN};
    struct datum inf = {.type = TYPE_FLOAT8, .d = INFINITY};
    struct datum c3 = {.type = TYPE_BPCHAR, .s = bytes_str("a  ")};
    struct datum c1 = {.type = TYPE_BPCHAR, .s = bytes_str("a")};

    (void)state;
    assert_int_equal(datum_cmp(&zero, &minus), 0);
    assert_true(datum_hash(&zero) == datum_hash(&minus));
    assert_int_equal(datum_cmp(&nan1, &nan2), 0);
    assert_true(datum_hash(&nan1) == datum_hash(&nan2));
    assert_true(datum_cmp(&nan1, &inf) > 0);
    assert_int_equal(datum_cmp(&c3, &c1), 0);
    assert_true(datum_hash(&c3) == datum_hash(&c1));
    for (size_t i = 0; i < sizeof numbers / sizeof numbers[0]; i++) {
        for (size_t k = 0; k < sizeof numbers / sizeof numbers[0]; k++) {
            struct datum a = value(TYPE_NUMERIC, numbers[i]);
            struct datum b = value(TYPE_NUMERIC, numbers[k]);

            assert_int_equal(datum_cmp(&a, &b), -datum_cmp(&b, &a));
            if (datum_cmp(&a, &b) == 0)
                assert_true(datum_hash(&a) == datum_hash(&b));
        }
    }
}

static void copy_outlives_its_source(void **state)
{
    struct arena other;
    struct datum n;
    struct datum t;

    (void)state;
    arena_init(&other, 0);
    n = value(TYPE_NUMERIC, "123456789012345678901234567890.5");
    t = value(TYPE_TEXT, "hello");
    n = datum_copy(&n, &other);
    t = datum_copy(&t, &other);
    arena_fini(&mem);
    arena_init(&mem, 0);
    assert_string_equal(text_of(&n), "123456789012345678901234567890.5");
    assert_string_equal(text_of(&t), "hello");
    arena_fini(&other);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(types_names_and_oids_agree, setup, teardown),
        cmocka_unit_test_setup_teardown(text_in_gives_the_canonical_text_out, setup, teardown),
        cmocka_unit_test_setup_teardown(text_that_is_no_value_is_an_error, setup, teardown),
        cmocka_unit_test_setup_teardown(binary_is_what_postgresql_sends, setup, teardown),
        cmocka_unit_test_setup_teardown(binary_of_wrong_length_or_range_is_an_error, setup,
                                        teardown),
        cmocka_unit_test_setup_teardown(random_bytes_never_crash_and_what_is_taken_round_trips,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(words_in_any_order_round_trip_and_keys_keep_their_order,
                                        setup, teardown),
        cmocka_unit_test_setup_teardown(floats_random_read_back_exactly, setup, teardown),
        cmocka_unit_test_setup_teardown(compare_and_hash_agree, setup, teardown),
        cmocka_unit_test_setup_teardown(copy_outlives_its_source, setup, teardown),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

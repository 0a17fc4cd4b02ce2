/* Spans of keys, against the sets of keys that they stand for. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/key_span.h"

/* Ascending. As an end, the first one is above all. */
static const struct bytes keys[] = {
    {NULL, 0},
    {(const uint8_t *)"a", 1},
    {(const uint8_t *)"a\0", 2},
    {(const uint8_t *)"a\1", 2},
    {(const uint8_t *)"b", 1},
    {(const uint8_t *)"c\0", 2},
};
enum { N_KEYS = sizeof keys / sizeof keys[0], N_SPANS = N_KEYS * N_KEYS };

static struct key_span span_number(int n)
{
    return (struct key_span){keys[n / N_KEYS], keys[n % N_KEYS]};
}

/* Bit k stands for keys[k]. */
static unsigned expected_keys(int n)
{
    int end = n % N_KEYS == 0 ? N_KEYS : n % N_KEYS;

    return ((1u << end) - 1) & ~((1u << n / N_KEYS) - 1);
}

static unsigned keys_in(struct key_span s)
{
    unsigned set = 0;

    for (int k = 0; k < N_KEYS; k++)
        set |= (unsigned)key_span_contains(s, keys[k]) << k;
    return set;
}

static void check_pair(int a, int b)
{
    struct key_span both[] = {span_number(a), span_number(b)};
    unsigned x = expected_keys(a), y = expected_keys(b);
    bool has_gap = ((x | x << 1 | x >> 1) & y) == 0;

    assert_int_equal(keys_in(key_span_intersect(both[0], both[1])), x & y);
    if (x == 0 || y == 0)
        return;
    assert_int_equal(key_span_overlaps(both[0], both[1]), (x & y) != 0);
    assert_int_equal(key_spans_unite(both, 2), has_gap ? 2 : 1);
    assert_int_equal(keys_in(both[0]) | (has_gap ? keys_in(both[1]) : 0), x | y);
    assert_true(!has_gap || keys_in(both[0]) < keys_in(both[1]));
}

static void operations_agree_with_sets(void **state)
{
    (void)state;
    for (int a = 0; a < N_SPANS; a++) {
        assert_int_equal(keys_in(span_number(a)), expected_keys(a));
        assert_int_equal(key_span_is_empty(span_number(a)), expected_keys(a) == 0);
        assert_int_equal(key_span_is_single(span_number(a)), a == 1 * N_KEYS + 2);
        for (int b = 0; b < N_SPANS; b++)
            check_pair(a, b);
    }
}

static void copies_and_encodings_keep_the_keys(void **state)
{
    struct arena mem = {0};
    struct buf out = {0};

    (void)state;
    for (int a = 0; a < N_SPANS; a++) {
        struct rd in;

        buf_reset(&out);
        key_span_put(&out, span_number(a));
        in = rd_of(buf_bytes(&out));
        assert_int_equal(keys_in(key_span_copy(&mem, key_span_read(&in))), expected_keys(a));
    }
    buf_reset(&out);
    key_span_put(&out, key_span_copy(&mem, key_span_single(&mem, keys[1])));
    assert_true(bytes_eq(buf_bytes(&out), bytes_of("\1a\2a\0", 5)));
    buf_fini(&out);
    arena_fini(&mem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(operations_agree_with_sets),
        cmocka_unit_test(copies_and_encodings_keep_the_keys),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

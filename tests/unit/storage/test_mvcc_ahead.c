/* Read-ahead gives a walk the versions that it gets without, for fewer seeks. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "storage/mvcc/mvcc_ahead.h"
#include "tests/unit/storage/row_store.h"

struct history {
    int n_keys, n_eras, writes_per_era;
    size_t value_max;
};

static void write_history(struct row_store *s, struct history h)
{
    static uint8_t value[20000];
    struct engine_txn *x;
    struct rng rng;

    rng_seed(&rng, 1);
    OK(mvcc_enable_heads(s->e, NULL));
    for (int era = 1; era <= h.n_eras; era++) {
        OK(engine_begin(s->e, &x, NULL));
        for (int i = 0; i < h.writes_per_era; i++) {
            uint64_t row = rng_below(&rng, (uint64_t)h.n_keys);
            const uint8_t key[] = {2, 1, 1 + row % 2, 1, 1, 1, (uint8_t)(row >> 8), (uint8_t)row};
            tstamp ts = era * ERA + i;

            memcpy(value, &ts, sizeof ts);
            OK(mvcc_put(x, bytes_of(key, sizeof key), ts,
                        bytes_of(value, rng_below(&rng, h.value_max)), NULL));
        }
        OK(engine_commit(x, ENGINE_NOSYNC, NULL));
    }
}

/* Appends all versions to `out`, in slices as a replica snapshot does. Returns the seeks. */
static uint64_t walk(struct row_store *s, bool reads_ahead, struct buf *out)
{
    enum { SLICE_VERSIONS = 1000 };
    struct buf key = {0};
    tstamp ts = TSTAMP_MAX;
    size_t per_era = 0;
    enum status st;

    s->n_seeks = 0;
    do {
        struct mvcc_iter it = {.ahead = reads_ahead ? mvcc_ahead_new(per_era) : NULL};

        OK(engine_cursor_open(s->e, ENGINE_DATA, &it.c, NULL));
        st = mvcc_iter_seek(&it, buf_bytes(&key), ts, NULL);
        for (int n = 0; st == ST_OK && n < SLICE_VERSIONS; n++) {
            mvcc_encode(out, it.v.key, it.v.ts);
            buf_put_bytes(out, it.v.value);
            st = mvcc_iter_next(&it, NULL);
        }
        if (st == ST_OK) {
            buf_assign(&key, it.v.key);
            ts = it.v.ts;
        }
        if (reads_ahead)
            per_era = mvcc_ahead_free(it.ahead);
        engine_cursor_close(it.c);
    } while (st == ST_OK);
    assert_int_equal(st, ST_NOTFOUND);
    buf_fini(&key);
    return s->n_seeks;
}

/* Returns the seeks with read-ahead, as a percentage of those without. */
static uint64_t compare_walks(struct history h)
{
    struct row_store *s = row_store_open(ROWS_IN_MEMORY);
    struct buf plain = {0}, read_ahead = {0};
    uint64_t n_plain, n_ahead;

    write_history(s, h);
    n_plain = walk(s, false, &plain);
    n_ahead = walk(s, true, &read_ahead);
    assert_true(bytes_eq(buf_bytes(&plain), buf_bytes(&read_ahead)));
    buf_fini(&plain);
    buf_fini(&read_ahead);
    row_store_close(s);
    return 100 * n_ahead / n_plain;
}

static void dense_history_takes_few_seeks(void **state)
{
    (void)state;
    assert_in_range(compare_walks((struct history){500, 40, 450, 100}), 1, 12);
}

static void other_histories_take_hardly_more(void **state)
{
    static const struct history histories[] = {
        {3, 5, 900, 100},    /* hot keys */
        {200, 700, 3, 100},  /* more eras than lanes */
        {50, 10, 50, 20000}, /* large rows */
    };

    (void)state;
    for (size_t i = 0; i < sizeof histories / sizeof histories[0]; i++)
        assert_in_range(compare_walks(histories[i]), 1, 140);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(dense_history_takes_few_seeks),
        cmocka_unit_test(other_histories_take_hardly_more),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

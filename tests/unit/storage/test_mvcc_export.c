/* Exports of random histories against a model, with small slices and with lists of keys. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rng.h"
#include "storage/engine/engine_mem.h"
#include "storage/mvcc/mvcc_changes.h"
#include "storage/mvcc/mvcc_export.h"

enum { N_KEYS = 30, N_TIMES = 40, N_EXPORTS = 3000 };
enum cell { ABSENT, VALUE, TOMBSTONE };

static enum cell model[N_KEYS][N_TIMES + 1];
static uint8_t key_bytes[N_KEYS + 1];

static struct bytes key_of(size_t k)
{
    key_bytes[k] = (uint8_t)('A' + k);
    return bytes_of(&key_bytes[k], 1);
}

/* No export has the steps of a transaction, which lie behind their rows. */
static void put_step(struct engine_txn *x, size_t k, tstamp ts)
{
    const uint8_t key[] = {(uint8_t)('A' + k), 1}, note = MVCC_STEP_MARK;

    assert_int_equal(mvcc_move(x, bytes_of(key, sizeof key), ts, NULL, bytes_of(&note, 1), NULL),
                     ST_OK);
}

static void fill(struct engine *e, struct rng *rng)
{
    struct engine_txn *x;
    struct err err;

    assert_int_equal(engine_begin(e, &x, &err), ST_OK);
    for (size_t k = 0; k < N_KEYS; k++) {
        double density = (double)rng_below(rng, 4) / 4; /* some keys have no version at all */

        for (tstamp ts = 1; ts <= N_TIMES; ts++) {
            uint8_t value = (uint8_t)ts;

            if (!rng_chance(rng, density))
                continue;
            model[k][ts] = rng_chance(rng, 0.3) ? TOMBSTONE : VALUE;
            assert_int_equal(model[k][ts] == VALUE
                                 ? mvcc_put(x, key_of(k), ts, bytes_of(&value, 1), &err)
                                 : mvcc_tombstone(x, key_of(k), ts, &err),
                             ST_OK);
            if (ts % 4 == 0)
                put_step(x, k, ts);
        }
    }
    assert_int_equal(engine_commit(x, ENGINE_NOSYNC, &err), ST_OK);
}

static void print_version(void *arg, const struct mvcc_exported *v)
{
    buf_printf(arg, "%c@%d=%d ", v->key.ptr[0], (int)v->ts, v->tombstone ? -1 : v->value.ptr[0]);
}

static void print_expected(struct buf *out, size_t k, tstamp from, tstamp to)
{
    for (tstamp ts = to; ts > from; ts--) {
        if (model[k][ts] == VALUE || (model[k][ts] == TOMBSTONE && from != 0))
            buf_printf(out, "%c@%d=%d ", key_of(k).ptr[0], (int)ts,
                       model[k][ts] == VALUE ? (int)ts : -1);
        if (model[k][ts] != ABSENT && from == 0)
            break;
    }
}

static void check_random_export(struct engine *e, struct rng *rng)
{
    size_t first = rng_below(rng, N_KEYS), end = first + 1 + rng_below(rng, N_KEYS - first);
    struct buf got = {0}, expected = {0};
    struct mvcc_export x = {.to = rng_between(rng, 1, N_TIMES),
                            .end = end == N_KEYS ? bytes_of(NULL, 0) : key_of(end),
                            .max_bytes = rng_below(rng, 12),
                            .version = print_version,
                            .arg = &got};
    struct mvcc_export_position at = {0};
    struct bytes listed[N_KEYS];
    struct err err;

    x.from = rng_chance(rng, 0.3) ? 0 : rng_between(rng, 1, x.to);
    x.keys = rng_chance(rng, 0.5) ? listed : NULL;
    for (size_t k = 0; k < N_KEYS; k++) {
        if (x.keys != NULL && rng_chance(rng, 0.6))
            continue;
        listed[x.n_keys++] = key_of(k);
        if (first <= k && k < end)
            print_expected(&expected, k, x.from, x.to);
    }
    mvcc_export_seek(&at, &x, first == 0 ? bytes_of(NULL, 0) : key_of(first));
    for (int n_slices = 0; !at.done; n_slices++) {
        assert_true(n_slices <= N_KEYS * N_TIMES);
        assert_int_equal(mvcc_export_slice(e, &x, &at, &err), ST_OK);
    }
    assert_true(bytes_eq(buf_bytes(&at.key), x.end));
    buf_put_u8(&got, 0);
    buf_put_u8(&expected, 0);
    assert_string_equal(got.ptr, expected.ptr);
    mvcc_export_position_fini(&at);
    buf_fini(&got);
    buf_fini(&expected);
}

static void exports_equal_the_model(void **state)
{
    struct memdisk *disk = memdisk_new(1);
    struct engine *e = engine_mem_open(disk, NULL);
    struct rng rng;

    (void)state;
    rng_seed(&rng, 1);
    fill(e, &rng);
    for (int i = 0; i < N_EXPORTS; i++)
        check_random_export(e, &rng);
    engine_close(e);
    memdisk_free(disk);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(exports_equal_the_model)};

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* How much of its cache an engine fills (E11, E13). The rounds run on a made-up clock; only
 * the library's eviction takes real time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <ftw.h>

#include "base/clock.h"
#include "storage/engine/cache_goal.h"
#include "storage/engine/engine.h"

#define OK(call) assert_int_equal((call), ST_OK)

enum { ROWS = 10000, VALUE_BYTES = 4000, TABLE_BYTES = ROWS * VALUE_BYTES };

#define IDLE_NS (10 * (int64_t)NS_PER_S)

static int remove_entry(const char *path, const struct stat *sb, int flag, struct FTW *ftw)
{
    (void)sb;
    (void)flag;
    (void)ftw;
    return remove(path);
}

static void write_rows(struct engine *e)
{
    uint8_t key[8], value[VALUE_BYTES] = {0};
    struct engine_txn *x;

    for (uint64_t row = 0; row < ROWS; row++) {
        be64_put(key, row);
        be64_put(value, row);
        OK(engine_begin(e, &x, NULL));
        OK(engine_put(x, ENGINE_DATA, bytes_of(key, sizeof key), bytes_of(value, sizeof value),
                      NULL));
        OK(engine_commit(x, ENGINE_NOSYNC, NULL));
    }
}

static void read_rows(struct engine *e, uint64_t n)
{
    struct engine_cursor *c;

    OK(engine_cursor_open(e, ENGINE_DATA, &c, NULL));
    for (uint64_t row = 0; row < n; row++) {
        OK(row == 0 ? engine_seek(c, bytes_str(""), NULL) : engine_next(c, NULL));
        assert_int_equal(be64_get(engine_value(c).ptr), row);
    }
    engine_cursor_close(c);
}

static struct engine_stats stats(struct engine *e)
{
    struct engine_stats s;

    engine_stats(e, &s);
    return s;
}

static struct engine *open_engine(const char *dir, uint64_t cache_mib)
{
    const struct engine_options opts = {
        .dir = dir, .cache_bytes = cache_mib << 20, .log_file_bytes = 1 << 20};
    struct engine *e;

    OK(engine_wt_open(&opts, &e, NULL));
    return e;
}

static int make_directory(void **state)
{
    *state = mkdtemp(strdup("/tmp/mrd-cache-XXXXXX"));
    return 0;
}

static int remove_directory(void **state)
{
    int result = nftw(*state, remove_entry, 8, FTW_DEPTH | FTW_PHYS);

    free(*state);
    return result;
}

static void cache_is_released_only_while_the_engine_is_idle(void **state)
{
    struct cache_goal c = {.engine = open_engine(*state, 256), .idle_ns = IDLE_NS};
    int64_t now = 1, deadline = mono_now() + 120 * (int64_t)NS_PER_S;

    write_rows(c.engine);
    for (int i = 0; i < 3; i++, now += IDLE_NS) {
        read_rows(c.engine, ROWS);
        (void)cache_goal_round(&c, now);
        assert_int_equal(c.bytes_before, 0);
    }

    read_rows(c.engine, 100); /* as little as background tasks read */
    (void)cache_goal_round(&c, now - 1);
    assert_int_equal(c.bytes_before, 0);
    (void)cache_goal_round(&c, now);
    assert_true(c.bytes_before > TABLE_BYTES);
    read_rows(c.engine, ROWS);
    (void)cache_goal_round(&c, now);
    assert_int_equal(c.bytes_before, 0); /* the work has ended the release */

    write_rows(c.engine);
    while (stats(c.engine).cache_bytes > 2 * (uint64_t)IDLE_CACHE_KEPT_BYTES ||
           c.bytes_before != 0) {
        assert_true(mono_now() < deadline);
        (void)cache_goal_round(&c, now += IDLE_NS);
        mono_sleep_until(mono_now() + 100 * (int64_t)NS_PER_MS);
    }
    read_rows(c.engine, ROWS);
    assert_true(stats(c.engine).cache_bytes > TABLE_BYTES); /* it may grow again */
    assert_int_equal(stats(c.engine).lookaside_inserts, 0);
    engine_close(c.engine);
}

static void await_eviction(struct engine *e, uint64_t bytes)
{
    int64_t deadline = mono_now() + 120 * (int64_t)NS_PER_S;

    while (stats(e).cache_bytes > bytes) {
        assert_true(mono_now() < deadline);
        mono_sleep_until(mono_now() + 20 * (int64_t)NS_PER_MS);
    }
}

static void elastic_cache_grows_for_misses_only(void **state)
{
    enum { BASE = TABLE_BYTES / 4 };
    struct cache_goal c = {.engine = open_engine(*state, 256), .base_bytes = BASE};
    int64_t now = 1, deadline = mono_now() + 120 * (int64_t)NS_PER_S;

    write_rows(c.engine);
    (void)cache_goal_round(&c, now);
    await_eviction(c.engine, 2 * (uint64_t)BASE);
    read_rows(c.engine, ROWS);
    (void)cache_goal_round(&c, now += 100 * (int64_t)NS_PER_S); /* too slow to count */
    assert_int_equal(c.applied, BASE);

    await_eviction(c.engine, 2 * (uint64_t)BASE);
    read_rows(c.engine, ROWS);
    (void)cache_goal_round(&c, now += NS_PER_S);
    assert_true(c.applied > TABLE_BYTES);
    while (stats(c.engine).cache_bytes < TABLE_BYTES) { /* queued evictions still happen */
        assert_true(mono_now() < deadline);
        read_rows(c.engine, ROWS);
    }

    for (int minute = 0; minute < 90; minute++)
        (void)cache_goal_round(&c, now += 60 * (int64_t)NS_PER_S);
    await_eviction(c.engine, 2 * (uint64_t)BASE);
    assert_int_equal(stats(c.engine).lookaside_inserts, 0);
    engine_close(c.engine);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, make_directory, remove_directory)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(cache_is_released_only_while_the_engine_is_idle),
        TEST(elastic_cache_grows_for_misses_only),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

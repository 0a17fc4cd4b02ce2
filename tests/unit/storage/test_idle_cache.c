/* An idle engine releases its cache, and a busy one keeps it (E11). The rounds run on a made-up
 * clock; only the library's eviction takes real time. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>
#include <ftw.h>

#include "base/clock.h"
#include "storage/engine/engine.h"
#include "storage/engine/idle_cache.h"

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

static void cache_is_released_only_while_the_engine_is_idle(void **state)
{
    char dir[] = "/tmp/mrd-idle-XXXXXX";
    struct engine_options opts = {
        .dir = mkdtemp(dir), .cache_bytes = 256 << 20, .log_file_bytes = 1 << 20};
    struct idle_cache c = {.idle_ns = IDLE_NS};
    int64_t now = 1, deadline = mono_now() + 120 * (int64_t)NS_PER_S;

    (void)state;
    OK(engine_wt_open(&opts, &c.engine, NULL));
    write_rows(c.engine);
    for (int i = 0; i < 3; i++, now += IDLE_NS) {
        read_rows(c.engine, ROWS);
        (void)idle_cache_round(&c, now);
        assert_int_equal(c.bytes_before, 0);
    }

    read_rows(c.engine, 100); /* as little as background tasks read */
    (void)idle_cache_round(&c, now - 1);
    assert_int_equal(c.bytes_before, 0);
    (void)idle_cache_round(&c, now);
    assert_true(c.bytes_before > TABLE_BYTES);
    read_rows(c.engine, ROWS);
    (void)idle_cache_round(&c, now);
    assert_int_equal(c.bytes_before, 0); /* the work has ended the release */

    write_rows(c.engine);
    while (stats(c.engine).cache_bytes > 2 * (uint64_t)IDLE_CACHE_KEPT_BYTES ||
           c.bytes_before != 0) {
        assert_true(mono_now() < deadline);
        (void)idle_cache_round(&c, now += IDLE_NS);
        mono_sleep_until(mono_now() + 100 * (int64_t)NS_PER_MS);
    }
    read_rows(c.engine, ROWS);
    assert_true(stats(c.engine).cache_bytes > TABLE_BYTES); /* it may grow again */
    assert_int_equal(stats(c.engine).lookaside_inserts, 0);
    engine_close(c.engine);
    assert_int_equal(nftw(dir, remove_entry, 8, FTW_DEPTH | FTW_PHYS), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(cache_is_released_only_while_the_engine_is_idle),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

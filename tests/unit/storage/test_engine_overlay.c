/* An overlay must read like an engine that took the same writes, and leave its base alone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/rng.h"
#include "storage/engine/engine_mem.h"
#include "storage/engine/engine_overlay.h"

enum { KEYS = 24, ROUNDS = 300, MOVES = 40 };

/* Keys of one or two bytes, so that some are the immediate successors of others. */
static struct bytes random_key(struct rng *rng, uint8_t room[static 2])
{
    room[0] = (uint8_t)(1 + rng_below(rng, KEYS));
    room[1] = 0;
    return bytes_of(room, 1 + rng_below(rng, 2));
}

static void write_randomly(struct rng *rng, struct engine *const *engines, size_t n)
{
    uint8_t a[2], b[2];
    struct bytes key = random_key(rng, a), other = random_key(rng, b);
    enum engine_table table = rng_chance(rng, 0.5) ? ENGINE_LOG : ENGINE_DATA;
    uint64_t kind = rng_below(rng, 20);
    struct err err;

    if (rng_chance(rng, 0.2))
        other.len = 0;
    for (size_t i = 0; i < n; i++) {
        struct engine_txn *x;

        if (kind == 0) {
            assert_int_equal(engine_truncate(engines[i], table, key, other, &err), ST_OK);
            continue;
        }
        assert_int_equal(engine_begin(engines[i], &x, &err), ST_OK);
        assert_int_equal(kind < 7 ? engine_delete(x, table, key, &err)
                                  : engine_put(x, table, key, other, &err),
                         ST_OK);
        assert_int_equal(engine_commit(x, ENGINE_SYNC, &err), ST_OK);
    }
}

static enum status move(struct engine_cursor *c, uint64_t how, struct bytes key)
{
    struct err err;

    if (how < 2)
        return how == 0 ? engine_seek(c, key, &err) : engine_seek_before(c, key, &err);
    return how % 2 == 0 ? engine_next(c, &err) : engine_prev(c, &err);
}

static void assert_reads_alike(struct rng *rng, struct engine *a, struct engine *b)
{
    enum engine_table table = rng_chance(rng, 0.5) ? ENGINE_LOG : ENGINE_DATA;
    enum status st = ST_NOTFOUND;
    struct engine_cursor *x, *y;
    struct err err;

    assert_int_equal(engine_cursor_open(a, table, &x, &err), ST_OK);
    assert_int_equal(engine_cursor_open(b, table, &y, &err), ST_OK);
    for (int i = 0; i < MOVES; i++) {
        uint64_t how = rng_below(rng, st == ST_OK ? 10 : 2);
        uint8_t room[2];
        struct bytes key = rng_chance(rng, 0.1) ? bytes_of("", 0) : random_key(rng, room);

        st = move(x, how, key);
        assert_int_equal(move(y, how, key), st);
        assert_true(st != ST_OK || (bytes_eq(engine_key(x), engine_key(y)) &&
                                    bytes_eq(engine_value(x), engine_value(y))));
    }
    engine_cursor_close(x);
    engine_cursor_close(y);
}

static void overlay_reads_its_writes_and_keeps_the_base(void **state)
{
    enum { BASE, UNTOUCHED, MODEL, N };
    struct memdisk *disks[N];
    struct engine *e[N], *overlay;
    struct rng rng;

    (void)state;
    rng_seed(&rng, 1);
    for (int i = 0; i < N; i++) {
        disks[i] = memdisk_new(1);
        e[i] = engine_mem_open(disks[i], NULL);
    }
    for (int i = 0; i < ROUNDS; i++)
        write_randomly(&rng, e, N);
    overlay = engine_overlay_open(e[BASE]);
    for (int i = 0; i < ROUNDS; i++) {
        write_randomly(&rng, (struct engine *[]){overlay, e[MODEL]}, 2);
        assert_reads_alike(&rng, overlay, e[MODEL]);
        assert_reads_alike(&rng, e[BASE], e[UNTOUCHED]);
    }
    engine_close(overlay);
    for (int i = 0; i < N; i++) {
        engine_close(e[i]);
        memdisk_free(disks[i]);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(overlay_reads_its_writes_and_keeps_the_base),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "storage/engine/engine_mem.h"
#include "storage/mvcc/mvcc_collect.h"
#include "storage/mvcc/mvcc_dead.h"

struct world {
    struct memdisk *disk;
    struct engine *e;
    struct arena mem;
};

static int setup(void **state)
{
    struct world *w = calloc(1, sizeof *w);

    w->disk = memdisk_new(1);
    w->e = engine_mem_open(w->disk, NULL);
    arena_init(&w->mem, 0);
    *state = w;
    return 0;
}

static int teardown(void **state)
{
    struct world *w = *state;

    engine_close(w->e);
    memdisk_free(w->disk);
    arena_fini(&w->mem);
    free(w);
    return 0;
}

/* value NULL: a tombstone. */
static void put(struct world *w, struct bytes key, tstamp ts, const struct bytes *value)
{
    struct engine_txn *x;

    assert_int_equal(engine_begin(w->e, &x, NULL), ST_OK);
    if (value != NULL)
        assert_int_equal(mvcc_put(x, key, ts, *value, NULL), ST_OK);
    else
        assert_int_equal(mvcc_tombstone(x, key, ts, NULL), ST_OK);
    assert_int_equal(engine_commit(x, ENGINE_NOSYNC, NULL), ST_OK);
}

static void put_rows(struct world *w, const char *prefix, int n, tstamp ts)
{
    struct bytes value = bytes_str("value");

    for (int i = 0; i < n; i++)
        put(w, bytes_str(arena_printf(&w->mem, "%s%04d", prefix, i)), ts + i % 3, &value);
}

static void note(struct world *w, const char *start, const char *end, tstamp ts, bool dead)
{
    struct buf key = {0}, value = {0};
    struct key_span r;
    tstamp since;
    struct bytes v;

    dead_row(&key, &value, bytes_str(start), bytes_str(end), ts);
    assert_true(dead_parse(buf_bytes(&key), buf_bytes(&value), &w->mem, &r, &since));
    assert_int_equal(since, ts);
    assert_true(bytes_eq(r.start, bytes_str(start)) && bytes_eq(r.end, bytes_str(end)));
    v = buf_bytes(&value);
    put(w, buf_bytes(&key), ts, dead ? &v : NULL);
    buf_fini(&key);
    buf_fini(&value);
}

static enum status load_at(struct world *w, tstamp t, struct key_span **out, size_t *out_n)
{
    struct horizons *h = horizons_of(t);
    enum status st = dead_load(w->e, NULL, h, &w->mem, out, out_n, NULL);

    free(h);
    return st;
}

static void check_ranges(struct world *w, tstamp t, const char *want)
{
    struct key_span *r;
    char text[200] = "";
    size_t n, at = 0;

    assert_int_equal(load_at(w, t, &r, &n), ST_OK);
    for (size_t i = 0; i < n; i++)
        at += (size_t)snprintf(text + at, sizeof text - at, "%.*s-%.*s ", (int)r[i].start.len,
                               (const char *)r[i].start.ptr, (int)r[i].end.len,
                               (const char *)r[i].end.ptr);
    assert_string_equal(text, want);
}

static struct mvcc_digest digest(struct world *w, const char *start, const char *end, tstamp t)
{
    struct mvcc_digest d;

    assert_int_equal(mvcc_digest(w->e, bytes_str(start), bytes_str(end), t, &d, NULL), ST_OK);
    return d;
}

static uint64_t sweep(struct world *w, const char *start, const char *end, size_t slice)
{
    struct mvcc_removal what = {
        .span = {bytes_str(start), bytes_str(end)}, .all = true, .max_rows = slice};
    struct mvcc_removed removed = {0};
    uint64_t sum = 0;

    while (!removed.done) {
        assert_int_equal(mvcc_remove(w->e, &what, &w->mem, &removed, NULL), ST_OK);
        assert_true(removed.n_versions <= slice);
        what.resume = removed.resume;
        sum += removed.n_versions;
    }
    return sum;
}

static void dead_ranges_are_joined_and_known_from_their_time_on(void **state)
{
    struct world *w = *state;

    check_ranges(w, 100, "");
    note(w, "b", "c", 10, true);
    note(w, "x", "z", 12, true);
    note(w, "c", "d", 20, true);
    note(w, "y", "yy", 20, true);
    check_ranges(w, 9, "");
    check_ranges(w, 10, "b-c ");
    check_ranges(w, 19, "b-c x-z ");
    check_ranges(w, 20, "b-d x-z ");
    /* Forgotten by the log, but perhaps not removed here. */
    note(w, "x", "z", 30, false);
    check_ranges(w, 40, "b-d x-z ");
}

static void dead_ranges_beyond_one_cursor_are_all_found(void **state)
{
    struct world *w = *state;
    struct key_span *r;
    size_t n;

    for (int i = 0; i < 3000; i++)
        note(w, arena_printf(&w->mem, "k%04da", i), arena_printf(&w->mem, "k%04db", i), 5, true);
    assert_int_equal(load_at(w, 5, &r, &n), ST_OK);
    assert_int_equal(n, 3000);
}

/* A replica that has removed a dead range, or half of it, has the digest of one that has not. */
static void digest_leaves_dead_ranges_out(void **state)
{
    struct world *w = *state;
    struct mvcc_digest before, part;

    put_rows(w, "a", 50, 1);
    put_rows(w, "b", 500, 1);
    put_rows(w, "c", 50, 1);
    assert_int_equal(digest(w, "a", "d", 9).n_rows, 600);
    note(w, "b", "c", 10, true);
    assert_int_equal(digest(w, "a", "d", 9).n_rows, 600); /* it was not dead then */
    before = digest(w, "a", "d", 10);
    part = digest(w, "b02", "d", 10);
    assert_int_equal(before.n_rows, 100);
    assert_int_equal(part.n_rows, 50);
    assert_int_equal(sweep(w, "b", "b02", 16), 200);
    assert_int_equal(sweep(w, "b", "c", 16), 300);
    assert_int_equal(sweep(w, "b", "c", 16), 0);
    assert_int_equal(digest(w, "a", "d", 10).lo, before.lo);
    assert_int_equal(digest(w, "b02", "d", 10).lo, part.lo);
    assert_int_equal(digest(w, "a", "d", 9).n_rows, 100); /* below the horizon by then */
}

int main(void)
{
#define CASE(fn) cmocka_unit_test_setup_teardown(fn, setup, teardown)
    const struct CMUnitTest tests[] = {
        CASE(dead_ranges_are_joined_and_known_from_their_time_on),
        CASE(dead_ranges_beyond_one_cursor_are_all_found),
        CASE(digest_leaves_dead_ranges_out),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

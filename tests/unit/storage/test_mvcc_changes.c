/* The change index: reading it in slices, reading a sparse span, snapshots and trimming. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/keycodec.h"
#include "storage/engine/engine_mem.h"
#include "storage/mvcc/mvcc_changes.h"
#include "storage/mvcc/mvcc_collect.h"
#include "storage/mvcc/mvcc_dead.h"

/* The write at timestamp t goes to row t % ROWS, and has t as its value. */
enum { ROWS = 50, TIMES = 1000, EXAMINED_MAX = 64 };

struct store {
    struct memdisk *disk;
    struct engine *engine;
};

struct reading {
    tstamp from;
    int first_row, end_row;
    tstamp last;
    int n_changes, n_slices;
};

static void put_key(struct buf *out, int row)
{
    buf_reset(out);
    key_put_id(out, 1);
    key_put_id(out, 7);
    key_put_int(out, row, KEY_ASC);
}

static struct store open_store(void)
{
    struct store s = {memdisk_new(1), NULL};

    s.engine = engine_mem_open(s.disk, NULL);
    return s;
}

static void close_store(struct store s)
{
    engine_close(s.engine);
    memdisk_free(s.disk);
}

static struct store store_of(int n_rows, tstamp n_times)
{
    struct store s = open_store();
    struct engine_txn *x;
    struct buf key = {0};

    assert_int_equal(engine_begin(s.engine, &x, NULL), ST_OK);
    for (tstamp t = 1; t <= n_times; t++) {
        struct record_write w = {.value = bytes_of(&t, sizeof t), .tracked = true};

        put_key(&key, (int)(t % n_rows));
        w.key = buf_bytes(&key);
        assert_int_equal(mvcc_put_tracked(x, &w, t, NULL), ST_OK);
    }
    assert_int_equal(engine_commit(x, ENGINE_NOSYNC, NULL), ST_OK);
    buf_fini(&key);
    return s;
}

static struct store filled_store(void)
{
    return store_of(ROWS, TIMES);
}

static void check_change(void *reading, const struct row_change *c)
{
    struct reading *r = reading;
    tstamp before = c->at.ts - ROWS;

    assert_true(c->at.ts > r->last && c->at.ts >= r->from);
    assert_in_range(c->at.ts % ROWS, r->first_row, r->end_row - 1);
    assert_true(bytes_eq(c->new_value, bytes_of(&c->at.ts, sizeof(tstamp))));
    assert_int_equal(c->has_old, before > 0);
    assert_true(!c->has_old || bytes_eq(c->old_value, bytes_of(&before, sizeof before)));
    r->last = c->at.ts;
    r->n_changes++;
}

static enum status read_slices(struct store s, struct reading *r, struct mvcc_changes what)
{
    struct buf start = {0}, end = {0};
    enum status st = ST_OK;
    struct arena mem;

    arena_init(&mem, 0);
    put_key(&start, r->first_row);
    put_key(&end, r->end_row);
    what.start = buf_bytes(&start);
    what.end = buf_bytes(&end);
    what.from.ts = r->from;
    what.arg = r;
    for (; st == ST_OK && what.from.ts <= what.through; r->n_slices++)
        st = mvcc_read_changes(s.engine, &what, &mem, &what.from, NULL);
    arena_fini(&mem);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

static enum status read_all(struct store s, struct reading *r, size_t max_bytes)
{
    const struct mvcc_changes how = {.through = TIMES,
                                     .max_bytes = max_bytes,
                                     .max_examined = EXAMINED_MAX,
                                     .change = check_change};

    return read_slices(s, r, how);
}

static void slices_of_any_size_return_every_change(void **state)
{
    struct store s = filled_store();

    (void)state;
    for (size_t max_bytes = 1; max_bytes < 100000; max_bytes *= 7) {
        for (int n_rows = 1; n_rows <= ROWS; n_rows += 7) {
            struct reading r = {.from = 101, .end_row = n_rows};

            assert_int_equal(read_all(s, &r, max_bytes), ST_OK);
            assert_int_equal(r.n_changes, (TIMES - 100) / ROWS * n_rows);
        }
    }
    close_store(s);
}

static void narrow_span_skips_the_changes_of_others(void **state)
{
    struct store s = filled_store();
    struct reading r = {.from = 1, .first_row = 3, .end_row = 5};

    (void)state;
    assert_int_equal(read_all(s, &r, SIZE_MAX), ST_OK);
    assert_int_equal(r.n_changes, 2 * TIMES / ROWS);
    assert_int_equal(r.n_slices, 1);
    close_store(s);
}

static void count_change(void *reading, const struct row_change *c)
{
    struct reading *r = reading;

    assert_true(c->at.ts > r->last);
    r->last = c->at.ts;
    r->n_changes++;
}

/* The probe succeeds for one row, finds too many versions of two, and is not tried for more. */
static void long_slices_return_every_change(void **state)
{
    enum { MANY_ROWS = 200, VERSIONS = 600 };
    static const int widths[] = {1, 2, 20, MANY_ROWS};
    struct store s = store_of(MANY_ROWS, MANY_ROWS * VERSIONS);

    (void)state;
    for (size_t i = 0; i < sizeof widths / sizeof widths[0]; i++) {
        struct reading r = {.from = 1, .end_row = widths[i]};
        const struct mvcc_changes how = {.through = MANY_ROWS * VERSIONS,
                                         .max_bytes = SIZE_MAX,
                                         .max_examined = 4096,
                                         .change = count_change};

        assert_int_equal(read_slices(s, &r, how), ST_OK);
        assert_int_equal(r.n_changes, VERSIONS * widths[i]);
    }
    close_store(s);
}

static void copied_rows_are_indexed(void **state)
{
    struct store from = filled_store(), to = open_store();
    struct reading r = {.from = 1, .end_row = ROWS};
    struct engine_cursor *c;
    struct engine_txn *x;

    (void)state;
    assert_int_equal(engine_cursor_open(from.engine, ENGINE_DATA, &c, NULL), ST_OK);
    assert_int_equal(engine_begin(to.engine, &x, NULL), ST_OK);
    for (enum status st = engine_seek(c, bytes_str("\x01"), NULL); st == ST_OK;
         st = engine_next(c, NULL)) {
        assert_int_equal(engine_put(x, ENGINE_DATA, engine_key(c), engine_value(c), NULL), ST_OK);
        assert_int_equal(mvcc_index_copied(x, engine_key(c), engine_value(c), NULL), ST_OK);
    }
    engine_cursor_close(c);
    assert_int_equal(engine_commit(x, ENGINE_NOSYNC, NULL), ST_OK);
    assert_int_equal(read_all(to, &r, SIZE_MAX), ST_OK);
    assert_int_equal(r.n_changes, TIMES);
    close_store(from);
    close_store(to);
}

static void trimmed_entries_fail_the_read(void **state)
{
    struct store s = filled_store();
    struct horizons *h = horizons_of(400);
    struct reading too_old = {.from = 400, .end_row = ROWS}, kept = {.from = 401, .end_row = ROWS};
    struct buf resume = {0};
    size_t n_removed;

    (void)state;
    assert_int_equal(mvcc_trim_changes(s.engine, h, &resume, &n_removed, NULL), ST_OK);
    assert_int_equal(n_removed, 400);
    assert_int_equal(read_all(s, &too_old, SIZE_MAX), ST_NOTFOUND);
    assert_int_equal(read_all(s, &kept, SIZE_MAX), ST_OK);
    assert_int_equal(kept.n_changes, TIMES - 400);
    buf_fini(&resume);
    free(h);
    close_store(s);
}

static int count_entries(struct store s)
{
    const struct bytes index = bytes_of("\x00\xfd", 2);
    struct engine_cursor *c;
    int n = 0;

    assert_int_equal(engine_cursor_open(s.engine, ENGINE_DATA, &c, NULL), ST_OK);
    for (enum status st = engine_seek(c, index, NULL);
         st == ST_OK && bytes_starts(engine_key(c), index); st = engine_next(c, NULL))
        n++;
    engine_cursor_close(c);
    return n;
}

/* CS13 */
static void erased_rows_leave_no_keys_in_the_index(void **state)
{
    enum { VERSIONS = 300 }; /* of each row, so that ten rows take several slices */
    struct store s = store_of(ROWS, (tstamp)ROWS * VERSIONS);
    struct buf start = {0}, end = {0};
    struct mvcc_removal sweep = {.all = true, .max_rows = SIZE_MAX};
    struct mvcc_removed removed;
    struct arena mem;

    (void)state;
    arena_init(&mem, 0);
    put_key(&start, 10);
    put_key(&end, 20);
    assert_int_equal(
        mvcc_clear(s.engine, (struct key_span){buf_bytes(&start), buf_bytes(&end)}, NULL), ST_OK);
    assert_int_equal(count_entries(s), (ROWS - 10) * VERSIONS);
    put_key(&start, 30);
    put_key(&end, 35);
    sweep.span = (struct key_span){buf_bytes(&start), buf_bytes(&end)};
    assert_int_equal(mvcc_remove(s.engine, &sweep, &mem, &removed, NULL), ST_OK);
    assert_int_equal(count_entries(s), (ROWS - 15) * VERSIONS);
    arena_fini(&mem);
    buf_fini(&start);
    buf_fini(&end);
    close_store(s);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(slices_of_any_size_return_every_change),
        cmocka_unit_test(narrow_span_skips_the_changes_of_others),
        cmocka_unit_test(long_slices_return_every_change),
        cmocka_unit_test(copied_rows_are_indexed),
        cmocka_unit_test(trimmed_entries_fail_the_read),
        cmocka_unit_test(erased_rows_leave_no_keys_in_the_index),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

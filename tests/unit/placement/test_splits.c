/* Tablets that grow become several, and then no more, on three nodes in one process. */
#include "placement/splits.h"
#include "tests/unit/txn/txn_fixture.h"
#include "txn/admin/admin.h"

enum { ROWS = 400, ROW_BYTES = 250, LIMIT = 30000 };

static struct splits *splits[WORLD_NODES];

static int close_world(void **state)
{
    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++)
        splits_free(splits[i]);
    world_close(&w);
    return 0;
}

static void open_splits(size_t tablets_max)
{
    world_open_calm(&w);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        struct splits_options o = {.space = world_space(&w, i),
                                   .log = w.log,
                                   .metrics = w.node[i].metrics,
                                   .limits = {.bytes = LIMIT},
                                   .tablets_max = tablets_max};

        splits[i] = splits_new(&o);
    }
}

static enum status try_rows(const char *value, struct err *err)
{
    struct txn *t = begin_rw(world_space(&w, 0));
    enum status st = ST_OK;

    for (int i = 0; st == ST_OK && i < ROWS; i++) {
        char key[16];

        (void)snprintf(key, sizeof key, "k%04d", i);
        st = put_str(t, key, value);
    }
    if (st == ST_OK)
        st = txn_commit_wait(t, NULL, err);
    txn_free(t);
    return st;
}

static void write_rows(void)
{
    char value[ROW_BYTES + 1];
    enum status st = ST_ABORT;
    struct err err;

    memset(value, 'x', ROW_BYTES);
    value[ROW_BYTES] = '\0';
    for (int i = 0; st == ST_ABORT && i < 20; i++) /* a tablet may be split under it */
        st = try_rows(value, &err);
    must(st, &err);
}

struct found {
    size_t n;
    uint64_t rows, largest;
    bool measured;
};

static struct found look(void)
{
    struct bytes at = bytes_of(NULL, 0);
    struct found f = {.measured = true};
    struct txn_tablet t;
    struct arena mem;
    struct err err;

    arena_init(&mem, 0);
    do {
        must(txn_tablet_at(world_space(&w, 1), at, NULL, &mem, &t, &err), &err);
        f.n++;
        f.measured &= t.measured;
        f.rows += t.rows;
        f.largest = t.bytes > f.largest ? t.bytes : f.largest;
        at = t.end;
    } while (at.len > 0);
    arena_fini(&mem);
    return f;
}

static void rounds(void)
{
    for (size_t i = 0; i < WORLD_NODES; i++) {
        (void)splits_thaw_round(splits[i]);
        (void)splits_round(splits[i]);
    }
}

static bool all_are_small(void *arg)
{
    struct found *f = arg;

    rounds();
    *f = look();
    return f->measured && f->rows >= ROWS && f->largest <= LIMIT;
}

static void growing_tablet_becomes_several_and_then_no_more(void **state)
{
    struct found f, later;

    (void)state;
    open_splits(0);
    write_rows();
    world_wait(all_are_small, &f, "no tablet is too large");
    assert_in_range(f.n, 4, 8); /* 110 KB */
    for (int i = 0; i < 10; i++)
        rounds();
    later = look();
    assert_int_equal(later.n, f.n);
}

static bool is_at_limit(void *arg)
{
    struct metrics *m = w.node[world_leader(&w)].metrics;

    (void)arg;
    rounds();
    return metric_get(metrics_gauge(m, "meridian_tablets_at_limit", "1 at the limit.")) == 1;
}

static void there_are_no_more_tablets_than_there_may_be(void **state)
{
    (void)state;
    open_splits(2);
    write_rows();
    world_wait(is_at_limit, NULL, "the limit is met");
    assert_int_equal(look().n, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(growing_tablet_becomes_several_and_then_no_more, close_world),
        cmocka_unit_test_teardown(there_are_no_more_tablets_than_there_may_be, close_world),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

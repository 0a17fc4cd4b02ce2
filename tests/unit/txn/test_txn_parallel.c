/* Scans that read ahead and take summaries (T28): each row counts once, whatever happens to its tablet. */
#include "storage/group/members.h"
#include "txn/admin/admin.h"
#include "txn/gateway/read_ahead.h"
#include "txn_fixture.h"

enum { KEYS = 6000, TABLETS = 4, VALUE_BYTES = 40 };
enum { SUMMARY_ROWS = 300, LEFT_EVERY = 97 }; /* the reducer ends a slice; it leaves a row */

/* Key i has the value i. The reducer counts rows and adds their values. */

struct total {
    uint64_t n, sum;
};

static unsigned number_in(struct bytes value)
{
    unsigned v;

    memcpy(&v, value.ptr, sizeof v);
    return v;
}

static _Atomic uint64_t n_reduced;

static void *open_total(struct bytes packed)
{
    return bytes_eq(packed, bytes_str("total")) ? xcalloc(1, sizeof(struct total)) : NULL;
}

static enum txn_reduced add_total(void *reducer, struct bytes key, struct bytes value)
{
    struct total *t = reducer;

    (void)key;
    if (number_in(value) % LEFT_EVERY == 0)
        return TXN_ROW_LEFT;
    t->sum += number_in(value);
    n_reduced++;
    return ++t->n < SUMMARY_ROWS ? TXN_ROW_TAKEN : TXN_ROW_TAKEN_LAST;
}

static struct bytes show_total(void *reducer)
{
    return bytes_of(reducer, sizeof(struct total));
}

static const struct txn_reducers reducers = {open_total, add_total, show_total, free};

static struct bytes pack(void *name)
{
    return bytes_str(name);
}

static struct bytes key_of(unsigned i, char out[16])
{
    (void)snprintf(out, 16, "k%05u", i);
    return bytes_str(out);
}

static void put_number(struct txn *t, unsigned i, unsigned v, size_t len)
{
    uint8_t *value = xcalloc(1, len);
    char key[16];
    struct err err;

    memcpy(value, &v, sizeof v);
    must(txn_put(t, key_of(i, key), bytes_of(value, len), &err), &err);
    free(value);
}

static void fill(unsigned from, unsigned to, size_t len)
{
    enum status st = ST_ABORT;
    struct err err;

    for (int tries = 0; st == ST_ABORT && tries < 20; tries++) {
        struct txn *t = begin_rw(world_space(&w, 0));

        for (unsigned i = from; i < to; i++)
            put_number(t, i, i, len);
        st = commit(t, NULL, &err);
    }
    must(st, &err);
}

static void move_border(unsigned at, bool splits)
{
    enum status st = ST_RETRY;
    char key[16];
    struct err err;

    for (int i = 0; st == ST_RETRY && i < 100; i++)
        st = splits ? txn_split(world_space(&w, 0), key_of(at, key), false, NULL, &err)
                    : txn_merge(world_space(&w, 0), key_of(at, key), NULL, &err);
    /* An attempt that was given up may have come to pass after all. */
    if (st != ST_REJECT || memcmp(err.sqlstate, splits ? "42710" : "42704", 5) != 0)
        must(st, &err);
}

struct border {
    size_t node;
    struct bytes key;
};

static bool knows_border(void *arg)
{
    const struct border *b = arg;
    struct group *g = store_group_at(w.node[b->node].store, b->key);

    return g != NULL && group_is_member(g) &&
           bytes_eq(tablet_range(group_tablet(g))->start, b->key);
}

static void let_lead(unsigned at, size_t node)
{
    const struct members_wait how = {.deadline_mono_ns =
                                         mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S};
    char key[16];
    struct border b = {node, key_of(at, key)};
    struct err err;

    world_wait(knows_border, &b, "the node has the tablet");
    must(members_lead(store_group_at(w.node[node].store, b.key), (node_id)node + 1, &how, &err),
         &err);
}

static int open_world(void **state)
{
    (void)state;
    world_reducers = &reducers;
    world_open_calm(&w);
    fill(0, KEYS, VALUE_BYTES);
    for (unsigned i = 1; i < TABLETS; i++) {
        char key[16];

        move_border(i * KEYS / TABLETS, true);
        for (size_t node = 0; node < WORLD_NODES; node++)
            world_wait(knows_border, &(struct border){node, key_of(i * KEYS / TABLETS, key)},
                       "all know of the split");
    }
    return 0;
}

struct reading {
    struct txn_scan *sc;
    struct total total;
    uint64_t n_summaries;
    struct buf last; /* rows come in order */
};

static struct reading begin_reading(struct txn *t, enum txn_lock lock, const char *reducer)
{
    struct txn_scan_options o = {.start = bytes_str("k"),
                                 .end = bytes_str("l"),
                                 .lock = lock,
                                 .filter_arg = (void *)(uintptr_t)reducer,
                                 .read_ahead = true,
                                 .reducer_packed = pack};
    struct reading r = {0};
    struct err err;

    must(txn_scan_open(t, &o, &r.sc, &err), &err);
    return r;
}

/* Until it has met so many rows, or the end. */
static void read_on(struct reading *r, uint64_t n)
{
    struct bytes key, value;
    struct err err;
    enum status st = ST_OK;

    while (r->total.n < n && (st = txn_scan_next(r->sc, &key, &value, &err)) == ST_OK) {
        struct total more = {1, number_in(value)};

        if (key.len == 0) {
            assert_int_equal(value.len, sizeof more);
            memcpy(&more, value.ptr, sizeof more);
            r->n_summaries++;
        } else {
            assert_true(bytes_cmp(buf_bytes(&r->last), key) < 0);
            buf_assign(&r->last, key);
        }
        r->total.n += more.n;
        r->total.sum += more.sum;
    }
    if (st != ST_NOTFOUND)
        must(st, &err);
}

static void end_reading(struct reading *r)
{
    txn_scan_close(r->sc);
    buf_fini(&r->last);
}

/* Reads the rest: all keys, and so much more in their values. Returns how many summaries came. */
static uint64_t assert_total(struct reading *r, uint64_t more)
{
    read_on(r, UINT64_MAX);
    end_reading(r);
    assert_int_equal(r->total.n, KEYS);
    assert_int_equal(r->total.sum, (uint64_t)KEYS * (KEYS - 1) / 2 + more);
    return r->n_summaries;
}

static void rows_count_once_on_every_node(void **state)
{
    static const char *const names[] = {"total", "not known", ""};

    (void)state;
    for (size_t node = 0; node < WORLD_NODES; node++) {
        struct txn_space *s = world_space(&w, node);
        int64_t lanes = metric_get(s->m_lanes);

        for (size_t i = 0; i < 3; i++) {
            struct txn *ro = begin_ro(s, 0), *rw = begin_rw(s);
            struct reading plain = begin_reading(ro, TXN_LOCK_NONE, names[i]);
            struct reading locked = begin_reading(rw, TXN_LOCK_SHARED, names[i]);

            assert_int_equal(assert_total(&plain, 0) > 0, i == 0);
            assert_int_equal(assert_total(&locked, 0) > 0, i == 0);
            txn_free(ro);
            txn_free(rw);
        }
        assert_true(metric_get(s->m_lanes) > lanes);
    }
}

static void own_writes_hide_rows(void **state)
{
    struct txn *t = begin_rw(world_space(&w, 1));
    struct reading r;
    struct err err;

    (void)state;
    t->isolation = TXN_REPEATABLE_READ; /* it reads without locks, and so ahead */
    must(txn_snapshot(t, &err), &err);
    put_number(t, KEYS - 5, KEYS - 5 + 1000, VALUE_BYTES);
    r = begin_reading(t, TXN_LOCK_PLAIN, "total");
    assert_int_equal(assert_total(&r, 1000), 0);
    txn_free(t);
}

/* What came in summaries, or from lanes, was read by the transaction all the same (T19). */
static void a_change_of_what_was_reduced_aborts(void **state)
{
    struct txn *t = begin_rw(world_space(&w, 2));
    struct reading r;
    struct err err;

    (void)state;
    must(txn_snapshot(t, &err), &err);
    r = begin_reading(t, TXN_LOCK_PLAIN, "total");
    assert_true(assert_total(&r, 0) > 0);
    fill(KEYS - 5, KEYS - 4, VALUE_BYTES);
    assert_int_equal(txn_validate(t, &err), ST_ABORT);
    txn_free(t);
}

static void tablets_change_in_the_midst_of_a_scan(void **state)
{
    enum { SCANS = 2 * WORLD_NODES, LAST = (TABLETS - 1) * KEYS / TABLETS, NEW = LAST + 500 };
    struct reading r[SCANS];
    struct txn *t[SCANS], *writer;
    struct err err;

    (void)state;
    for (size_t i = 0; i < SCANS; i++) {
        t[i] = begin_ro(world_space(&w, i % WORLD_NODES), 0);
        r[i] = begin_reading(t[i], TXN_LOCK_NONE, i < WORLD_NODES ? "total" : "");
        read_on(&r[i], KEYS / TABLETS - SUMMARY_ROWS);
    }
    writer = begin_rw(world_space(&w, 0)); /* too late for them */
    put_number(writer, NEW, 0, VALUE_BYTES);
    must(commit(writer, NULL, &err), &err);
    move_border(KEYS / TABLETS, false);
    move_border(NEW, true);
    let_lead(LAST, (world_leader(&w) + 1) % WORLD_NODES);
    for (size_t i = 0; i < SCANS; i++) {
        (void)assert_total(&r[i], 0);
        txn_free(t[i]);
    }
    fill(NEW, NEW + 1, VALUE_BYTES);
}

static bool has_reduced_more(void *arg)
{
    return n_reduced > *(uint64_t *)arg;
}

/* The scan stands still in its first tablets, and is given up while lanes may be at work. */
static void lanes_read_while_the_scan_waits(void **state)
{
    struct txn *t = begin_ro(world_space(&w, 1), 0);
    uint64_t before = n_reduced;
    struct reading r = begin_reading(t, TXN_LOCK_NONE, "total");

    (void)state;
    read_on(&r, REQUEST_SLICE_ROWS + 1);
    before += r.total.n + 2 * SUMMARY_ROWS; /* more than the scan has had for itself */
    world_wait(has_reduced_more, &before, "another tablet is read");
    end_reading(&r);
    txn_free(t);
}

/* A tablet with more than a lane may hold: the scan reads the rest. */
static void a_full_lane_stops(void **state)
{
    enum { FAT = 200 };
    struct txn *t;
    struct reading r;

    (void)state;
    fill(KEYS - 2 * FAT, KEYS - FAT, 2 * READ_AHEAD_BYTES / FAT);
    t = begin_ro(world_space(&w, 0), 0);
    r = begin_reading(t, TXN_LOCK_NONE, "");
    (void)assert_total(&r, 0);
    txn_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(rows_count_once_on_every_node),
        cmocka_unit_test(own_writes_hide_rows),
        cmocka_unit_test(a_change_of_what_was_reduced_aborts),
        cmocka_unit_test(lanes_read_while_the_scan_waits),
        cmocka_unit_test(a_full_lane_stops),
        cmocka_unit_test(tablets_change_in_the_midst_of_a_scan),
    };

    return cmocka_run_group_tests(tests, open_world, world_down);
}

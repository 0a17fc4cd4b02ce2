#include "txn_fixture.h"

/* Scans against a model: committed rows, own writes on top, both directions, every node, with and without locks. */

enum { KEYS = 1200, ROUNDS = 40, VALUE_MAX = 400 };

/* The one filter that leaders know, at times: "even". */
static _Atomic bool is_known = true;

static void *open_even(struct bytes packed)
{
    return is_known && bytes_eq(packed, bytes_str("even")) ? &w : NULL;
}

static bool only_even(void *arg, struct bytes key, struct bytes value)
{
    unsigned v = (unsigned)strtoul((const char *)value.ptr, NULL, 10); /* it ends at ':' */

    (void)arg;
    (void)key;
    return v % 2 == 0;
}

static void close_even(void *filter)
{
    assert_ptr_equal(filter, &w);
}

static struct bytes pack_even(void *arg)
{
    (void)arg;
    return bytes_str("even");
}

static const struct txn_filters filters = {open_even, only_even, close_even, NULL};

/* The filter of skip scans wants every hundredth key, "k00100" and so on. */
static bool is_hundredth(void *arg, struct bytes key, struct bytes value)
{
    (void)arg;
    (void)value;
    return key.ptr[4] == '0' && key.ptr[5] == '0';
}

static bool span_between(void *arg, struct bytes key, struct buf *out_start, struct buf *out_end)
{
    buf_put(out_start, key.ptr, 4);
    buf_put(out_start, "01", 2);
    buf_put(out_end, key.ptr, 4);
    buf_put_u8(out_end, '9' + 1);
    return !is_hundredth(arg, key, key);
}

static mvcc_skip_fn *skip_of_hundredth(void *filter)
{
    (void)filter;
    return span_between;
}

static const struct txn_filters skipping = {open_even, is_hundredth, close_even, skip_of_hundredth};

static int open_world(void **state)
{
    (void)state;
    world_open_calm(&w);
    for (size_t i = 0; i < WORLD_NODES; i++)
        world_space(&w, i)->o.filters = &filters;
    return 0;
}

/* For a test that counts versions, and so must not meet those of earlier tests. */
static int reopen_world(void **state)
{
    world_close(&w);
    return open_world(state);
}

struct model {
    bool there[KEYS];
    unsigned value[KEYS]; /* also its length */
};

static void key_of(unsigned i, char out[16])
{
    (void)snprintf(out, 16, "k%05u", i);
}

/* A value that tells its number and has a length of its own. */
static struct bytes value_of(unsigned v, char out[VALUE_MAX + 16])
{
    int n = snprintf(out, 16, "%u:", v);

    memset(out + n, 'x', v % VALUE_MAX);
    return bytes_of(out, (size_t)n + v % VALUE_MAX);
}

static void change(struct txn *t, struct model *m, struct rng *r, unsigned n)
{
    char key[16], value[VALUE_MAX + 16];
    struct err err;

    for (unsigned i = 0; i < n; i++) {
        unsigned k = (unsigned)rng_below(r, KEYS), v = (unsigned)rng_below(r, 100000);

        key_of(k, key);
        if (rng_chance(r, 0.3)) {
            must(txn_delete(t, bytes_str(key), &err), &err);
            m->there[k] = false;
        } else {
            must(txn_put(t, bytes_str(key), value_of(v, value), &err), &err);
            m->there[k] = true;
            m->value[k] = v;
        }
    }
}

static bool wanted(const struct model *m, unsigned k, bool filtered)
{
    return m->there[k] && (!filtered || m->value[k] % 2 == 0);
}

struct range {
    unsigned lo, hi;
    bool open_end, reverse, filtered;
    uint64_t limit;
    enum txn_lock lock;
};

static struct txn_scan *open_scan(struct txn *t, const struct range *g)
{
    char lo[16], hi[16];
    struct txn_scan *sc;
    struct txn_scan_options o = {.reverse = g->reverse,
                                 .lock = g->lock,
                                 .limit = g->limit,
                                 .filter = g->filtered ? only_even : NULL,
                                 .filter_packed = g->filtered ? pack_even : NULL};
    struct err err;

    key_of(g->lo, lo);
    key_of(g->hi, hi);
    o.start = bytes_str(lo);
    o.end = g->open_end ? bytes_of(NULL, 0) : bytes_str(hi);
    must(txn_scan_open(t, &o, &sc, &err), &err);
    return sc;
}

/* The scan gives exactly what the model has; with a limit only so many rows are taken. */
static void compare(struct txn_scan *sc, const struct range *g, const struct model *m)
{
    unsigned hi = g->open_end ? KEYS : g->hi, n = 0;
    char key[16], text[VALUE_MAX + 16];
    struct bytes k, v;
    struct err err;
    enum status st;

    for (unsigned i = 0; i + g->lo < hi; i++) {
        unsigned at = g->reverse ? hi - 1 - i : g->lo + i;

        if (!wanted(m, at, g->filtered))
            continue;
        if (g->limit != 0 && n++ == g->limit)
            return;
        st = txn_scan_next(sc, &k, &v, &err);
        if (st == ST_NOTFOUND)
            fail_msg("the scan ended before key %u", at);
        must(st, &err);
        key_of(at, key);
        assert_true(bytes_eq(k, bytes_str(key)));
        assert_true(bytes_eq(v, value_of(m->value[at], text)));
    }
    assert_int_equal(txn_scan_next(sc, &k, &v, &err), ST_NOTFOUND);
    assert_int_equal(txn_scan_next(sc, &k, &v, &err), ST_NOTFOUND);
}

static struct range random_range(struct rng *r, bool locks)
{
    struct range g = {.lo = (unsigned)rng_below(r, KEYS),
                      .hi = (unsigned)rng_below(r, KEYS + 1),
                      .open_end = rng_chance(r, 0.2),
                      .reverse = rng_chance(r, 0.5),
                      .filtered = rng_chance(r, 0.3),
                      .limit = rng_chance(r, 0.4) ? 1 + rng_below(r, 40) : 0};

    if (rng_chance(r, 0.5)) {
        g.lo = 0;
        g.hi = KEYS;
    }
    if (locks)
        g.lock = rng_chance(r, 0.5) ? TXN_LOCK_SHARED : TXN_LOCK_EXCLUSIVE;
    return g;
}

static void scan_and_compare(struct txn *t, const struct range *g, const struct model *m)
{
    struct txn_scan *sc = open_scan(t, g);

    compare(sc, g, m);
    txn_scan_close(sc);
}

static void scans_agree_with_model(void **state)
{
    struct model committed = {{false}, {0}}, own;
    struct rng r;
    struct err err;

    (void)state;
    rng_seed(&r, 7);
    for (int round = 0; round < ROUNDS; round++) {
        struct txn_space *s = world_space(&w, (size_t)round % WORLD_NODES);
        struct txn *t = begin_rw(s);
        tstamp ts;

        is_known = round % 3 != 0;
        own = committed;
        for (int i = 0; i < 4; i++) {
            struct range g = random_range(&r, true);

            change(t, &own, &r, (unsigned)rng_below(&r, 150));
            scan_and_compare(t, &g, &own);
        }
        if (round % 4 == 3) {
            txn_free(t);
            continue;
        }
        must(txn_commit_wait(t, &ts, &err), &err);
        txn_free(t);
        for (size_t n = 0; n < WORLD_NODES; n++) { /* strong, and then as of the commit */
            struct txn *ro = begin_ro(world_space(&w, n), n == 0 ? ts : 0);
            struct range g = random_range(&r, false);

            scan_and_compare(ro, &g, &own);
            txn_free(ro);
        }
        committed = own;
    }
}

static void open_scan_does_not_see_later_writes(void **state)
{
    struct model m = {{false}, {0}}, later;
    struct rng r;
    struct err err;

    (void)state;
    rng_seed(&r, 8);
    for (int reverse = 0; reverse < 2; reverse++) {
        struct range all = {.hi = KEYS, .reverse = reverse != 0, .lock = TXN_LOCK_EXCLUSIVE};
        struct txn *t = begin_rw(world_space(&w, (size_t)reverse));
        struct txn_scan *sc;
        struct bytes k, v;

        /* Begin with nothing. */
        sc = open_scan(t, &all);
        while (txn_scan_next(sc, &k, &v, &err) == ST_OK)
            must(txn_delete(t, k, &err), &err);
        txn_scan_close(sc);
        memset(&m, 0, sizeof m);
        change(t, &m, &r, 500);
        later = m;
        sc = open_scan(t, &all);
        change(t, &later, &r, 500);
        compare(sc, &all, &m);
        change(t, &later, &r, 100);
        txn_scan_close(sc);
        scan_and_compare(t, &all, &later);
        txn_free(t);
    }
}

static enum status get_str_newest(struct txn *t, unsigned k, struct arena *mem, struct bytes *out)
{
    char key[16];
    struct err err;

    key_of(k, key);
    arena_init(mem, 0);
    return txn_get_newest(t, bytes_str(key), TXN_LOCK_EXCLUSIVE, mem, out, &err);
}

static void view_sees_own_writes_of_then(void **state)
{
    struct range all = {.hi = KEYS, .lock = TXN_LOCK_SHARED};
    struct model was[3] = {{{false}, {0}}};
    uint64_t view[3];
    struct txn *t = begin_rw(world_space(&w, 0));
    char key[16], got[VALUE_MAX + 300];
    struct rng r;
    struct txn_scan *sc = open_scan(t, &all);
    struct bytes k, v;
    struct err err;

    (void)state;
    rng_seed(&r, 9);
    while (txn_scan_next(sc, &k, &v, &err) == ST_OK) {
        unsigned at;

        (void)snprintf(key, sizeof key, "%.*s", (int)k.len, (const char *)k.ptr);
        at = (unsigned)strtoul(key + 1, NULL, 10);
        was[0].there[at] = true;
        was[0].value[at] = (unsigned)strtoul((const char *)v.ptr, NULL, 10);
    }
    txn_scan_close(sc);
    for (int i = 0; i < 3; i++) {
        view[i] = txn_view_open(t);
        if (i < 2)
            was[i + 1] = was[i];
        change(t, i < 2 ? &was[i + 1] : &(struct model){{false}, {0}}, &r, 300);
    }
    assert_int_equal(view[0], TXN_VIEW_EMPTY);
    for (int i = 3; i-- > 0;) {
        txn_view_use(t, view[i]);
        scan_and_compare(t, &all, &was[i]);
        for (unsigned n = 0; n < 200; n++) {
            unsigned at = (unsigned)rng_below(&r, KEYS);

            key_of(at, key);
            assert_int_equal(get_str(t, key, TXN_LOCK_SHARED, got, sizeof got),
                             was[i].there[at] ? ST_OK : ST_NOTFOUND);
        }
        for (unsigned at = 0; at < KEYS; at += 7) {
            struct arena mem;
            struct bytes now;
            enum status there = get_str_newest(t, at, &mem, &now);
            bool wrote;

            txn_view_use(t, 0);
            key_of(at, key);
            assert_int_equal(there, get_str(t, key, TXN_LOCK_SHARED, got, sizeof got));
            if (there == ST_OK)
                assert_true(bytes_eq(now, bytes_str(got)));
            txn_view_use(t, view[i]);
            must(txn_wrote_since(t, view[i], bytes_str(key), &wrote, &err), &err);
            assert_true(wrote || (there == ST_OK) == was[i].there[at]);
            arena_fini(&mem);
        }
        txn_view_use(t, 0);
        txn_view_close(t, view[i]);
    }
    txn_free(t);
}

static void check_items(struct txn *t, const struct model *m)
{
    struct mvcc_item items[TXN_GETS_MAX];
    char keys[TXN_GETS_MAX][16], text[VALUE_MAX + 16];
    struct arena mem;
    struct err err;
    size_t n;

    arena_init(&mem, 0);
    for (unsigned i = 0; i < TXN_GETS_MAX; i++) {
        key_of(i * 9, keys[i]);
        items[i] = (struct mvcc_item){.key = bytes_str(keys[i])};
    }
    for (unsigned i = 0; i < TXN_GETS_MAX; i += (unsigned)n) {
        must(txn_get_many(t, items + i, TXN_GETS_MAX - i, TXN_LOCK_SHARED, &mem, &n, &err), &err);
        assert_true(n > 0);
    }
    for (unsigned i = 0; i < TXN_GETS_MAX; i++) {
        assert_int_equal(items[i].found, m->there[i * 9]);
        if (items[i].found)
            assert_true(bytes_eq(items[i].value, value_of(m->value[i * 9], text)));
    }
    arena_fini(&mem);
}

static void savepoint_brings_back_all_keys(void **state)
{
    struct range all = {.hi = KEYS, .lock = TXN_LOCK_SHARED};
    struct txn *t = begin_rw(world_space(&w, 0));
    struct model m = {{false}, {0}}, later;
    struct rng r;
    struct txn_scan *sc = open_scan(t, &all);
    struct bytes k, v;
    struct err err;

    (void)state;
    rng_seed(&r, 10);
    while (txn_scan_next(sc, &k, &v, &err) == ST_OK)
        must(txn_delete(t, k, &err), &err);
    txn_scan_close(sc);
    for (int i = 0; i < 4; i++) {
        size_t savepoint;

        change(t, &m, &r, 300);
        savepoint = txn_savepoint(t);
        later = m;
        change(t, &later, &r, i % 2 == 0 ? 10 : 500);
        check_items(t, &later);
        must(txn_rollback_to(t, savepoint, &err), &err);
        check_items(t, &m);
        scan_and_compare(t, &all, &m);
    }
    txn_free(t);
}

/* The same with own writes in the engine, but for a few. */
static int spill_writes(void **state)
{
    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++)
        world_space(&w, i)->spill.memory_max = 20000;
    return 0;
}

static int keep_writes(void **state)
{
    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        assert_true(i != 0 || atomic_load(&world_space(&w, i)->spill.n_spill) > 0);
        world_space(&w, i)->spill.memory_max = 0;
    }
    return 0;
}

/* As many keys as that, each with its number. */
static void fill(struct txn_space *s, unsigned n)
{
    struct txn *t = begin_rw(s);
    char key[16], value[VALUE_MAX + 16];
    struct err err;

    for (unsigned i = 0; i < n; i++) {
        key_of(i, key);
        must(txn_put(t, bytes_str(key), value_of(i, value), &err), &err);
    }
    must(commit(t, NULL, &err), &err);
}

static void assert_locks_one_row(struct txn_space *s, struct txn_space *gateway, bool filtered)
{
    struct range g = {.hi = KEYS, .limit = 1, .lock = TXN_LOCK_EXCLUSIVE, .filtered = filtered};
    struct txn *first = begin_rw(gateway), *other;
    struct txn_scan *sc;
    struct bytes k, v;
    struct err err;
    char got[VALUE_MAX + 300];
    bool cancel = true;

    sc = open_scan(first, &g);
    must(txn_scan_next(sc, &k, &v, &err), &err);
    txn_scan_close(sc);
    must(txn_begin(s, &(struct txn_options){.mode = TXN_READ_WRITE, .cancel = &cancel}, &other,
                   &err),
         &err);
    /* With cancel set an operation that would have to wait ends: this tells the two apart. */
    assert_int_equal(get_str(other, "k00050", TXN_LOCK_EXCLUSIVE, got, sizeof got), ST_OK);
    assert_int_equal(get_str(other, "k00000", TXN_LOCK_EXCLUSIVE, got, sizeof got), ST_REJECT);
    txn_free(other);
    txn_free(first);
}

static void limited_scan_locks_what_it_read(void **state)
{
    size_t leader = world_leader(&w);
    struct txn_space *s = world_space(&w, leader);

    (void)state;
    fill(s, 100);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        assert_locks_one_row(s, world_space(&w, i), false);
        assert_locks_one_row(s, world_space(&w, i), true);
    }
}

static bool count_and_ask(void *arg, struct bytes key, struct bytes value)
{
    unsigned *n_asked = arg;

    ++*n_asked;
    return only_even(NULL, key, value);
}

/* How many rows have come to a gateway on another node, of 1000 of which it wants every other. */
static unsigned count_sent(struct txn_space *gateway)
{
    unsigned n_asked = 0, n = 0;
    struct txn *t = begin_rw(gateway);
    struct txn_scan_options o = {.end = bytes_str("k01000"),
                                 .lock = TXN_LOCK_SHARED,
                                 .filter = count_and_ask,
                                 .filter_arg = &n_asked,
                                 .filter_packed = pack_even};
    struct txn_scan *sc;
    struct bytes k, v;
    struct err err;
    enum status st;

    must(txn_scan_open(t, &o, &sc, &err), &err);
    while ((st = txn_scan_next(sc, &k, &v, &err)) == ST_OK)
        n++;
    assert_int_equal(st, ST_NOTFOUND);
    assert_int_equal(n, 500);
    txn_scan_close(sc);
    txn_free(t);
    return n_asked;
}

static void leader_elsewhere_sends_what_passes(void **state)
{
    struct txn_space *gateway = world_space(&w, (world_leader(&w) + 1) % WORLD_NODES);

    (void)state;
    fill(gateway, 1000);
    is_known = true;
    assert_int_equal(count_sent(gateway), 500);
    is_known = false;
    assert_int_equal(count_sent(gateway), 1000);
    is_known = true;
}

/* Scans the first 1000 keys for n_rows hundredths, and checks how many versions that examined. */
static void skip_scan(struct txn *t, struct txn_scan_options o, unsigned n_rows)
{
    struct txn_scan *sc;
    struct bytes k, v;
    struct err err;
    char key[16];

    o.end = bytes_str("k01000");
    o.filter = is_hundredth;
    o.filter_packed = pack_even;
    o.skip = span_between;
    must(txn_scan_open(t, &o, &sc, &err), &err);
    for (unsigned i = 0; i < n_rows; i++) {
        must(txn_scan_next(sc, &k, &v, &err), &err);
        key_of(100 * (o.reverse ? 9 - i : i), key);
        assert_true(bytes_eq(k, bytes_str(key)));
    }
    if (o.limit == 0)
        assert_int_equal(txn_scan_next(sc, &k, &v, &err), ST_NOTFOUND);
    txn_scan_close(sc);
    assert_in_range(t->seen.n_versions, n_rows, 40 * n_rows);
}

static bool is_locked(struct txn_space *s, const char *key)
{
    bool cancel = true; /* an operation that would have to wait ends */
    struct txn_options o = {.mode = TXN_READ_WRITE, .cancel = &cancel};
    char got[VALUE_MAX + 300];
    struct txn *t;
    struct err err;
    enum status st;

    must(txn_begin(s, &o, &t, &err), &err);
    st = get_str(t, key, TXN_LOCK_EXCLUSIVE, got, sizeof got);
    txn_free(t);
    return st == ST_REJECT;
}

/* A leader closes a filter after it has answered, so the filters can be replaced only in a world
 * that has not scanned yet. */
static void skip_scan_seeks_past_spans_and_locks_them(void **state)
{
    struct txn_space *leader = world_space(&w, world_leader(&w));

    (void)state;
    is_known = true;
    for (size_t i = 0; i < WORLD_NODES; i++)
        world_space(&w, i)->o.filters = &skipping;
    fill(leader, 1000);
    for (size_t i = 0; i < 2 * WORLD_NODES; i++) {
        struct txn_space *gateway = world_space(&w, i / 2);
        struct txn_scan_options o = {.reverse = i % 2 == 1};
        struct txn *t = begin_ro(gateway, 0);

        skip_scan(t, o, 10);
        txn_free(t);
        t = begin_rw(gateway);
        o.lock = TXN_LOCK_EXCLUSIVE;
        o.limit = 3;
        skip_scan(t, o, 3);
        assert_true(is_locked(leader, o.reverse ? "k00750" : "k00150"));
        assert_false(is_locked(leader, o.reverse ? "k00699" : "k00201"));
        txn_free(t);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(scans_agree_with_model),
        cmocka_unit_test(open_scan_does_not_see_later_writes),
        cmocka_unit_test(view_sees_own_writes_of_then),
        cmocka_unit_test(savepoint_brings_back_all_keys),
        cmocka_unit_test_setup_teardown(open_scan_does_not_see_later_writes, spill_writes,
                                        keep_writes),
        cmocka_unit_test_setup_teardown(view_sees_own_writes_of_then, spill_writes, keep_writes),
        cmocka_unit_test_setup_teardown(savepoint_brings_back_all_keys, spill_writes, keep_writes),
        cmocka_unit_test(limited_scan_locks_what_it_read),
        cmocka_unit_test(leader_elsewhere_sends_what_passes),
        cmocka_unit_test_setup_teardown(skip_scan_seeks_past_spans_and_locks_them, reopen_world,
                                        NULL),
    };

    return cmocka_run_group_tests(tests, open_world, world_down);
}

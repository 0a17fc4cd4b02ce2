#include "txn/gateway/bulk_reads.h"
#include "txn/key_slack.h"
#include "txn_fixture.h"

/* Many reads at once against a model: committed rows, own writes on top, every node, with and without locks. Values are
 * so long that a batch takes several slices. */

enum { KEYS = 400, ROUNDS = 24, VALUE_MIN = 3000, VALUE_SPAN = 4000 };

struct model {
    bool there[KEYS];
    unsigned value[KEYS];
};

static void key_of(unsigned i, char out[16])
{
    (void)snprintf(out, 16, "g%05u", i);
}

static struct bytes value_of(unsigned v, char out[VALUE_MIN + VALUE_SPAN + 16])
{
    int n = snprintf(out, 16, "%u:", v);
    size_t more = VALUE_MIN + v % VALUE_SPAN;

    memset(out + n, 'x', more);
    return bytes_of(out, (size_t)n + more);
}

static void change(struct txn *t, struct model *m, struct rng *r, unsigned n)
{
    char key[16], value[VALUE_MIN + VALUE_SPAN + 16];
    struct err err;

    for (unsigned i = 0; i < n; i++) {
        unsigned k = (unsigned)rng_below(r, KEYS), v = (unsigned)rng_below(r, 100000);

        key_of(k, key);
        m->there[k] = !rng_chance(r, 0.3);
        m->value[k] = v;
        if (m->there[k])
            must(txn_put(t, bytes_str(key), value_of(v, value), &err), &err);
        else
            must(txn_delete(t, bytes_str(key), &err), &err);
    }
}

/* Reads a random choice of keys, some twice, and compares. Returns how many calls it took. */
static size_t read_and_compare(struct txn *t, const struct model *m, struct rng *r,
                               enum txn_lock lock)
{
    struct mvcc_item items[TXN_GETS_MAX];
    char keys[TXN_GETS_MAX][16], value[VALUE_MIN + VALUE_SPAN + 16];
    unsigned which[TXN_GETS_MAX];
    size_t n = 1 + rng_below(r, TXN_GETS_MAX), calls = 0, got;
    unsigned k = (unsigned)rng_below(r, 50);
    struct arena mem;
    struct err err;

    for (size_t i = 0; i < n; i++) {
        which[i] = k;
        key_of(k, keys[i]);
        items[i] = (struct mvcc_item){.key = bytes_str(keys[i])};
        k += (unsigned)rng_below(r, k + 1 < KEYS - 4 ? 4
                                                     : 1); /* at the end the same again and again */
    }
    arena_init(&mem, 0);
    for (size_t done = 0; done < n; done += got, calls++) {
        must(txn_get_many(t, items + done, n - done, lock, &mem, &got, &err), &err);
        assert_in_range(got, 1, n - done);
    }
    for (size_t i = 0; i < n; i++) {
        assert_int_equal(items[i].found, m->there[which[i]]);
        if (items[i].found)
            assert_true(bytes_eq(items[i].value, value_of(m->value[which[i]], value)));
    }
    arena_fini(&mem);
    return calls;
}

static void gets_agree_with_model(void **state)
{
    struct model committed = {{false}, {0}}, own;
    struct rng r;
    struct err err;
    size_t calls = 0, rounds = 0;

    (void)state;
    rng_seed(&r, 11);
    for (int round = 0; round < ROUNDS; round++) {
        struct txn *t = begin_rw(world_space(&w, (size_t)round % WORLD_NODES));
        tstamp ts;

        own = committed;
        for (int i = 0; i < 3; i++, rounds++) {
            change(t, &own, &r, (unsigned)rng_below(&r, 100));
            calls += read_and_compare(t, &own, &r,
                                      rng_chance(&r, 0.5) ? TXN_LOCK_SHARED : TXN_LOCK_EXCLUSIVE);
        }
        if (round % 4 == 3) {
            txn_free(t);
            continue;
        }
        must(commit(t, &ts, &err), &err);
        for (size_t n = 0; n < WORLD_NODES; n++, rounds++) { /* strong, and then as of the commit */
            struct txn *ro = begin_ro(world_space(&w, n), n == 0 ? ts : 0);

            calls += read_and_compare(ro, &own, &r, TXN_LOCK_NONE);
            txn_free(ro);
        }
        committed = own;
    }
    assert_true(calls > rounds); /* some took more than one slice */
}

/* From every node: what was read by many keys stays as it was until the reader has ended. */
static void gets_lock_what_they_read(void **state)
{
    struct err err;
    bool cancel = true;

    (void)state;
    for (size_t n = 0; n < WORLD_NODES; n++) {
        struct mvcc_item items[] = {{.key = bytes_str("l1")}, {.key = bytes_str("l3")}};
        struct txn *t = begin_rw(world_space(&w, n)), *other;
        struct arena mem;
        size_t got;
        char text[64];

        put_surely(world_space(&w, n), "l1", "one");
        arena_init(&mem, 0);
        must(txn_get_many(t, items, 2, TXN_LOCK_SHARED, &mem, &got, &err), &err);
        assert_int_equal(got, 2);
        assert_true(items[0].found && !items[1].found);
        /* With cancel set an operation that would have to wait ends: this tells the two apart. */
        must(txn_begin(world_space(&w, world_leader(&w)),
                       &(struct txn_options){.mode = TXN_READ_WRITE, .cancel = &cancel}, &other,
                       &err),
             &err);
        assert_int_equal(get_str(other, "l2", TXN_LOCK_EXCLUSIVE, text, sizeof text), ST_NOTFOUND);
        assert_int_equal(get_str(other, "l1", TXN_LOCK_SHARED, text, sizeof text), ST_OK);
        assert_int_equal(get_str(other, "l3", TXN_LOCK_EXCLUSIVE, text, sizeof text), ST_REJECT);
        txn_free(other);
        txn_free(t);
        arena_fini(&mem);
    }
}

static void gets_key_too_long_is_rejected(void **state)
{
    static const uint8_t long_key[TXN_KEY_WITH_SLACK_MAX + 1] = {1};
    struct mvcc_item items[] = {{.key = bytes_of(long_key, sizeof long_key)}};
    struct txn *t = begin_ro(world_space(&w, 0), 0);
    struct arena mem;
    size_t got;
    struct err err;

    (void)state;
    arena_init(&mem, 0);
    assert_int_equal(txn_get_many(t, items, 1, TXN_LOCK_NONE, &mem, &got, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_PROGRAM_LIMIT_EXCEEDED);
    arena_fini(&mem);
    txn_free(t);
}

/* Keys that the leader has counted for a transaction through that node, which reads KEYS_MANY at once and writes them. */
enum { KEYS_MANY = 100 };
static struct load_rates counted(size_t node, bool background)
{
    static int64_t ahead_s; /* of the leader's own clock, which so ends no window */
    struct group *g = store_next_group(world_space(&w, world_leader(&w))->o.store, NULL);
    struct load *load = leader_load(space_leader(g));
    int64_t began = mono_now() + (ahead_s += 1000) * NS_PER_S;
    struct txn *t = begin_rw(world_space(&w, node));
    struct mvcc_item items[KEYS_MANY];
    char keys[KEYS_MANY][16];
    struct arena mem;
    struct err err;
    size_t got;
    tstamp ts;

    load_turn(load, began);
    if (background)
        txn_in_background(t);
    for (unsigned i = 0; i < KEYS_MANY; i++) {
        key_of(KEYS + i, keys[i]);
        items[i] = (struct mvcc_item){.key = bytes_str(keys[i])};
    }
    arena_init(&mem, 0);
    for (size_t at = 0; at < KEYS_MANY; at += got)
        must(txn_get_many(t, items + at, KEYS_MANY - at, TXN_LOCK_EXCLUSIVE, &mem, &got, &err),
             &err);
    arena_fini(&mem);
    for (unsigned i = 0; i < KEYS_MANY; i++)
        must(put_str(t, keys[i], "v"), &err);
    must(commit(t, &ts, &err), &err);
    load_turn(load, began + (int64_t)LOAD_WINDOW_S * NS_PER_S);
    return load_rates(load);
}

static void background_work_is_no_load(void **state)
{
    (void)state;
    for (size_t n = 0; n < WORLD_NODES; n++) {
        struct load_rates usual = counted(n, false), quiet = counted(n, true);

        assert_true(usual.reads >= KEYS_MANY / LOAD_WINDOW_S);
        assert_true(usual.writes >= KEYS_MANY / LOAD_WINDOW_S);
        assert_int_equal(quiet.reads + quiet.writes, 0);
    }
}

static enum status lock_briefly(struct txn *t, const char *key)
{
    txn_set_lock_timeout(t, 20 * NS_PER_MS);
    return txn_lock_key(t, bytes_str(key), TXN_LOCK_EXCLUSIVE, NULL);
}

/* With and without a lock of another transaction between the keys, which it must not wait for. */
static void written_keys_are_locked(void **state)
{
    enum { N = 100 };
    struct mvcc_item items[N];
    struct arena mem;
    struct err err;

    (void)state;
    arena_init(&mem, 0);
    for (size_t i = 0; i < N; i++)
        items[i] = (struct mvcc_item){.key = bytes_str(arena_printf(&mem, "v%03zu", 2 * i))};
    for (size_t n = 0; n < 2 * WORLD_NODES; n++) {
        struct txn_space *s = world_space(&w, n % WORLD_NODES);
        struct txn *t = begin_rw(s), *other = begin_rw(s);

        if (n >= WORLD_NODES)
            must(txn_lock_key(other, bytes_str("v051"), TXN_LOCK_EXCLUSIVE, &err), &err);
        must(txn_get_written(t, items, N, txn_id_of(t).start, TXN_WRITTEN_SPAN, &mem, &err), &err);
        assert_int_equal(lock_briefly(other, "v199"), ST_OK);
        assert_int_equal(lock_briefly(other, "v000"), ST_REJECT);
        assert_int_equal(lock_briefly(other, "v198"), ST_REJECT);
        txn_free(other);
        txn_free(t);
    }
    arena_fini(&mem);
}

static void written_keys_can_be_locked_without_their_span(void **state)
{
    enum { N = 100 };
    struct mvcc_item items[N];
    struct arena mem;
    struct err err;

    (void)state;
    arena_init(&mem, 0);
    for (size_t i = 0; i < N; i++)
        items[i] = (struct mvcc_item){.key = bytes_str(arena_printf(&mem, "v%03zu", 2 * i))};
    for (size_t n = 0; n < WORLD_NODES; n++) {
        struct txn *t = begin_rw(world_space(&w, n)), *other = begin_rw(world_space(&w, n));

        must(txn_get_written(t, items, N, txn_id_of(t).start, TXN_WRITTEN_KEYS, &mem, &err), &err);
        assert_int_equal(lock_briefly(other, "v051"), ST_OK);
        assert_int_equal(lock_briefly(other, "v052"), ST_REJECT);
        txn_free(other);
        txn_free(t);
    }
    arena_fini(&mem);
}

static enum status get_written(size_t node, struct mvcc_item *items, tstamp since,
                               struct arena *mem, struct err *err)
{
    struct txn *t = begin_rw(world_space(&w, node));
    enum status st = txn_get_written(t, items, 3, since, TXN_WRITTEN_SPAN, mem, err);

    txn_free(t);
    return st;
}

/* The key that is deleted never had a value. The test raises the horizon, so it runs last. */
static void written_keys_include_tombstones_within_the_history(void **state)
{
    struct mvcc_item items[] = {
        {.key = bytes_str("w1")}, {.key = bytes_str("w2")}, {.key = bytes_str("w3")}};
    tstamp since = put_surely(world_space(&w, 0), "w1", "v"), deleted;
    struct txn *t = begin_rw(world_space(&w, 0));
    struct horizons *h;
    struct arena mem;
    struct err err;

    (void)state;
    must(txn_delete(t, items[2].key, &err), &err);
    must(commit(t, &deleted, &err), &err);
    arena_init(&mem, 0);
    for (size_t n = 0; n < WORLD_NODES; n++) {
        must(get_written(n, items, since, &mem, &err), &err);
        assert_true(items[0].found && bytes_eq(items[0].value, bytes_str("v")));
        assert_false(items[1].found);
        assert_true(items[2].found && items[2].value.len == 0);
    }
    h = horizons_of(since + 1);
    for (size_t n = 0; n < WORLD_NODES; n++) {
        struct group *g = store_group_at(w.node[n].store, items[0].key);

        must(tablet_raise_horizons(group_tablet(g), h, &err), &err);
    }
    for (size_t n = 0; n < WORLD_NODES; n++) {
        assert_int_equal(get_written(n, items, since, &mem, &err), ST_REJECT);
        assert_string_equal(err.sqlstate, SQLSTATE_SNAPSHOT_TOO_OLD);
        must(get_written(n, items, deleted, &mem, &err), &err);
    }
    free(h);
    arena_fini(&mem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(gets_agree_with_model),
        cmocka_unit_test(gets_lock_what_they_read),
        cmocka_unit_test(gets_key_too_long_is_rejected),
        cmocka_unit_test(background_work_is_no_load),
        cmocka_unit_test(written_keys_are_locked),
        cmocka_unit_test(written_keys_can_be_locked_without_their_span),
        cmocka_unit_test(written_keys_include_tombstones_within_the_history),
    };

    return cmocka_run_group_tests(tests, calm_world_up, world_down);
}

#include "txn/admin/map.h"

#include "txn/admin/admin.h"
#include "txn_fixture.h"

/* Tablets that are made while the space is used, and transactions over several of them. */

static void split(size_t node, const char *at)
{
    enum status st = ST_RETRY;
    struct err err;

    for (int i = 0; st == ST_RETRY && i < 100; i++)
        st = txn_split(world_space(&w, node), bytes_str(at), false, NULL, &err);
    must(st, &err);
}

/* Where nodes are slow a split or another leader may come in between: then clients begin anew, and so do these. */
enum { TRIES = 20 };

static tstamp put(size_t node, const char *const *keys, size_t n, const char *value)
{
    enum status st = ST_ABORT;
    struct err err;
    tstamp ts;

    for (int tries = 0; st == ST_ABORT && tries < TRIES; tries++) {
        struct txn *t = begin_rw(world_space(&w, node));

        for (size_t i = 0; i < n; i++)
            assert_int_equal(put_str(t, keys[i], value), ST_OK);
        st = txn_commit_wait(t, &ts, &err);
        txn_free(t);
    }
    must(st, &err);
    return ts;
}

static void assert_value(struct txn *t, const char *key, enum txn_lock lock, const char *want)
{
    char got[64] = "-";

    (void)get_str(t, key, lock, got, sizeof got);
    assert_string_equal(got, want);
}

static void tablets_cover_all_keys(void **state)
{
    static const char *const borders[] = {"", "h", "p"};
    struct bytes at = bytes_of(NULL, 0);
    struct arena mem;
    struct err err;

    (void)state;
    arena_init(&mem, 0);
    split(1, "p");
    split(2, "h");
    for (size_t i = 0; i < 3; i++) {
        struct txn_tablet tablet;

        must(txn_tablet_at(world_space(&w, i), at, NULL, &mem, &tablet, &err), &err);
        assert_true(bytes_eq(tablet.start, bytes_str(borders[i])));
        at = tablet.end;
    }
    assert_int_equal(at.len, 0);
    assert_int_equal(txn_split(world_space(&w, 0), bytes_str("h"), false, NULL, &err), ST_REJECT);
    assert_memory_equal(err.sqlstate, SQLSTATE_DUPLICATE_OBJECT, 5);
    arena_fini(&mem);
}

/* With locks. */
static void assert_all(size_t node, const char *const *keys, size_t n, const char *want)
{
    enum status st = ST_ABORT;
    char got[3][64] = {"-", "-", "-"};
    struct err err;

    for (int tries = 0; st == ST_ABORT && tries < TRIES; tries++) {
        struct txn *t = begin_rw(world_space(&w, node));

        for (size_t i = 0; i < n; i++)
            (void)get_str(t, keys[i], TXN_LOCK_SHARED, got[i], sizeof got[i]);
        st = txn_commit_wait(t, NULL, &err);
        txn_free(t);
    }
    must(st, &err);
    for (size_t i = 0; i < n; i++)
        assert_string_equal(got[i], want);
}

/* Written in three tablets, read in three: from any node all of it or nothing, and at one timestamp. */
static void commit_over_tablets_is_one_instant(void **state)
{
    static const char *const keys[] = {"a", "k", "x"};
    struct txn *t;
    tstamp first, second;

    (void)state;
    first = put(0, keys, 3, "1");
    split(0, "h");
    split(0, "p");
    second = put(1, keys, 3, "2");
    for (size_t n = 0; n < WORLD_NODES; n++) {
        t = begin_ro(world_space(&w, n), second - 1);
        for (size_t i = 0; i < 3; i++)
            assert_value(t, keys[i], TXN_LOCK_NONE, "1");
        txn_free(t);
        assert_all(n, keys, 3, "2");
    }
    assert_true(second > first);
}

/* A strong read that was answered before the split stays true, although its timestamp may still lie ahead of the leader's clock. */
static void writes_after_a_split_lie_above_what_was_read_before(void **state)
{
    static const char *const keys[] = {"x"};
    struct txn *t = NULL;
    size_t leader = world_leader(&w);
    struct txn_options ahead = {.mode = TXN_READ_ONLY};
    struct err err;

    (void)state;
    (void)put(leader, keys, 1, "1");
    ahead.read_ts = tt_now(w.tt).latest + 300 * (tstamp)NS_PER_MS;
    must(txn_begin(world_space(&w, leader), &ahead, &t, &err), &err);
    assert_value(t, "x", TXN_LOCK_NONE, "1");
    split(leader, "p");
    assert_true(put(leader, keys, 1, "2") > ahead.read_ts);
    assert_value(t, "x", TXN_LOCK_NONE, "1");
    txn_free(t);
}

static enum status merge(size_t node, const char *at, struct err *err)
{
    enum status st = ST_RETRY;

    for (int i = 0; st == ST_RETRY && i < 100; i++)
        st = txn_merge(world_space(&w, node), bytes_str(at), NULL, err);
    return st;
}

static size_t count_tablets(void)
{
    struct bytes at = bytes_of(NULL, 0);
    struct txn_tablet tablet;
    struct arena mem;
    struct err err;
    size_t n = 0;

    arena_init(&mem, 0);
    do {
        must(txn_tablet_at(world_space(&w, 0), at, NULL, &mem, &tablet, &err), &err);
        at = tablet.end;
        n++;
    } while (at.len > 0);
    arena_fini(&mem);
    return n;
}

/* As a client repeats it that has lost the answer: with the id of the commit. */
static enum status put_as(struct txn_id id, const char *key, const char *value, tstamp *out_ts)
{
    struct txn_options opts = {.mode = TXN_READ_WRITE, .id = id};
    struct txn *t = NULL;
    struct err err;
    enum status st;

    must(txn_begin(world_space(&w, 2), &opts, &t, &err), &err);
    assert_int_equal(put_str(t, key, value), ST_OK);
    st = txn_commit_wait(t, out_ts, &err);
    txn_free(t);
    return st;
}

/* What was written before, between and after is there; a commit that is repeated finds the first one, though its tablet is gone. */
static void a_merged_tablet_has_what_both_had(void **state)
{
    static const char *const keys[] = {"a", "k", "x"};
    struct txn_id id = {tt_now(w.tt).latest, 77, 1};
    struct txn *t;
    struct err err;
    tstamp first, again;

    (void)state;
    split(0, "h");
    split(1, "p");
    (void)put(0, keys, 3, "1");
    while (put_as(id, "x", "once", &first) == ST_ABORT)
        assert_true(id.counter++ < TRIES); /* what has failed once fails under that id for ever */
    must(merge(1, "p", &err), &err);
    (void)put(2, keys + 1, 1, "2");
    must(merge(2, "h", &err), &err);
    assert_int_equal(count_tablets(), 1);
    (void)put(1, keys, 1, "3");
    must(put_as(id, "x", "twice", &again), &err);
    assert_int_equal(first, again);
    for (size_t n = 0; n < WORLD_NODES; n++) {
        t = begin_rw(world_space(&w, n));
        assert_value(t, "a", TXN_LOCK_SHARED, "3");
        assert_value(t, "k", TXN_LOCK_SHARED, "2");
        assert_value(t, "x", TXN_LOCK_SHARED, "once");
        txn_free(t);
        t = begin_ro(world_space(&w, n), first);
        assert_value(t, "a", TXN_LOCK_NONE, "1");
        assert_value(t, "x", TXN_LOCK_NONE, "once");
        txn_free(t);
    }
    split(0, "h"); /* under a new number: the old one's is spent */
    assert_int_equal(count_tablets(), 2);
}

static void where_no_tablet_begins_none_is_merged(void **state)
{
    struct err err;

    (void)state;
    split(0, "h");
    assert_int_equal(merge(0, "k", &err), ST_REJECT);
    assert_memory_equal(err.sqlstate, SQLSTATE_UNDEFINED_OBJECT, 5);
    assert_int_equal(merge(1, "a", &err), ST_REJECT);
    assert_int_equal(count_tablets(), 2);
}

/* What each node's replica of the map comes to say of who holds the key: the tablet that begins at `start`, led by one of its three replicas. */
static void await_in_map(const char *key, bool below, const char *start)
{
    const struct txn_patience how = {0};

    for (size_t n = 0; n < WORLD_NODES; n++) {
        int64_t until = mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S;
        struct arena mem;
        struct route r;
        bool there;

        arena_init(&mem, 0);
        do {
            for (size_t i = 0; i < WORLD_NODES; i++) /* whoever leads says so, and only once */
                txn_write_map(world_space(&w, i), &how);
            r = map_find(world_space(&w, n), bytes_str(key), below, 0, &mem);
            there = r.group != 0 && bytes_eq(r.range.start, bytes_str(start));
        } while (!there && mono_now() < until);
        assert_true(there);
        assert_true(r.leader >= 1 && r.leader <= WORLD_NODES);
        assert_int_not_equal(map_find(world_space(&w, n), bytes_str(key), below, 3, NULL).leader,
                             0);
        assert_int_equal(map_find(world_space(&w, n), bytes_str(key), below, 4, NULL).group, 0);
        arena_fini(&mem);
    }
}

static void the_map_follows_splits_and_merges(void **state)
{
    struct err err;

    (void)state;
    split(0, "h");
    split(1, "p");
    await_in_map("h", false, "h");
    await_in_map("p", true, "h");
    await_in_map("p", false, "p");
    await_in_map("", true, "p");
    assert_int_equal(map_find(world_space(&w, 0), bytes_str("a"), false, 0, NULL).group, 0);
    must(merge(1, "p", &err), &err);
    await_in_map("p", false, "h");
    await_in_map("", true, "h");
}

struct in_circle {
    size_t i;
    struct txn *t;
    enum status st;
    struct err err;
    pthread_t thread;
};

static const char *const circle[WORLD_NODES] = {"a", "k", "x"};

static void *wants_the_next_one(void *arg)
{
    struct in_circle *c = arg;
    struct mvcc_item item = {.key = bytes_str(circle[(c->i + 1) % WORLD_NODES])};
    struct arena mem;
    size_t got;

    arena_init(&mem, 0);
    c->st = txn_get_many(c->t, &item, 1, TXN_LOCK_EXCLUSIVE, &mem, &got, &c->err);
    txn_rollback(c->t);
    arena_fini(&mem);
    return NULL;
}

/* Each has a key in a tablet of its own, and waits for that of the next one, through a gateway of its own. Nobody is in the way of somebody older who does not wait himself. */
static void circle_over_tablets_ends_by_its_youngest(void **state)
{
    struct in_circle c[WORLD_NODES];
    int64_t ended = 0;

    (void)state;
    split(0, "h");
    split(1, "p");
    for (size_t i = 0; i < WORLD_NODES; i++) {
        const struct txn_options o = {.mode = TXN_READ_WRITE, .isolation = TXN_READ_COMMITTED};
        char got[8];

        c[i] = (struct in_circle){.i = i};
        must(txn_begin(world_space(&w, i), &o, &c[i].t, &c[i].err), &c[i].err);
        (void)get_str(c[i].t, circle[i], TXN_LOCK_EXCLUSIVE, got, sizeof got);
    }
    for (size_t i = 0; i < WORLD_NODES; i++)
        assert_int_equal(pthread_create(&c[i].thread, NULL, wants_the_next_one, &c[i]), 0);
    for (size_t i = 0; i < WORLD_NODES; i++)
        pthread_join(c[i].thread, NULL);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        ended += metric_get(world_space(&w, i)->m_circles);
        txn_free(c[i].t);
    }
    assert_int_equal(ended, 1);
    assert_int_equal(c[2].st, ST_ABORT);
    assert_memory_equal(c[2].err.sqlstate, SQLSTATE_DEADLOCK_DETECTED, 5);
    must(c[0].st, &c[0].err);
    must(c[1].st, &c[1].err);
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, calm_world_up, world_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(tablets_cover_all_keys),
        WORLD_TEST(commit_over_tablets_is_one_instant),
        WORLD_TEST(writes_after_a_split_lie_above_what_was_read_before),
        WORLD_TEST(a_merged_tablet_has_what_both_had),
        WORLD_TEST(where_no_tablet_begins_none_is_merged),
        WORLD_TEST(the_map_follows_splits_and_merges),
        WORLD_TEST(circle_over_tablets_ends_by_its_youngest),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

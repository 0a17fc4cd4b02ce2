/* Reads of read-write transactions that take no locks, at every isolation level, on all nodes: T19. */
#include "txn/gateway/row_locks.h"
#include "txn/range/leader_rows.h"
#include "txn/space_int.h"
#include "txn_fixture.h"

static struct txn *begin_at(size_t node, enum txn_isolation level)
{
    struct txn_options o = {.mode = TXN_READ_WRITE, .isolation = level};
    struct txn *t;
    struct err err;

    must(txn_begin(world_space(&w, node), &o, &t, &err), &err);
    must(txn_snapshot(t, &err), &err);
    return t;
}

static size_t count(struct txn *t, const char *from, const char *to)
{
    struct txn_scan_options o = {
        .start = bytes_str(from), .end = bytes_str(to), .lock = TXN_LOCK_PLAIN};
    struct txn_scan *sc;
    struct bytes key, value;
    struct err err;
    enum status st;
    size_t n = 0;

    must(txn_scan_open(t, &o, &sc, &err), &err);
    while ((st = txn_scan_next(sc, &key, &value, &err)) == ST_OK)
        n++;
    assert_int_equal(st, ST_NOTFOUND);
    txn_scan_close(sc);
    return n;
}

static void reader_neither_waits_nor_hinders(void **state)
{
    (void)state;
    for (size_t node = 0; node < WORLD_NODES; node++) {
        struct txn *t, *writer;
        struct err err;

        put_surely(world_space(&w, 0), "calm", "1");
        t = begin_at(node, TXN_SERIALIZABLE);
        writer = begin_rw(world_space(&w, (node + 1) % WORLD_NODES));
        assert_reads(t, "calm", TXN_LOCK_PLAIN, "1");
        must(put_str(writer, "calm", "2"), &err);
        must(txn_lock_key(writer, bytes_str("calm"), TXN_LOCK_EXCLUSIVE, &err), &err);
        assert_reads(t, "calm", TXN_LOCK_PLAIN, "1");
        must(commit(writer, NULL, &err), &err);
        assert_reads(t, "calm", TXN_LOCK_PLAIN, "1");
        assert_false(txn_has_locks(t));
        must(commit(t, NULL, &err), &err);
    }
}

static void what_was_read_must_stand_when_it_writes(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * WORLD_NODES; i++) {
        bool changes = i % 2 == 1;
        struct txn *t;
        struct err err;

        put_surely(world_space(&w, 0), "read", "1");
        t = begin_at(i / 2, TXN_SERIALIZABLE);
        assert_reads(t, "read", TXN_LOCK_PLAIN, "1");
        assert_reads(t, "missing", TXN_LOCK_PLAIN, "-");
        put_surely(world_space(&w, 0), changes ? "read" : "another", "2");
        assert_int_equal(put_str(t, "written", "x"), changes ? ST_ABORT : ST_OK);
        assert_int_equal(commit(t, NULL, &err), changes ? ST_ABORT : ST_OK);
    }
}

/* Also rows that were not there; and a scan that goes on after the first write. */
static void phantom_is_a_change(void **state)
{
    struct txn *t;
    struct err err;

    (void)state;
    put_surely(world_space(&w, 0), "p1", "1");
    t = begin_at(0, TXN_SERIALIZABLE);
    assert_int_equal(count(t, "p", "q"), 1);
    put_surely(world_space(&w, 0), "p2", "2");
    assert_int_equal(count(t, "p", "q"), 1);
    assert_int_equal(put_str(t, "else", "x"), ST_ABORT);
    txn_free(t);
    t = begin_at(1, TXN_SERIALIZABLE);
    assert_int_equal(count(t, "p", "q"), 2);
    must(put_str(t, "p3", "3"), &err);
    assert_int_equal(count(t, "p", "q"), 3);
    must(commit(t, NULL, &err), &err);
}

/* Each reads both keys and writes one: alone fine, together only where the level allows it. */
static void write_skew_needs_a_weak_level(void **state)
{
    (void)state;
    for (int level = TXN_SERIALIZABLE; level <= TXN_READ_COMMITTED; level++) {
        struct txn *t[2];
        struct err err;
        int committed = 0;

        put_surely(world_space(&w, 0), "left", "1");
        put_surely(world_space(&w, 0), "right", "1");
        for (size_t i = 0; i < 2; i++) {
            t[i] = begin_at(i, (enum txn_isolation)level);
            txn_set_lock_timeout(t[i], 300 * NS_PER_MS);
            assert_reads(t[i], "left", TXN_LOCK_PLAIN, "1");
            assert_reads(t[i], "right", TXN_LOCK_PLAIN, "1");
        }
        for (size_t i = 0; i < 2; i++)
            if (put_str(t[i], i == 0 ? "left" : "right", "0") == ST_OK)
                committed += commit(t[i], NULL, &err) == ST_OK;
            else
                txn_free(t[i]);
        assert_int_equal(committed, level == TXN_SERIALIZABLE ? 1 : 2);
    }
}

/* One snapshot for the transaction, or one for each statement; what is locked is always the newest. */
static void weak_levels_see_their_snapshots(void **state)
{
    (void)state;
    for (int level = TXN_REPEATABLE_READ; level <= TXN_READ_COMMITTED; level++) {
        const struct txn_locking how = {.lock = TXN_LOCK_EXCLUSIVE};
        struct mvcc_item item = {.key = bytes_str("seen")}, gone = {.key = bytes_str("unseen")};
        struct txn *t;
        struct arena mem;
        size_t n;
        struct err err;

        put_surely(world_space(&w, 0), "seen", "old");
        t = begin_at(2, (enum txn_isolation)level);
        assert_reads(t, "seen", TXN_LOCK_PLAIN, "old");
        put_surely(world_space(&w, 0), "seen", "new");
        assert_reads(t, "seen", TXN_LOCK_PLAIN, "old");
        arena_init(&mem, 0);
        must(txn_lock_rows(t, &item, 1, &how, &mem, &n, &err), &err);
        assert_true(item.found && bytes_eq(item.value, bytes_str("new")) &&
                    item.ts > txn_snapshot_ts(t));
        must(txn_lock_rows(t, &gone, 1, &how, &mem, &n, &err), &err);
        assert_false(gone.found);
        put_surely(world_space(&w, 0), "unseen", "x"); /* nobody has locked it */
        must(txn_snapshot(t, &err), &err);
        assert_reads(t, "seen", TXN_LOCK_PLAIN, level == TXN_READ_COMMITTED ? "new" : "old");
        must(commit(t, NULL, &err), &err);
        arena_fini(&mem);
        must(txn_begin(world_space(&w, 0), &(struct txn_options){.mode = TXN_READ_WRITE}, &t, &err),
             &err);
        must(txn_delete(t, bytes_str("unseen"), &err), &err);
        must(commit(t, NULL, &err), &err);
    }
}

/* What the last attempt wanted to write, and did not come to. */
static void range_that_is_read_again_is_locked_where_it_will_be_written(void **state)
{
    struct txn_space *s = world_space(&w, world_leader(&w));
    struct wants wants = {0};
    const struct txn_options o = {.mode = TXN_READ_WRITE, .wants = &wants};
    const struct txn_locking how = {.lock = TXN_LOCK_SHARED, .wait = TXN_SKIPS};
    const struct txn_scan_options all = {
        .start = bytes_str("want"), .end = bytes_str("wanz"), .lock = TXN_LOCK_PLAIN};
    struct mvcc_item items[] = {{.key = bytes_str("want1")}, {.key = bytes_str("want2")}};
    struct txn *t, *other;
    struct txn_scan *sc;
    struct bytes key, value;
    struct arena mem;
    struct err err;
    size_t n;

    (void)state;
    arena_init(&mem, 0);
    put_surely(s, "want1", "a");
    put_surely(s, "want2", "b");
    for (int attempt = 0; attempt < 2; attempt++) {
        must(txn_begin(s, &o, &t, &err), &err);
        must(txn_snapshot(t, &err), &err);
        must(txn_scan_open(t, &all, &sc, &err), &err);
        while (txn_scan_next(sc, &key, &value, &err) == ST_OK)
            ;
        txn_scan_close(sc);
        other = begin_rw(s);
        must(txn_look(other, &err), &err);
        must(txn_lock_rows(other, items, 2, &how, &mem, &n, &err), &err);
        assert_true(items[0].found);
        assert_int_equal(items[1].found, attempt == 0);
        txn_free(other);
        if (attempt == 0)
            must(put_str(t, "want2", "c"), &err);
        txn_free(t);
    }
    wants_clear(&wants);
    arena_fini(&mem);
}

/* T25 */
static void hot_key_that_is_not_to_be_had_is_done_without(void **state)
{
    struct txn_space *s = world_space(&w, world_leader(&w));
    struct wants wants = {0};
    const struct txn_options o = {.mode = TXN_READ_WRITE, .wants = &wants};
    struct txn *holder = begin_rw(s), *t;
    struct err err;

    (void)state;
    for (int attempt = 0; attempt < 2; attempt++) {
        must(txn_begin(s, &o, &t, &err), &err);
        must(put_str(t, "hot2", "x"), &err);
        must(put_str(t, "hot1", "x"), &err);
        txn_free(t);
    }
    assert_reads(holder, "hot2", TXN_LOCK_EXCLUSIVE, "-");
    must(txn_begin(s, &o, &t, &err), &err);
    txn_set_lock_timeout(t, 20 * NS_PER_MS);
    must(txn_preclaim(t, &err), &err);
    txn_free(holder);
    holder = begin_rw(s);
    txn_set_lock_timeout(holder, 20 * NS_PER_MS);
    assert_reads(holder, "hot1", TXN_LOCK_SHARED, "55P03");
    assert_reads(holder, "hot2", TXN_LOCK_SHARED, "-");
    txn_free(holder);
    txn_free(t);
    wants_clear(&wants);
}

static void assert_lockable(const char *key, const char *want)
{
    struct txn *t = begin_rw(world_space(&w, world_leader(&w)));

    txn_set_lock_timeout(t, 20 * NS_PER_MS);
    assert_reads(t, key, TXN_LOCK_EXCLUSIVE, want);
    txn_free(t);
}

/* T37 */
static void late_copy_of_an_unlock_releases_nothing(void **state)
{
    struct txn *t = begin_at((world_leader(&w) + 1) % WORLD_NODES, TXN_READ_COMMITTED);
    size_t savepoint = txn_savepoint(t);
    struct err err;
    struct op copy;

    (void)state;
    assert_reads(t, "undone", TXN_LOCK_EXCLUSIVE, "-");
    txn_part_op_init(&t->part, &copy, REQUEST_UNLOCK);
    copy.rq.number = t->n_savepoints;
    copy.rq.ref.terms.savepoint = t->n_savepoints + 1;
    must(txn_rollback_to(t, savepoint, &err), &err);
    txn_unlock_since(t, savepoint);
    assert_lockable("undone", "-");
    assert_reads(t, "undone", TXN_LOCK_EXCLUSIVE, "-");
    must(op_run(&copy, &err), &err);
    op_fini(&copy);
    assert_lockable("undone", "55P03");
    txn_free(t);
}

/* Thousands of locks are kept in sets, which may mix older and newer ones. */
static void unlock_of_many_keys_keeps_the_older_locks(void **state)
{
    struct txn *t = begin_at(world_leader(&w), TXN_READ_COMMITTED);
    size_t savepoint;
    struct err err;
    char key[32];

    (void)state;
    assert_reads(t, "many1000", TXN_LOCK_EXCLUSIVE, "-");
    savepoint = txn_savepoint(t);
    for (int i = 0; i < 3 * LOCK_SINGLES; i++) {
        (void)snprintf(key, sizeof key, "many%04d", i);
        assert_reads(t, key, TXN_LOCK_EXCLUSIVE, "-");
    }
    must(txn_rollback_to(t, savepoint, &err), &err);
    txn_unlock_since(t, savepoint);
    assert_lockable("many1000", "55P03");
    assert_lockable("many0000", "-");
    assert_lockable("many3000", "-");
    assert_reads(t, "many3000", TXN_LOCK_EXCLUSIVE, "-");
    assert_lockable("many3000", "55P03");
    txn_free(t);
}

/* T35: an older snapshot finds no row where the transaction has locked a newer one. */
static void row_that_is_gone_leaves_its_successor_locked(void **state)
{
    struct txn *t, *deleter = begin_rw(world_space(&w, 0));
    struct mvcc_item item = {.key = bytes_str("reused")};
    struct arena mem;
    struct err err;
    size_t n;

    (void)state;
    arena_init(&mem, 0);
    put_surely(world_space(&w, 0), "reused", "old");
    t = begin_at(0, TXN_READ_COMMITTED);
    must(txn_delete(deleter, item.key, &err), &err);
    must(commit(deleter, NULL, &err), &err);
    put_surely(world_space(&w, 0), "reused", "new");
    for (int held = 0; held < 2; held++) {
        must(txn_lock_rows(t, &item, 1, &(struct txn_locking){.lock = TXN_LOCK_EXCLUSIVE}, &mem, &n,
                           &err),
             &err);
        assert_false(item.found);
        assert_lockable("reused", held ? "55P03" : "new");
        assert_reads(t, "reused", TXN_LOCK_EXCLUSIVE, "new");
    }
    txn_free(t);
    arena_fini(&mem);
}

/* Locks a row, and returns the number of versions that the leader has read for that. */
static uint64_t lock_row(struct txn *t, const char *key, enum txn_lock lock, const char *expected)
{
    const uint64_t before = t->seen.n_versions;
    struct mvcc_item item = {.key = bytes_str(key)};
    struct arena mem;
    struct err err;
    size_t n;

    arena_init(&mem, 0);
    must(txn_lock_rows(t, &item, 1, &(struct txn_locking){.lock = lock}, &mem, &n, &err), &err);
    assert_true(item.found && bytes_eq(item.value, bytes_str(expected)));
    arena_fini(&mem);
    return t->seen.n_versions - before;
}

/* Any command that the tablet applies meanwhile causes a second read, so it may take several
 * tries. So does a wait for the lock of an earlier try, which is released in the background, and
 * therefore each has its own key. */
static void lock_reads_an_unchanged_row_once(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * WORLD_NODES; i++) {
        uint64_t n_read = 0;

        for (int tries = 0; tries < 100 && n_read != 1; tries++) {
            char key[32];
            struct txn *t;

            (void)snprintf(key, sizeof key, "once %zu %d", i, tries);
            put_surely(world_space(&w, 0), key, "1");
            t = begin_at(i / 2, TXN_READ_COMMITTED);
            n_read = lock_row(t, key, i % 2 ? TXN_LOCK_ROW_AND_KEY : TXN_LOCK_EXCLUSIVE, "1");
            txn_free(t);
        }
        assert_int_equal(n_read, 1);
    }
}

static void lock_brings_a_version_above_the_snapshot(void **state)
{
    (void)state;
    for (size_t i = 0; i < 2 * WORLD_NODES; i++) {
        struct txn *t, *reader;

        put_surely(world_space(&w, 0), "twice", "old");
        t = begin_at(i / 2, TXN_READ_COMMITTED);
        put_surely(world_space(&w, 0), "twice", "new");
        reader = begin_at(0, TXN_READ_COMMITTED); /* it waits until the write is applied */
        assert_reads(reader, "twice", TXN_LOCK_PLAIN, "new");
        txn_free(reader);
        (void)lock_row(t, "twice", i % 2 ? TXN_LOCK_ROW_AND_KEY : TXN_LOCK_EXCLUSIVE, "new");
        txn_free(t);
    }
}

static void nowait_gives_a_uniqueness_check_time_to_end(void **state)
{
    const struct txn_locking how = {.lock = TXN_LOCK_EXCLUSIVE, .wait = TXN_FAILS};
    struct mvcc_item item = {.key = bytes_str("taken")};
    struct txn *inserter, *locker;
    struct bytes value;
    struct arena mem;
    struct err err;
    int64_t began;
    size_t n;

    (void)state;
    arena_init(&mem, 0);
    put_surely(world_space(&w, 0), "taken", "1");
    inserter = begin_at(0, TXN_READ_COMMITTED);
    locker = begin_at(1, TXN_READ_COMMITTED);
    began = mono_now();
    must(txn_get_newest(inserter, item.key, TXN_LOCK_NEW_KEY, &mem, &value, &err), &err);
    assert_int_equal(txn_lock_rows(locker, &item, 1, &how, &mem, &n, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, "55P03");
    assert_true(mono_now() - began >= KEY_CHECK_MS * (int64_t)NS_PER_MS);
    txn_free(inserter);
    txn_free(locker);
    arena_fini(&mem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(reader_neither_waits_nor_hinders),
        cmocka_unit_test(what_was_read_must_stand_when_it_writes),
        cmocka_unit_test(phantom_is_a_change),
        cmocka_unit_test(hot_key_that_is_not_to_be_had_is_done_without),
        cmocka_unit_test(write_skew_needs_a_weak_level),
        cmocka_unit_test(weak_levels_see_their_snapshots),
        cmocka_unit_test(range_that_is_read_again_is_locked_where_it_will_be_written),
        cmocka_unit_test(late_copy_of_an_unlock_releases_nothing),
        cmocka_unit_test(unlock_of_many_keys_keeps_the_older_locks),
        cmocka_unit_test(row_that_is_gone_leaves_its_successor_locked),
        cmocka_unit_test(lock_reads_an_unchanged_row_once),
        cmocka_unit_test(lock_brings_a_version_above_the_snapshot),
        cmocka_unit_test(nowait_gives_a_uniqueness_check_time_to_end),
    };

    return cmocka_run_group_tests(tests, calm_world_up, world_down);
}

/* Locked rows stay at the gateway (T49), and a first lock carries the earlier reads (T19). */
#include "txn/admin/admin.h"
#include "txn/gateway/held_rows.h"
#include "txn/gateway/prefetch.h"
#include "txn/gateway/row_locks.h"

#include "txn_fixture.h"

static struct txn_space *leader(void)
{
    return world_space(&w, world_leader(&w));
}

static struct txn_space *follower(void)
{
    return world_space(&w, (world_leader(&w) + 1) % WORLD_NODES);
}

static struct txn *at_snapshot(struct txn *t)
{
    struct err err;

    must(txn_snapshot(t, &err), &err);
    return t;
}

static void assert_other_reads(const char *key, enum txn_lock lock, const char *expected)
{
    struct txn *other = at_snapshot(begin_read_committed(leader()));

    txn_set_lock_timeout(other, NS_PER_MS);
    assert_reads(other, key, lock, expected);
    txn_free(other);
}

static void assert_locked(const char *key, enum txn_lock lock)
{
    assert_other_reads(key, lock, SQLSTATE_LOCK_NOT_AVAILABLE);
}

/* Returns the requests that the read has sent. */
static uint64_t calls_to_read(struct txn *t, const char *key, enum txn_lock lock,
                              const char *expected)
{
    uint64_t before = txn_round_trips(t);

    assert_reads(t, key, lock, expected);
    return txn_round_trips(t) - before;
}

static void locked_row_is_not_requested_again(void **state)
{
    struct txn *t = begin_rw(follower());
    struct err err;
    tstamp ts;

    (void)state;
    put_surely(leader(), "again", "old");
    assert_true(calls_to_read(t, "again", TXN_LOCK_EXCLUSIVE, "old") > 0);
    assert_true(calls_to_read(t, "absent", TXN_LOCK_EXCLUSIVE, "-") > 0);
    assert_int_equal(calls_to_read(t, "again", TXN_LOCK_SHARED, "old"), 0);
    assert_int_equal(calls_to_read(t, "absent", TXN_LOCK_EXCLUSIVE, "-"), 0);
    assert_int_equal(put_str(t, "again", "new"), ST_OK);
    assert_int_equal(calls_to_read(t, "again", TXN_LOCK_EXCLUSIVE, "new"), 0);
    must(commit(t, &ts, &err), &err);
    assert_other_reads("again", TXN_LOCK_EXCLUSIVE, "new");
}

static void only_so_many_rows_are_held(void **state)
{
    struct txn *t = begin_rw(follower());
    char key[16];

    (void)state;
    for (int i = 0; i <= HELD_ROWS_MAX; i++) {
        (void)snprintf(key, sizeof key, "many%d", i);
        assert_reads(t, key, TXN_LOCK_EXCLUSIVE, "-");
    }
    assert_int_equal(calls_to_read(t, "many0", TXN_LOCK_EXCLUSIVE, "-"), 0);
    assert_true(calls_to_read(t, key, TXN_LOCK_EXCLUSIVE, "-") > 0);
    txn_free(t);
}

static void row_without_an_exclusive_lock_is_not_held(void **state)
{
    struct txn *t;

    (void)state;
    put_surely(leader(), "loose", "old");
    t = at_snapshot(begin_read_committed(follower()));
    assert_reads(t, "loose", TXN_LOCK_PLAIN, "old");
    put_surely(leader(), "loose", "new");
    assert_reads(t, "loose", TXN_LOCK_SHARED, "new");
    assert_reads(t, "loose", TXN_LOCK_EXCLUSIVE, "new");
    assert_locked("loose", TXN_LOCK_SHARED);
    txn_free(t);
}

static void released_row_is_not_held(void **state)
{
    struct txn *t;
    struct err err;
    size_t savepoint;

    (void)state;
    put_surely(leader(), "released", "old");
    t = at_snapshot(begin_read_committed(follower()));
    savepoint = txn_savepoint(t);
    assert_reads(t, "released", TXN_LOCK_EXCLUSIVE, "old");
    assert_true(txn_unlock_since(t, savepoint));
    must(txn_rollback_to(t, savepoint, &err), &err);
    put_surely(leader(), "released", "new");
    assert_reads(t, "released", TXN_LOCK_EXCLUSIVE, "new");
    txn_free(t);
}

static void stricter_terms_reach_the_leader(void **state)
{
    const struct txn_locking for_update = {.lock = TXN_LOCK_EXCLUSIVE, .only_locks = true};
    struct mvcc_item item = {.key = bytes_str("promised")};
    struct arena mem;
    struct txn *t;
    struct err err;
    size_t n;

    (void)state;
    arena_init(&mem, 0);
    put_surely(leader(), "promised", "old");
    t = at_snapshot(begin_read_committed(follower()));
    must(txn_lock_rows(t, &item, 1, &for_update, &mem, &n, &err), &err);
    assert_other_reads("promised", TXN_LOCK_AWAIT, "old");
    assert_reads(t, "promised", TXN_LOCK_EXCLUSIVE, "old");
    assert_locked("promised", TXN_LOCK_AWAIT);

    must(txn_leave_unwritten(t, &item, 1, &mem, &err), &err);
    assert_other_reads("promised", TXN_LOCK_AWAIT, "old");
    assert_reads(t, "promised", TXN_LOCK_EXCLUSIVE, "old");
    assert_locked("promised", TXN_LOCK_AWAIT);
    txn_free(t);
    arena_fini(&mem);
}

static void first_lock_carries_the_reads(void **state)
{
    struct txn *t = at_snapshot(begin_rw(follower()));

    (void)state;
    assert_reads(t, "read1", TXN_LOCK_PLAIN, "-");
    assert_reads(t, "read2", TXN_LOCK_PLAIN, "-");
    assert_int_equal(calls_to_read(t, "written", TXN_LOCK_EXCLUSIVE, "-"), 1);
    assert_locked("read1", TXN_LOCK_EXCLUSIVE);
    assert_locked("read2", TXN_LOCK_EXCLUSIVE);
    txn_free(t);

    t = at_snapshot(begin_rw(follower()));
    assert_reads(t, "read1", TXN_LOCK_PLAIN, "-");
    put_surely(leader(), "read1", "changed");
    assert_reads(t, "written", TXN_LOCK_EXCLUSIVE, SQLSTATE_SERIALIZATION_FAILURE);
    txn_free(t);
}

static void reads_are_validated_after_a_lock_that_timed_out(void **state)
{
    struct txn *holder = begin_rw(leader()), *t = at_snapshot(begin_rw(follower()));

    (void)state;
    assert_reads(holder, "taken", TXN_LOCK_EXCLUSIVE, "-");
    assert_reads(t, "before", TXN_LOCK_PLAIN, "-");
    txn_set_lock_timeout(t, NS_PER_MS);
    assert_reads(t, "taken", TXN_LOCK_EXCLUSIVE, SQLSTATE_LOCK_NOT_AVAILABLE);
    txn_set_lock_timeout(t, 0);
    assert_reads(t, "free", TXN_LOCK_EXCLUSIVE, "-");
    assert_locked("before", TXN_LOCK_EXCLUSIVE);
    txn_free(t);
    txn_free(holder);
}

static void no_second_snapshot_comes_before_the_validation(void **state)
{
    struct txn *t = at_snapshot(begin_rw(follower()));
    struct err err;

    (void)state;
    assert_reads(t, "early", TXN_LOCK_PLAIN, "-");
    txn_end_snapshot(t);
    put_surely(leader(), "early", "changed");
    assert_int_equal(txn_snapshot(t, &err), ST_ABORT);
    txn_free(t);
}

/* As a session does when the schema has changed. */
static enum status renew_and_validate(void *t, struct err *err)
{
    struct txn_schema_lease lease;

    must(txn_schema_lease(follower(), NULL, NULL, &lease, NULL), &(struct err){0});
    assert_true(txn_set_schema(t, &lease));
    return txn_validate(t, err);
}

static void schema_may_change_under_the_first_lock(void **state)
{
    struct txn *t = begin_rw(follower()), *change = begin_rw(leader());
    struct txn_schema_lease lease;
    struct err err;

    (void)state;
    must(renew_and_validate(t, &err), &err);
    txn_on_schema(t, renew_and_validate, t);
    assert_reads(at_snapshot(t), "renewed", TXN_LOCK_PLAIN, "-");
    must(txn_schema_lease(leader(), NULL, NULL, &lease, &err), &err);
    assert_true(txn_set_schema(change, &lease));
    must(txn_schema_change(change, NULL, &err), &err);
    assert_int_equal(put_str(change, "catalog", "changed"), ST_OK);
    must(commit(change, NULL, &err), &err);

    assert_reads(t, "renewing", TXN_LOCK_EXCLUSIVE, "-");
    assert_locked("renewed", TXN_LOCK_EXCLUSIVE);
    txn_free(t);
}

static void read_beyond_the_tablet_is_validated_too(void **state)
{
    const struct txn_scan_options both = {
        .start = bytes_str("x"), .end = bytes_str("zz"), .lock = TXN_LOCK_PLAIN};
    enum status st = ST_RETRY;
    struct bytes key, value;
    struct txn_scan *scan;
    struct txn *t;
    struct err err;

    (void)state;
    while (st == ST_RETRY)
        st = txn_split(leader(), bytes_str("y"), true, NULL, &err);
    must(st, &err);
    t = at_snapshot(begin_rw(follower()));
    must(txn_scan_open(t, &both, &scan, &err), &err);
    assert_int_equal(txn_scan_next(scan, &key, &value, &err), ST_NOTFOUND);
    txn_scan_close(scan);
    put_surely(leader(), "z", "phantom");
    assert_reads(t, "x", TXN_LOCK_EXCLUSIVE, SQLSTATE_SERIALIZATION_FAILURE);
    txn_free(t);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(locked_row_is_not_requested_again),
        cmocka_unit_test(only_so_many_rows_are_held),
        cmocka_unit_test(row_without_an_exclusive_lock_is_not_held),
        cmocka_unit_test(released_row_is_not_held),
        cmocka_unit_test(stricter_terms_reach_the_leader),
        cmocka_unit_test(first_lock_carries_the_reads),
        cmocka_unit_test(reads_are_validated_after_a_lock_that_timed_out),
        cmocka_unit_test(no_second_snapshot_comes_before_the_validation),
        cmocka_unit_test(schema_may_change_under_the_first_lock),
        cmocka_unit_test(read_beyond_the_tablet_is_validated_too),
    };

    return cmocka_run_group_tests(tests, calm_world_up, world_down);
}

/* Prefetching (T29), and reads after a key lock (T30). */
#include "txn/gateway/key_fence.h"
#include "txn/gateway/prefetch.h"

#include "txn_fixture.h"

static struct txn_space *leader(void)
{
    return world_space(&w, world_leader(&w));
}

static struct txn_space *follower(void)
{
    return world_space(&w, (world_leader(&w) + 1) % WORLD_NODES);
}

static void fetch(struct txn *t)
{
    struct err err;

    must(txn_prefetch_fetch(t, NULL, &err), &err);
}

static struct txn_scan_options span(const char *start, const char *end)
{
    return (struct txn_scan_options){
        .start = bytes_str(start), .end = bytes_str(end), .lock = TXN_LOCK_SHARED};
}

/* Asserts the concatenated values of a scan. */
static void assert_scans(struct txn *t, struct txn_scan_options o, const char *expected)
{
    struct txn_scan *scan;
    struct bytes key, value;
    struct buf got = {0};
    struct err err;
    enum status st;

    must(txn_scan_open(t, &o, &scan, &err), &err);
    while ((st = txn_scan_next(scan, &key, &value, &err)) == ST_OK)
        buf_put(&got, value.ptr, value.len);
    assert_int_equal(st, ST_NOTFOUND);
    assert_true(bytes_eq(buf_bytes(&got), bytes_str(expected)));
    txn_scan_close(scan);
    buf_fini(&got);
}

static void assert_locked(const char *key, enum txn_lock wanted)
{
    struct txn *other = begin_rw(leader());

    txn_set_lock_timeout(other, NS_PER_MS);
    assert_reads(other, key, wanted, SQLSTATE_LOCK_NOT_AVAILABLE);
    txn_free(other);
}

static void prefetched_reads_are_locked_and_show_own_writes(void **state)
{
    struct txn_scan_options first = span("a/", "a0"), second = span("b/", "b0");
    struct txn *t;
    uint64_t trips;

    (void)state;
    put_surely(leader(), "a/1", "x");
    put_surely(leader(), "a/3", "z");
    put_surely(leader(), "k", "old");
    t = begin_rw(follower());
    txn_prefetch_scan(t, &first);
    txn_prefetch_scan(t, &second);
    txn_prefetch_key(t, bytes_str("k"), TXN_LOCK_EXCLUSIVE);
    txn_prefetch_key(t, bytes_str("missing"), TXN_LOCK_EXCLUSIVE);
    fetch(t);
    trips = txn_round_trips(t);
    assert_locked("b/1", TXN_LOCK_EXCLUSIVE);
    assert_locked("missing", TXN_LOCK_SHARED);

    assert_reads(t, "k", TXN_LOCK_SHARED, "old");
    assert_reads(t, "missing", TXN_LOCK_EXCLUSIVE, "-");
    assert_int_equal(put_str(t, "k", "new"), ST_OK);
    assert_int_equal(put_str(t, "a/2", "y"), ST_OK);
    assert_reads(t, "k", TXN_LOCK_EXCLUSIVE, "new");
    assert_scans(t, first, "xyz");
    assert_scans(t, second, "");
    assert_int_equal(txn_round_trips(t), trips);
    txn_free(t);
}

static void a_weaker_lock_does_not_answer(void **state)
{
    struct txn *t = begin_rw(follower());

    (void)state;
    txn_prefetch_key(t, bytes_str("weak"), TXN_LOCK_SHARED);
    fetch(t);
    assert_reads(t, "weak", TXN_LOCK_EXCLUSIVE, "-");
    assert_locked("weak", TXN_LOCK_SHARED);
    txn_free(t);
}

static void on_told(void *arg, bool committed)
{
    (void)arg;
    (void)committed;
}

/* The writer releases its locks when its commit is proposed, at a timestamp ahead of the clock. */
static void fence_shows_a_commit_that_has_not_passed(void **state)
{
    struct txn *ahead = begin_ro(leader(), tt_now(w.tt).latest + 300 * (tstamp)NS_PER_MS);
    struct txn *writer = begin_rw(leader()), *remover = begin_rw(leader());
    struct mvcc_item parent = {.key = bytes_str("parent")};
    struct arena mem;
    struct err err;
    tstamp fence, committed, previous, finished;
    size_t n;

    (void)state;
    arena_init(&mem, 0);
    must(txn_get_many(writer, &parent, 1, TXN_LOCK_KEY_SHARE, &mem, &n, &err), &err);
    assert_int_equal(put_str(writer, "child", "refers"), ST_OK);
    assert_reads(ahead, "child", TXN_LOCK_NONE, "-");
    assert_true(txn_commit_leave(writer, (struct txn_told){on_told, NULL}));

    must(txn_fence_keys(remover, &parent, 1, &mem, &fence, &err), &err);
    previous = txn_fence_read_at(remover, fence);
    assert_reads(remover, "child", TXN_LOCK_LOOSE, "refers");
    assert_int_equal(txn_fence_read_at(remover, previous), fence);
    must(txn_fence_finish(remover, &err), &err);
    finished = tt_now(w.tt).latest;

    must(commit(writer, &committed, &err), &err);
    assert_true(committed <= fence && committed < finished);
    txn_free(remover);
    txn_free(ahead);
    arena_fini(&mem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(prefetched_reads_are_locked_and_show_own_writes),
        cmocka_unit_test(a_weaker_lock_does_not_answer),
        cmocka_unit_test(fence_shows_a_commit_that_has_not_passed),
    };

    return cmocka_run_group_tests(tests, calm_world_up, world_down);
}

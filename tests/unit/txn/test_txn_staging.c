/* Large transactions: pipelined staging (T33), bulk reads, and ids that get old (T34). */
#include "storage/cluster/store_version.h"
#include "storage/group/members.h"
#include "tests/harness/virtual_time.h"
#include "txn/commit/commit_hook.h"
#include "txn/gateway/bulk_reads.h"
#include "txn_fixture.h"

enum {
    VALUE_BYTES = 1000,
    ROWS = 600,
    MEMORY_BYTES = 200 * 1024, /* of a write buffer: ROWS spill three times */
    KEY_BYTES = 8,
    OLD_S = TABLET_OUTCOME_RETENTION_S + TABLET_OUTCOME_SLACK_S + 15
};

static int world_up(void **state)
{
    struct err err;

    (void)calm_world_up(state);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        must(store_version_activate(store_version_of(w.node[i].store), VERSION_LATEST, &err), &err);
        world_space(&w, i)->spill.memory_max = MEMORY_BYTES;
    }
    return 0;
}

static struct txn_space *follower(void)
{
    return world_space(&w, (world_leader(&w) + 1) % WORLD_NODES);
}

static struct bytes key_of(unsigned i, char room[static KEY_BYTES])
{
    (void)snprintf(room, KEY_BYTES, "k%05u", i % 100000);
    return bytes_str(room);
}

/* In scattered order, so that the batches of different spills overlap. */
static enum status write_rows(struct txn *t, unsigned first, unsigned n, char fill)
{
    char key[KEY_BYTES], value[VALUE_BYTES];
    enum status st = ST_OK;

    memset(value, fill, sizeof value);
    for (unsigned i = 0; i < n && st == ST_OK; i++)
        st = txn_put(t, key_of(first + i * 7919 % n, key), bytes_of(value, sizeof value), NULL);
    return st;
}

/* Counts the committed rows with that fill. */
static unsigned count_rows(char fill)
{
    const struct txn_scan_options all = {.start = bytes_str("k"), .end = bytes_str("l")};
    struct txn *t = begin_ro(follower(), 0);
    struct bytes key, value;
    struct txn_scan *scan;
    struct err err;
    unsigned n = 0;

    must(txn_scan_open(t, &all, &scan, &err), &err);
    while (txn_scan_next(scan, &key, &value, &err) == ST_OK)
        n += value.ptr[0] == (uint8_t)fill;
    txn_scan_close(scan);
    txn_free(t);
    return n;
}

static void must_commit(struct txn *t)
{
    struct err err;

    must(commit(t, NULL, &err), &err);
}

static void split_at(const char *key)
{
    struct err err;

    must(txn_split(follower(), bytes_str(key), true, NULL, &err), &err);
}

static bool has_intents(void *arg)
{
    (void)arg;
    return tablet_has_intents(group_tablet(store_group_at(w.node[0].store, bytes_str("k"))));
}

static bool has_no_intents(void *arg)
{
    return !has_intents(arg);
}

static struct txn *begin_staged(void)
{
    struct txn *t = begin_rw(follower());

    assert_int_equal(write_rows(t, 0, ROWS, 'a'), ST_OK);
    world_wait(has_intents, NULL, "writes are staged");
    return t;
}

static void writes_are_staged_once_and_before_the_commit(void **state)
{
    struct txn *t;
    struct err err;

    (void)state;
    split_at("k00200");
    split_at("k00400");
    t = begin_staged();
    assert_int_equal(count_rows('a'), 0);
    must(txn_commit_wait(t, NULL, &err), &err);
    assert_int_equal(leader_stage_generation(t->part.ahead.last), LEADER_STAGE_EARLY);
    txn_free(t);
    assert_int_equal(count_rows('a'), ROWS);
}

static struct txn *to_amend;

/* As a session does when an index has been created: it adds writes, and replaces some. */
static enum status amend_once(void *arg, struct err *err)
{
    struct txn *t = to_amend;

    (void)arg;
    (void)err;
    to_amend = NULL;
    return t == NULL ? ST_OK : write_rows(t, ROWS - 10, 20, 'b');
}

static void writes_that_the_commit_adds_are_staged_too(void **state)
{
    struct txn *t;
    struct err err;

    (void)state;
    split_at("k00200");
    t = to_amend = begin_staged();
    txn_before_commit(t, amend_once);
    must(txn_commit_wait(t, NULL, &err), &err);
    txn_free(t);
    assert_int_equal(count_rows('a'), ROWS - 10);
    assert_int_equal(count_rows('b'), 20);
}

static void rollback_drops_staged_writes(void **state)
{
    (void)state;
    txn_free(begin_staged());
    world_wait(has_no_intents, NULL, "the intents are dropped");
    assert_int_equal(count_rows('a'), 0);
}

static void last_write_of_a_key_wins(void **state)
{
    struct txn *t = begin_staged();

    (void)state;
    assert_int_equal(write_rows(t, 0, 10, 'b'), ST_OK);
    must_commit(t);
    assert_int_equal(count_rows('a'), ROWS - 10);
    assert_int_equal(count_rows('b'), 10);
}

static void savepoint_takes_staged_writes_back(void **state)
{
    struct txn *t = begin_staged();
    size_t savepoint = txn_savepoint(t);
    struct err err;

    (void)state;
    assert_int_equal(write_rows(t, ROWS, ROWS, 'b'), ST_OK);
    must(txn_rollback_to(t, savepoint, &err), &err);
    must_commit(t);
    assert_int_equal(count_rows('a'), ROWS);
    assert_int_equal(count_rows('b'), 0);
}

static void requested_split_evicts_staged_writes(void **state)
{
    struct txn *t = begin_staged();

    (void)state;
    split_at("m");
    must_commit(t);
    assert_int_equal(count_rows('a'), ROWS);
}

/* A split that finds staged writes holds new large transactions back, for at most 5 s. */
static void large_transactions_resume_when_the_split_is_done(void **state)
{
    struct txn *before = begin_staged(), *after;
    struct txn_options opts = {.mode = TXN_READ_WRITE};
    struct err err;

    (void)state;
    split_at("m");
    txn_free(before);
    opts.deadline_mono_ns = mono_now() + 2 * (int64_t)NS_PER_S;
    must(txn_begin(follower(), &opts, &after, &err), &err);
    assert_int_equal(write_rows(after, ROWS, ROWS, 'b'), ST_OK);
    must_commit(after);
    assert_int_equal(count_rows('b'), ROWS);
}

static void split_waits_for_many_locks(void **state)
{
    enum { LOCKS = 31000 };
    static char keys[LOCKS][KEY_BYTES];
    static struct mvcc_item items[LOCKS];
    struct txn_bulk how = {.order = TXN_ANY_ORDER, .value_bytes_left = SIZE_MAX};
    struct txn *t = begin_rw(follower());
    struct txn_patience patience = {0};
    struct arena mem;
    struct err err;

    (void)state;
    for (unsigned i = 0; i < LOCKS; i++)
        items[i].key = key_of(i, keys[i]);
    arena_init(&mem, 0);
    must(txn_get_all(t, items, LOCKS, TXN_LOCK_EXCLUSIVE, &how, &mem, &err), &err);
    patience.deadline_mono_ns = mono_now() + NS_PER_S;
    assert_int_equal(txn_split(follower(), bytes_str("k001"), true, &patience, &err), ST_RETRY);
    split_at("k3"); /* it carries few of them */
    must_commit(t);
    split_at("k001");
    arena_fini(&mem);
}

static void staged_writes_survive_a_leader_transfer(void **state)
{
    const struct members_wait how = {.deadline_mono_ns =
                                         mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S};
    struct txn *t = begin_staged();
    struct err err;

    (void)state;
    must(members_lead(leader_group(follower()->system), 0, &how, &err), &err);
    assert_int_equal(write_rows(t, ROWS, ROWS, 'a'), ST_OK);
    must_commit(t);
    assert_int_equal(count_rows('a'), 2 * ROWS);
}

struct lost_answer {
    struct txn_space *gateway;
    struct rpc *leader;
    int64_t calls_before;
};

static bool has_called_again(void *arg)
{
    const struct lost_answer *lost = arg;

    return metric_get(lost->gateway->m_remote) >= lost->calls_before + 2;
}

static void *restore_link(void *arg)
{
    struct lost_answer *lost = arg;

    world_wait(has_called_again, lost, "the request is repeated");
    rpc_set_fault(lost->leader, lost->gateway->o.node, &(struct rpc_fault){0});
    return NULL;
}

/* Begins a transaction whose first lock request is answered only when it is repeated. */
static struct txn *begin_with_lost_answer(struct txn_space *gateway, struct world_node *leader)
{
    struct txn *t = begin_rw(gateway);
    struct lost_answer lost = {gateway, leader->rpc, metric_get(gateway->m_remote)};
    pthread_t thread;

    rpc_set_fault(leader->rpc, gateway->o.node, &(struct rpc_fault){.drop = 1});
    pthread_create(&thread, NULL, restore_link, &lost);
    assert_reads(t, "first", TXN_LOCK_EXCLUSIVE, "-");
    pthread_join(thread, NULL);
    assert_true(abandoned_has(&t->part.left, leader->id));
    return t;
}

static bool is_leading(void *arg)
{
    return leader_term(arg) != 0;
}

static bool has_staged_writes(void *arg)
{
    return tablet_has_intents(group_tablet(leader_group(arg)));
}

static bool has_no_transactions(void *arg)
{
    struct leader_stats stats;

    leader_stats(arg, &stats);
    return stats.txns == 0;
}

/* Only background batches reach the new leader, so the session still knows the old one, which
 * cannot forward a release. Locks at a transaction's own gateway never expire. */
static void rollback_reaches_a_leader_that_only_batches_have_found(void **state)
{
    const struct members_wait how = {.deadline_mono_ns =
                                         mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S};
    size_t old = world_leader(&w);
    struct txn_space *gateway = follower();
    struct txn *t = begin_with_lost_answer(gateway, &w.node[old]);
    struct err err;

    (void)state;
    must(members_lead(leader_group(gateway->system), gateway->o.node, &how, &err), &err);
    world_wait(is_leading, gateway->system, "the gateway leads");
    world_stop(&w, old);
    assert_int_equal(write_rows(t, 0, ROWS / 2, 'a'), ST_OK);
    world_wait(has_staged_writes, gateway->system, "writes are staged");
    assert_int_equal(t->part.at, w.node[old].id);
    txn_free(t);
    world_wait(has_no_transactions, gateway->system, "the locks are released");
}

/* The statement that meets the lock fails, and the transaction goes on. */
static void staging_obeys_the_lock_timeout(void **state)
{
    struct txn *rival = begin_rw(follower()), *t = begin_rw(follower());
    struct err err;

    (void)state;
    must(txn_lock_key(rival, bytes_str("k00119"), TXN_LOCK_SHARED, &err), &err);
    txn_set_lock_timeout(t, 50 * (int64_t)NS_PER_MS);
    assert_int_equal(write_rows(t, 0, ROWS, 'a'), ST_REJECT);
    txn_free(rival);
    txn_set_lock_timeout(t, 0);
    assert_int_equal(write_rows(t, 0, ROWS, 'b'), ST_OK);
    must_commit(t);
    assert_int_equal(count_rows('b'), ROWS);
}

static void count_calls(void *arg, group_id tablet, unsigned n_calls)
{
    (void)tablet;
    (void)n_calls;
    ++*(unsigned *)arg;
}

static void bulk_read_takes_one_request_per_tablet(void **state)
{
    static char keys[ROWS][KEY_BYTES];
    static struct mvcc_item items[ROWS];
    struct txn_bulk how = {.order = TXN_ANY_ORDER, .value_bytes_left = SIZE_MAX};
    struct txn *t, *rival;
    unsigned n_requests = 0;
    struct arena mem;
    struct err err;

    (void)state;
    split_at("k00300");
    (void)put_surely(follower(), "k00400", "stored");
    t = begin_rw(follower());
    assert_int_equal(put_str(t, "k00001", "own"), ST_OK);
    for (unsigned i = 0; i < ROWS; i++)
        items[i].key = key_of(i, keys[i]);
    arena_init(&mem, 0);
    (void)txn_use_meter(t, (struct txn_meter){.note = count_calls, .arg = &n_requests});
    virtual_time_count_cpu(false); /* a leader answers only what it reads in one time slice */
    must(txn_get_all(t, items, ROWS, TXN_LOCK_EXCLUSIVE, &how, &mem, &err), &err);
    virtual_time_count_cpu(true);
    assert_in_range(n_requests, 2, 4); /* a parallel one that fails is repeated */
    for (unsigned i = 0; i < ROWS; i++)
        assert_int_equal(items[i].found, i == 1 || i == 400);
    assert_true(bytes_eq(items[1].value, bytes_str("own")));
    assert_true(bytes_eq(items[400].value, bytes_str("stored")));
    rival = begin_rw(follower()); /* An older one could wound `t` before its timeout. */
    txn_set_lock_timeout(rival, 50 * (int64_t)NS_PER_MS);
    assert_int_equal(txn_lock_key(rival, items[ROWS - 1].key, TXN_LOCK_SHARED, &err), ST_REJECT);
    arena_fini(&mem);
    txn_free(rival);
    txn_free(t);
}

/* Outcomes are forgotten as the log's time advances. */
static void outlast_outcomes(void)
{
    mono_sleep_until(mono_now() + OLD_S * (int64_t)NS_PER_S);
    (void)put_surely(follower(), "a", "now");
    (void)put_surely(follower(), "z", "now");
}

static void old_id_commits_unless_it_was_reported_aborted(void **state)
{
    enum { EARLY, LATE, SEVERAL_TABLETS, REPORTED, REPORTED_EARLY, N };
    struct txn_id ids[N];
    struct txn *t[N];
    struct err err;
    tstamp ts, reported;

    (void)state;
    split_at("k01500");
    for (unsigned i = 0; i < N; i++) {
        t[i] = begin_rw(follower());
        if (i == EARLY || i == REPORTED_EARLY)
            must(txn_name(t[i], &ids[i], &err), &err);
        if (i == REPORTED_EARLY)
            assert_int_equal(txn_outcome(follower(), ids[i], NULL, &ts, &err), ST_ABORT);
        assert_int_equal(write_rows(t[i], i * ROWS, ROWS, 'a'),
                         i == REPORTED_EARLY ? ST_ABORT : ST_OK);
        if (i != EARLY && i != REPORTED_EARLY)
            must(txn_name(t[i], &ids[i], &err), &err);
    }
    assert_int_equal(txn_outcome(follower(), ids[REPORTED], NULL, &ts, &err), ST_ABORT);
    outlast_outcomes();
    for (unsigned i = 0; i < REPORTED; i++) {
        must(commit(t[i], &ts, &err), &err);
        must(txn_outcome(follower(), ids[i], NULL, &reported, &err), &err);
        assert_int_equal(reported, ts);
    }
    assert_int_equal(commit(t[REPORTED], NULL, &err), ST_ABORT);
    assert_int_equal(commit(t[REPORTED_EARLY], NULL, &err), ST_ABORT);
    assert_int_equal(count_rows('a'), REPORTED * ROWS);
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, world_up, world_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(writes_are_staged_once_and_before_the_commit),
        WORLD_TEST(writes_that_the_commit_adds_are_staged_too),
        WORLD_TEST(rollback_drops_staged_writes),
        WORLD_TEST(last_write_of_a_key_wins),
        WORLD_TEST(savepoint_takes_staged_writes_back),
        WORLD_TEST(requested_split_evicts_staged_writes),
        WORLD_TEST(large_transactions_resume_when_the_split_is_done),
        WORLD_TEST(split_waits_for_many_locks),
        WORLD_TEST(staged_writes_survive_a_leader_transfer),
        WORLD_TEST(rollback_reaches_a_leader_that_only_batches_have_found),
        WORLD_TEST(staging_obeys_the_lock_timeout),
        WORLD_TEST(bulk_read_takes_one_request_per_tablet),
        WORLD_TEST(old_id_commits_unless_it_was_reported_aborted),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

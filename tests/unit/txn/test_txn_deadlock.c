/* T2: at the weak levels every wait-for cycle ends, and no other wait is aborted. */
#include "txn/admin/admin.h"
#include "txn/core/probe_marks.h"
#include "txn_fixture.h"

enum { RING = 12, BYSTANDERS = 6, PATIENCE_S = 20 };

/* A transaction that locks one more key, or commits, on a thread of its own. It then ends. */
struct waiter {
    struct txn *txn;
    char key; /* 0: it commits */
    pthread_t thread;
    enum status st;
    struct err err;
};

static void split(char at)
{
    struct err err;

    must(txn_split(world_space(&w, 0), bytes_of(&at, 1), false, NULL, &err), &err);
}

/* Each transaction is younger than those before it. */
static struct txn *begin_holding(size_t node, char key, enum txn_lock mode)
{
    struct txn *t = begin_read_committed(world_space(&w, node % WORLD_NODES));
    struct err err;

    txn_set_lock_timeout(t, PATIENCE_S * (int64_t)NS_PER_S);
    must(txn_lock_key(t, bytes_of(&key, 1), mode, &err), &err);
    return t;
}

static void *run_waiter(void *arg)
{
    struct waiter *x = arg;
    tstamp ts;

    x->st = x->key == 0 ? txn_commit_wait(x->txn, &ts, &x->err)
                        : txn_lock_key(x->txn, bytes_of(&x->key, 1), TXN_LOCK_EXCLUSIVE, &x->err);
    txn_free(x->txn);
    return NULL;
}

static void start(struct waiter *x, char key)
{
    x->key = key;
    assert_int_equal(pthread_create(&x->thread, NULL, run_waiter, x), 0);
}

/* Waits for all of them. No error but a deadlock is allowed. */
static size_t count_victims(struct waiter *all, size_t n)
{
    size_t n_victims = 0;

    for (size_t i = 0; i < n; i++)
        assert_int_equal(pthread_join(all[i].thread, NULL), 0);
    for (size_t i = 0; i < n; i++) {
        if (all[i].st != ST_OK)
            assert_string_equal(all[i].err.sqlstate, SQLSTATE_DEADLOCK_DETECTED);
        n_victims += all[i].st != ST_OK;
    }
    return n_victims;
}

static void long_cycle_has_one_victim(void **state)
{
    struct waiter ring[RING];

    (void)state;
    for (size_t i = 0; i < RING; i++)
        split((char)('a' + i));
    for (size_t i = 0; i < RING; i++)
        ring[i].txn = begin_holding(i, (char)('a' + i), TXN_LOCK_EXCLUSIVE);
    for (size_t i = 0; i < RING; i++)
        start(&ring[i], (char)('a' + (i + 1) % RING));
    assert_int_equal(count_victims(ring, RING), 1);
    assert_int_equal(ring[RING - 1].st, ST_ABORT);
}

/* The bystanders come before and after the member, so that no order of blockers favours it. */
static void cycle_is_found_among_idle_holders(void **state)
{
    struct txn *idle[2 * BYSTANDERS];
    struct waiter reader, writer;
    size_t n_victims;

    (void)state;
    split('m');
    for (size_t i = 0; i < 2 * BYSTANDERS; i++) {
        if (i == BYSTANDERS)
            reader.txn = begin_holding(1, 'a', TXN_LOCK_SHARED);
        idle[i] = begin_holding(i, 'a', TXN_LOCK_SHARED);
    }
    writer.txn = begin_holding(2, 'z', TXN_LOCK_EXCLUSIVE);
    start(&reader, 'z');
    start(&writer, 'a');
    n_victims = count_victims(&writer, 1);
    assert_int_equal(count_victims(&reader, 1), 0);
    assert_int_equal(n_victims, 1);
    for (size_t i = 0; i < 2 * BYSTANDERS; i++)
        txn_free(idle[i]);
}

/* Returns how a serializable holder's commit ends, after an older one has waited for its lock. */
static enum status commit_after_older_waited(int64_t wait_ms, enum status older_gets)
{
    struct txn *older = begin_holding(0, 'b', TXN_LOCK_EXCLUSIVE);
    struct txn *holder = begin_rw(world_space(&w, 1));
    struct err err;
    enum status st;
    tstamp ts;

    must(txn_lock_key(holder, bytes_str("a"), TXN_LOCK_EXCLUSIVE, &err), &err);
    assert_int_equal(put_str(holder, "a", "1"), ST_OK);
    txn_set_lock_timeout(older, wait_ms * NS_PER_MS);
    assert_int_equal(txn_lock_key(older, bytes_str("a"), TXN_LOCK_EXCLUSIVE, &err), older_gets);
    txn_free(older);
    st = txn_commit_wait(holder, &ts, &err);
    txn_free(holder);
    return st;
}

static void serializable_holder_has_a_second_to_finish(void **state)
{
    (void)state;
    assert_int_equal(commit_after_older_waited(700, ST_REJECT), ST_OK);
    assert_int_equal(commit_after_older_waited(PATIENCE_S * 1000, ST_OK), ST_ABORT);
}

static void cycle_through_the_youngest_commit_ends(void **state)
{
    struct waiter all[3];

    (void)state;
    split('m');
    all[0].txn = begin_holding(0, 'a', TXN_LOCK_EXCLUSIVE);
    all[1].txn = begin_holding(1, 'z', TXN_LOCK_EXCLUSIVE);
    all[2].txn = begin_holding(2, 'b', TXN_LOCK_EXCLUSIVE);
    assert_int_equal(put_str(all[2].txn, "a", "1"), ST_OK);
    start(&all[0], 'z');
    start(&all[1], 'b');
    start(&all[2], 0);
    assert_in_range(count_victims(all, 3), 1, 2); /* both others may find the cycle at once */
    assert_int_equal(all[2].st, ST_OK);
}

/* The commit holds no table lock, and recovery does not end it, as no participant is prepared. */
static void cycle_through_a_distributed_commit_ends(void **state)
{
    struct waiter all[2];
    struct err err;

    (void)state;
    split('m');
    split('x');
    must(txn_begin(world_space(&w, 0), &(struct txn_options){.mode = TXN_READ_WRITE}, &all[0].txn,
                   &err),
         &err);
    must(txn_lock_key(all[0].txn, bytes_str("z"), TXN_LOCK_SHARED, &err), &err);
    all[1].txn = begin_holding(1, 'a', TXN_LOCK_EXCLUSIVE);
    must(txn_lock_key(all[1].txn, bytes_str("n"), TXN_LOCK_EXCLUSIVE, &err), &err);
    assert_int_equal(put_str(all[0].txn, "a", "1"), ST_OK);
    assert_int_equal(put_str(all[0].txn, "n", "1"), ST_OK);
    start(&all[0], 0);
    start(&all[1], 'z');
    assert_int_equal(count_victims(all, 2), 1);
    assert_int_equal(all[0].st, ST_OK);
}

static void request(struct lock_table *t, struct lock_owner *o, const char *key,
                    enum lock_answer expected)
{
    struct lock_events ev;

    assert_int_equal(lock_acquire(t, o, bytes_str(key), bytes_of(NULL, 0), LOCK_EXCLUSIVE, &ev),
                     expected);
}

/* The queue waits at the end of a chain of three holders. */
static void long_queue_hides_no_blocker(void **state)
{
    enum { CHAIN = 3, OWNERS = 1100 };
    static const char *const keys[CHAIN] = {"a", "b", "c"};
    static struct lock_owner all[OWNERS];
    struct lock_table *t = lock_table_new(OWNERS, OWNERS);
    struct lock_events ev;
    struct lock_way way;

    (void)state;
    for (int i = 0; i < OWNERS; i++) {
        all[i] = (struct lock_owner){.age = i + 1, .id = {i + 1, 1, 1}};
        if (i < CHAIN)
            request(t, &all[i], keys[i], LOCK_GRANTED);
        if (i > 0)
            request(t, &all[i], keys[i < CHAIN ? i - 1 : CHAIN - 1], LOCK_WAITS);
    }
    assert_int_equal(lock_ways(t, &all[OWNERS - 1], all[OWNERS - 1].id, &way, 1), 1);
    assert_ptr_equal(way.to, &all[0]);
    for (int i = OWNERS - 1; i >= 0; i--)
        lock_release(t, &all[i], &ev);
    lock_table_free(t);
}

static bool count_waiter(void *n, const struct lock_view *v)
{
    *(int *)n += v->waits;
    return true;
}

static void request_that_will_not_wait_is_not_listed(void **state)
{
    struct lock_table *t = lock_table_new(10, 10);
    struct lock_owner all[3];
    struct lock_events ev;
    int n_waiters = 0;

    (void)state;
    for (int i = 0; i < 3; i++) {
        all[i] = (struct lock_owner){.age = i + 1, .id = {i + 1, 1, 1}, .brief = i == 2};
        request(t, &all[i], "a", i == 0 ? LOCK_GRANTED : LOCK_WAITS);
    }
    lock_each(t, count_waiter, &n_waiters);
    assert_int_equal(n_waiters, 1);
    for (int i = 2; i >= 0; i--)
        lock_release(t, &all[i], &ev);
    lock_table_free(t);
}

static void search_passes_each_waiter_once(void **state)
{
    const struct txn_id a = {1, 1, 1}, b = {2, 1, 2}, c = {3, 1, 3};
    const int64_t minute = 60 * (int64_t)NS_PER_S;
    struct probe_marks m = {0};

    (void)state;
    assert_true(probe_marks_add(&m, a, 2, b, minute));
    assert_true(probe_marks_add(&m, a, 2, c, minute));
    assert_true(probe_marks_add(&m, c, 1, b, minute));
    assert_false(probe_marks_add(&m, a, 2, b, minute));
    assert_false(probe_marks_add(&m, a, 1, b, minute));
    assert_true(probe_marks_add(&m, a, 3, b, 2 * minute));
    assert_false(probe_marks_add(&m, a, 3, b, 3 * minute));
    assert_int_equal(m.by_origin.n, 1);
    probe_marks_fini(&m);
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, calm_world_up, world_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(long_cycle_has_one_victim),
        WORLD_TEST(cycle_is_found_among_idle_holders),
        WORLD_TEST(serializable_holder_has_a_second_to_finish),
        WORLD_TEST(cycle_through_the_youngest_commit_ends),
        WORLD_TEST(cycle_through_a_distributed_commit_ends),
        cmocka_unit_test(long_queue_hides_no_blocker),
        cmocka_unit_test(request_that_will_not_wait_is_not_listed),
        cmocka_unit_test(search_passes_each_waiter_once),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Leaders that hand over while transactions are open (T21): what they hold goes along, and only then. */
#include "storage/group/members.h"
#include "txn_fixture.h"

static void let_lead(size_t i)
{
    const struct members_wait how = {.deadline_mono_ns =
                                         mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S};
    struct err err;

    must(members_lead(leader_group(world_space(&w, i)->system), (node_id)i + 1, &how, &err), &err);
    while (leader_term(world_space(&w, i)->system) == 0)
        mono_sleep_until(mono_now() + NS_PER_MS);
}

static enum status commits(struct txn *t)
{
    struct err err;
    enum status st = commit(t, NULL, &err);

    if (st != ST_OK && st != ST_ABORT)
        fail_msg("%s %s", status_name(st), err.msg);
    return st;
}

/* Somebody else, at any node, for 50 ms. */
static enum status try_lock(size_t i, const char *key)
{
    struct txn *t = begin_rw(world_space(&w, i));
    struct err err;
    enum status st;

    txn_set_lock_timeout(t, 50 * (int64_t)NS_PER_MS);
    st = txn_lock_key(t, bytes_str(key), TXN_LOCK_EXCLUSIVE, &err);
    txn_free(t);
    return st;
}

/* From every gateway, whoever leads: on its own node, on another one, and back again. */
static void open_transactions_keep_their_locks(void **state)
{
    static const char *const keys[WORLD_NODES] = {"a", "b", "c"};
    struct txn *t[WORLD_NODES];

    (void)state;
    let_lead(0);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        (void)put_surely(world_space(&w, i), keys[i], "0");
        t[i] = begin_rw(world_space(&w, i));
        assert_reads(t[i], keys[i], TXN_LOCK_EXCLUSIVE, "0");
    }
    for (size_t next = 1; next < 5; next++) {
        let_lead(next % WORLD_NODES);
        for (size_t i = 0; i < WORLD_NODES; i++)
            assert_int_equal(try_lock((i + next) % WORLD_NODES, keys[i]), ST_REJECT);
    }
    for (size_t i = 0; i < WORLD_NODES; i++) {
        assert_reads(t[i], keys[i], TXN_LOCK_SHARED, "0");
        assert_int_equal(put_str(t[i], keys[i], "1"), ST_OK);
        assert_int_equal(commits(t[i]), ST_OK);
        assert_int_equal(try_lock(i, keys[i]), ST_OK);
    }
}

/* Its gateway has asked nobody since, and does not know who leads. */
static void locks_of_an_ended_transaction_are_given_up(void **state)
{
    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        struct txn *t = begin_rw(world_space(&w, i));

        let_lead(0);
        (void)put_surely(world_space(&w, 0), "k", "0");
        assert_reads(t, "k", TXN_LOCK_EXCLUSIVE, "0");
        let_lead(1);
        txn_rollback(t);
        txn_free(t);
        while (try_lock(2, "k") !=
               ST_OK) /* well before the silence of a gateway is taken for its end */
            ;
    }
}

struct waiter {
    struct txn *t;
    enum status st;
    atomic_bool ended;
};

static void *wait_main(void *arg)
{
    struct waiter *x = arg;
    struct err err;

    x->st = txn_lock_key(x->t, bytes_str("k"), TXN_LOCK_EXCLUSIVE, &err);
    atomic_store(&x->ended, true);
    return NULL;
}

static void who_waits_goes_on_to_wait(void **state)
{
    struct txn *t;
    struct waiter x = {.t = begin_rw(world_space(&w, 2))};
    pthread_t thread;

    (void)state;
    let_lead(0);
    t = begin_rw(world_space(&w, 1));
    assert_reads(t, "k", TXN_LOCK_EXCLUSIVE, "-");
    pthread_create(&thread, NULL, wait_main, &x);
    for (size_t next = 1; next < 5; next++) {
        let_lead(next % WORLD_NODES);
        mono_sleep_until(mono_now() + 10 * (int64_t)NS_PER_MS);
        assert_false(atomic_load(&x.ended));
    }
    assert_int_equal(put_str(t, "k", "1"), ST_OK);
    assert_int_equal(commits(t), ST_OK);
    pthread_join(thread, NULL);
    assert_int_equal(x.st, ST_OK);
    assert_reads(x.t, "k", TXN_LOCK_SHARED, "1");
    txn_free(x.t);
}

static struct txn *begin_with_many_locks(size_t gateway)
{
    struct txn *large = begin_rw(world_space(&w, gateway));
    char key[1000];
    struct err err;

    memset(key, 'k', sizeof key);
    key[sizeof key - 1] = '\0';
    for (int i = 0; i < 1200; i++) { /* more than a MiB */
        (void)snprintf(key, 5, "%04d", i);
        key[4] = 'k';
        must(txn_lock_key(large, bytes_str(key), TXN_LOCK_SHARED, &err), &err);
    }
    return large;
}

static void transfer_waits_for_a_large_transaction(void **state)
{
    struct members_wait how = {0};
    struct txn *large;
    struct err err;

    (void)state;
    let_lead(0);
    large = begin_with_many_locks(1);
    how.deadline_mono_ns = mono_now() + NS_PER_S;
    assert_int_not_equal(members_lead(leader_group(world_space(&w, 1)->system), 2, &how, &err),
                         ST_OK);
    how.deadline_mono_ns = mono_now() + NS_PER_S;
    assert_int_not_equal(members_remove(leader_group(world_space(&w, 1)->system), 1, &how, &err),
                         ST_OK);
    assert_true(group_is_member(leader_group(world_space(&w, 0)->system)));
    assert_int_equal(put_str(large, "large", "1"), ST_OK);
    assert_int_equal(commits(large), ST_OK);
    let_lead(1);
}

/* A node that stops cannot wait. */
static void what_is_too_large_is_lost_alone(void **state)
{
    struct txn *small = begin_rw(world_space(&w, 1)), *large;

    (void)state;
    let_lead(0);
    large = begin_with_many_locks(1);
    assert_reads(small, "small", TXN_LOCK_EXCLUSIVE, "-");
    world_stop(&w, 0);
    assert_int_equal(put_str(small, "small", "1"), ST_OK);
    assert_int_equal(commits(small), ST_OK);
    assert_int_equal(commits(large), ST_ABORT);
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, calm_world_up, world_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(open_transactions_keep_their_locks),
        WORLD_TEST(locks_of_an_ended_transaction_are_given_up),
        WORLD_TEST(who_waits_goes_on_to_wait),
        WORLD_TEST(transfer_waits_for_a_large_transaction),
        WORLD_TEST(what_is_too_large_is_lost_alone),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

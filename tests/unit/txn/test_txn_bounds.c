/* Commits and schema changes on a healthy cluster do not fail because a bound has passed. */
#include "txn/admin/admin.h"
#include "txn/space_int.h"
#include "txn_fixture.h"

/* Keys below "p" stay in the catalog's tablet; "row" and "zone" get a tablet each. */
static int open_split_world(void **state)
{
    struct err err;

    (void)calm_world_up(state);
    must(txn_split(world_space(&w, world_leader(&w)), bytes_str("p"), false, NULL, &err), &err);
    must(txn_split(world_space(&w, world_leader(&w)), bytes_str("x"), false, NULL, &err), &err);
    for (size_t i = 0; i < WORLD_NODES; i++) {
        (void)put_surely(world_space(&w, i), "row", "0");
        (void)put_surely(world_space(&w, i), "zone", "0");
    }
    return 0;
}

static enum status take_lease(void *arg, struct err *err)
{
    struct txn *t = arg;
    struct txn_schema_lease lease;
    enum status st = txn_schema_lease(t->s, NULL, NULL, &lease, err);

    if (st == ST_OK)
        (void)txn_set_schema(t, &lease);
    return st;
}

static struct txn *begin_leased(struct txn_space *s, enum txn_isolation isolation)
{
    struct txn_options opts = {.mode = TXN_READ_WRITE, .isolation = isolation};
    struct txn *t;
    struct err err;

    must(txn_begin(s, &opts, &t, &err), &err);
    must(take_lease(t, &err), &err);
    txn_on_schema(t, take_lease, t);
    return t;
}

static void ignore_end(void *arg, bool committed)
{
    (void)arg;
    (void)committed;
}

static bool has_no_pass(void *arg)
{
    struct txn_space *s = arg;

    return (uint32_t)atomic_load(&s->gate.commits) == 0;
}

static void commit_of_an_idle_session_holds_no_schema_change(void **state)
{
    size_t n_left = 0;

    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        struct txn_space *s = world_space(&w, i);
        struct txn *t = begin_leased(s, TXN_SERIALIZABLE);
        struct err err;

        assert_int_equal(put_str(t, "row", "1"), ST_OK);
        if (txn_commit_leave(t, (struct txn_told){ignore_end, NULL})) {
            n_left++;
            world_wait(has_no_pass, s, "the commit's pass has ended");
        }
        must(txn_commit_wait(t, NULL, &err), &err);
        assert_true(has_no_pass(s));
        txn_free(t);
    }
    assert_true(n_left > 0);
}

static void pause_ms(struct txn_space *s, int64_t ms)
{
    int64_t until = mono_now() + ms * NS_PER_MS;
    struct waker never = {0};

    for (int64_t left; (left = until - mono_now()) > 0;)
        space_sleep(s, &never, left);
}

static void *roll_back_after_the_bound(void *arg)
{
    struct txn *t = arg;

    pause_ms(t->s, GATE_COMMIT_MS * 3 / 2);
    txn_rollback(t);
    return NULL;
}

static void commit_that_waits_for_a_lock_gets_a_new_bound(void **state)
{
    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        struct txn *reader = begin_rw(world_space(&w, i));
        struct txn *writer = begin_leased(world_space(&w, i), TXN_READ_COMMITTED);
        pthread_t thread;
        struct err err;

        assert_reads(reader, "row", TXN_LOCK_SHARED, "0");
        assert_int_equal(put_str(writer, "row", "0"), ST_OK);
        pthread_create(&thread, NULL, roll_back_after_the_bound, reader);
        must(commit(writer, NULL, &err), &err);
        pthread_join(thread, NULL);
        txn_free(reader);
    }
}

/* It reads one tablet, and writes the catalog and perhaps a third tablet. */
static void change_schema_at_first_attempt(struct txn_space *s, bool writes_third)
{
    struct txn *t = begin_leased(s, TXN_SERIALIZABLE);
    struct err err;

    assert_reads(t, "row", TXN_LOCK_SHARED, "0");
    must(txn_schema_change(t, NULL, &err), &err);
    assert_int_equal(put_str(t, "catalog", "new"), ST_OK);
    if (writes_third)
        assert_int_equal(put_str(t, "zone", "1"), ST_OK);
    must(commit(t, NULL, &err), &err);
}

/* As a commit that waits for a lock does, it keeps the change waiting for longer than a vote. */
static void schema_change_outwaits_a_slow_commit(void **state)
{
    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++) {
        struct txn_space *s = world_space(&w, i);
        struct txn_schema_lease lease;
        struct gate_pass pass;
        struct err err;

        must(txn_schema_lease(s, NULL, NULL, &lease, &err), &err);
        assert_true(gate_commit(&s->gate, &lease, tt_now(w.tt).latest, &pass));
        change_schema_at_first_attempt(s, i % 2 == 1);
        space_commit_ended(s, &pass, 0);
    }
}

/* Another change commits before the transaction can use its new lease. */
static enum status take_outdated_lease(void *arg, struct err *err)
{
    struct txn *t = arg;
    enum status st = take_lease(t, err);

    change_schema_at_first_attempt(t->s, false);
    return st;
}

static void lock_is_granted_while_the_schema_keeps_changing(void **state)
{
    struct txn_space *s = world_space(&w, 0);
    struct txn *t;

    (void)state;
    (void)put_surely(s, "near", "0");
    t = begin_leased(s, TXN_SERIALIZABLE);
    txn_on_schema(t, take_outdated_lease, t);
    change_schema_at_first_attempt(s, false);
    assert_reads(t, "near", TXN_LOCK_EXCLUSIVE, "0");
    txn_free(t);
}

static void look_follows_a_schema_change(void **state)
{
    struct txn_space *s = world_space(&w, 0);
    struct txn *t = begin_leased(s, TXN_SERIALIZABLE);
    struct err err;

    (void)state;
    change_schema_at_first_attempt(s, false);
    must(txn_look(t, &err), &err);
    assert_reads(t, "row", TXN_LOCK_LOOSE, "0");
    txn_free(t);
}

static bool knows_the_distance(void *arg)
{
    (void)arg;
    for (size_t i = 0; i < WORLD_NODES; i++)
        if (atomic_load(&world_space(&w, i)->farthest_rtt_ns) < 280 * (int64_t)NS_PER_MS)
            return false;
    return true;
}

static void schema_change_commits_between_continents(void **state)
{
    const struct rpc_fault far = {.delay_ns = 150 * (int64_t)NS_PER_MS};

    (void)state;
    for (size_t i = 0; i < WORLD_NODES; i++)
        rpc_set_fault(w.node[i].rpc, 0, &far);
    world_wait(knows_the_distance, NULL, "the round trips are measured");
    for (size_t i = 0; i < WORLD_NODES; i++) {
        change_schema_at_first_attempt(world_space(&w, i), false);
        change_schema_at_first_attempt(world_space(&w, i), true);
    }
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, open_split_world, world_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(commit_of_an_idle_session_holds_no_schema_change),
        WORLD_TEST(commit_that_waits_for_a_lock_gets_a_new_bound),
        WORLD_TEST(schema_change_outwaits_a_slow_commit),
        WORLD_TEST(lock_is_granted_while_the_schema_keeps_changing),
        WORLD_TEST(look_follows_a_schema_change),
        WORLD_TEST(schema_change_commits_between_continents),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* How a commit ends when its leader, its messages or its caller are lost. */
#include "txn_committing.h"
#include "txn_fixture.h"

static int open_world(void **state)
{
    (void)state;
    world_open(&w, 200 * (int64_t)NS_PER_US);
    return 0;
}

/* Commits on their way when the leader goes: each says how it ended, and that is so. */
enum { IN_DOUBT = 12 };

static void leader_lost_commits_tell_their_end(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct committing c[IN_DOUBT];
    struct txn *t;
    tstamp asked;
    struct err err;

    (void)state;
    for (int i = 0; i < IN_DOUBT; i++) {
        char key[16];

        (void)snprintf(key, sizeof key, "doubt%d", i);
        t = begin_rw(world_space(&w, other));
        assert_int_equal(put_str(t, key, "x"), ST_OK);
        start_commit(&c[i], t);
        if (i == IN_DOUBT / 2)
            world_crash(&w, leader);
    }
    for (int i = 0; i < IN_DOUBT; i++) {
        char key[16];
        enum status st;

        (void)snprintf(key, sizeof key, "doubt%d", i);
        pthread_join(c[i].thread, NULL);
        if (c[i].st != ST_OK && c[i].st != ST_ABORT)
            fail_msg("commit %d: %s %s", i, status_name(c[i].st), c[i].err.msg);
        t = begin_ro(world_space(&w, other), 0);
        assert_reads(t, key, TXN_LOCK_NONE, c[i].st == ST_OK ? "x" : "-");
        txn_free(t);
        st = txn_outcome(world_space(&w, other), txn_id_of(c[i].t), NULL, &asked, &err);
        assert_int_equal(st, c[i].st);
        if (st == ST_OK)
            assert_true(asked == c[i].ts);
        txn_free(c[i].t);
    }
}

/* A commit whose caller does not wait for it. */
struct told {
    _Atomic int committed, lost;
};

static void on_told(void *arg, bool committed)
{
    struct told *told = arg;

    atomic_fetch_add(committed ? &told->committed : &told->lost, 1);
}

static bool is_told(void *arg)
{
    struct told *told = arg;

    return told->committed + told->lost > 0;
}

static void commit_left_to_itself_tells_its_end(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct rpc_fault cut = {.cut = true}, none = {0};
    struct told told = {0};
    struct txn *t;
    tstamp ts, asked;
    enum status st;
    struct err err;

    (void)state;
    t = begin_rw(world_space(&w, leader));
    assert_int_equal(put_str(t, "left", "1"), ST_OK);
    assert_true(txn_commit_leave(t, (struct txn_told){on_told, &told}));
    world_wait(is_told, &told, "its caller is told");
    assert_int_equal(told.committed, 1);
    must(txn_commit_wait(t, &ts, &err), &err);
    assert_true(tt_after(w.tt, ts));
    txn_free(t);
    /* Another node leads: there it is answered as ever. */
    t = begin_rw(world_space(&w, other));
    assert_int_equal(put_str(t, "left", "2"), ST_OK);
    assert_false(txn_commit_leave(t, (struct txn_told){on_told, &told}));
    must(txn_commit_wait(t, &ts, &err), &err);
    txn_free(t);
    assert_int_equal(told.committed + told.lost, 1);
    /* Losing the leader is told too, and whoever waits then asks for the outcome. */
    told = (struct told){0};
    t = begin_rw(world_space(&w, leader));
    assert_int_equal(put_str(t, "left", "3"), ST_OK);
    rpc_set_fault(w.node[leader].rpc, 0, &cut);
    assert_true(txn_commit_leave(t, (struct txn_told){on_told, &told}));
    world_wait(is_told, &told, "its caller is told");
    assert_int_equal(told.lost, 1);
    rpc_set_fault(w.node[leader].rpc, 0, &none);
    st = txn_commit_wait(t, &ts, &err);
    if (st != ST_OK && st != ST_ABORT)
        fail_msg("%s %s", status_name(st), err.msg);
    assert_int_equal(told.committed, 0);
    assert_int_equal(txn_outcome(world_space(&w, other), txn_id_of(t), NULL, &asked, &err), st);
    assert_true(st != ST_OK || asked == ts);
    txn_free(t);
}

/* Its caller gives up before there is word: none comes afterwards. */
static void commit_left_and_given_up_tells_nobody(void **state)
{
    size_t leader = world_leader(&w);
    struct rpc_fault cut = {.cut = true}, none = {0};
    struct told told = {0};
    struct txn *t;
    struct err err;

    (void)state;
    put_surely(world_space(&w, leader), "given", "1");
    world_space(&w, leader)->o.op_timeout_ns = 1;
    t = begin_rw(world_space(&w, leader));
    assert_int_equal(put_str(t, "given", "2"), ST_OK);
    rpc_set_fault(w.node[leader].rpc, 0, &cut);
    assert_true(txn_commit_leave(t, (struct txn_told){on_told, &told}));
    assert_int_equal(txn_commit_wait(t, NULL, &err), ST_UNKNOWN);
    assert_int_equal(told.committed + told.lost, 0);
    txn_free(t);
    rpc_set_fault(w.node[leader].rpc, 0, &none);
    world_wait(nothing_in_flight, world_space(&w, leader)->system, "the commit has ended");
    assert_int_equal(told.committed + told.lost, 0);
}

/* Its caller gives up while somebody is being told: then it has ended. */
struct slowly_told {
    atomic_bool begun, may_end;
};

static void tell_slowly(void *arg, bool committed)
{
    struct slowly_told *told = arg;

    ASSERT(committed);
    atomic_store(&told->begun, true);
    while (!atomic_load(&told->may_end))
        mono_sleep_until(mono_now() + NS_PER_MS);
}

static bool is_begun(void *arg)
{
    return atomic_load(&((struct slowly_told *)arg)->begun);
}

static void *let_end(void *arg)
{
    mono_sleep_until(mono_now() + 20 * (int64_t)NS_PER_MS); /* time to give up */
    atomic_store(&((struct slowly_told *)arg)->may_end, true);
    return NULL;
}

static void commit_that_was_told_is_not_in_doubt(void **state)
{
    struct txn_space *s = world_space(&w, world_leader(&w));
    struct slowly_told told = {0};
    pthread_t thread;
    struct txn *t;
    struct err err;

    (void)state;
    put_surely(s, "told", "1");
    t = begin_rw(s);
    assert_int_equal(put_str(t, "told", "2"), ST_OK);
    assert_true(txn_commit_leave(t, (struct txn_told){tell_slowly, &told}));
    world_wait(is_begun, &told, "somebody is told");
    s->o.op_timeout_ns = 1;
    pthread_create(&thread, NULL, let_end, &told);
    must(txn_commit_wait(t, NULL, &err), &err);
    pthread_join(thread, NULL);
    txn_free(t);
}

static bool knows_a_leader(void *arg)
{
    struct txn_space *s = arg;

    return group_leader(leader_group(s->system)) != 0;
}

/* A message that is lost on its way back, not a node: the answer is found by asking. */
static void answer_lost_commit_is_asked_for(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct rpc_fault cut = {.cut = true}, none = {0};
    struct committing c;
    struct txn *t = begin_rw(world_space(&w, other));
    tstamp asked;
    struct err err;

    (void)state;
    assert_int_equal(put_str(t, "lost", "x"), ST_OK);
    world_wait(knows_a_leader, world_space(&w, other), "the gateway has heard who leads");
    rpc_set_fault(w.node[leader].rpc, w.node[other].id, &cut); /* the other two nodes go on */
    txn_set_deadline(t, mono_now() + NS_PER_S); /* until then it only sends the commit again */
    start_commit(&c, t);
    while (metric_get(world_space(&w, other)->m_unknown) == 0 && !atomic_load(&c.ended))
        mono_sleep_until(mono_now() + NS_PER_MS);
    rpc_set_fault(w.node[leader].rpc, w.node[other].id, &none);
    pthread_join(c.thread, NULL);
    must(c.st, &c.err);
    assert_int_equal(metric_get(world_space(&w, other)->m_unknown), 1);
    assert_int_equal(txn_outcome(world_space(&w, other), txn_id_of(t), NULL, &asked, &err), c.st);
    txn_free(t);
}

static int64_t calls_of(size_t node)
{
    return metric_get(
        metrics_counter(w.node[node].metrics, "meridian_txn_remote_requests_total", ""));
}

static bool knows_the_route(void *arg)
{
    struct txn_space *s = arg;

    return routes_find(&s->routes, bytes_of("late", 4), false, NULL).group != 0;
}

/* An earlier copy may still be on its way, so the abort counts only once the tablet has it. */
static void refusal_of_a_repeated_commit_is_made_final(void **state)
{
    size_t leader = world_leader(&w), other = (leader + 1) % WORLD_NODES;
    struct leader *l = world_space(&w, leader)->system;
    struct txn *t = begin_rw(world_space(&w, other));
    struct committing c;
    struct txn_id id;
    int64_t before;
    tstamp ts;

    (void)state;
    assert_reads(t, "late", TXN_LOCK_EXCLUSIVE, "-");
    assert_int_equal(put_str(t, "late", "x"), ST_OK);
    id = t->id;
    leader_rollback(l, id);
    world_wait(knows_the_route, world_space(&w, other), "the commit is the gateway's only call");
    before = calls_of(other);
    rpc_set_fault(w.node[other].rpc, w.node[leader].id, &(struct rpc_fault){.drop = 1});
    start_commit(&c, t);
    while (calls_of(other) < before + 2 && !atomic_load(&c.ended))
        mono_sleep_until(mono_now() + NS_PER_MS);
    rpc_set_fault(w.node[other].rpc, w.node[leader].id, &(struct rpc_fault){0});
    pthread_join(c.thread, NULL);
    assert_int_equal(c.st, ST_ABORT);
    world_wait(nothing_in_flight, l, "the abort is applied");
    assert_int_equal(tablet_outcome(group_tablet(leader_group(l)), id, &ts), ST_OK);
    assert_int_equal(ts, 0);
    txn_free(t);
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, open_world, world_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(leader_lost_commits_tell_their_end),
        WORLD_TEST(commit_left_to_itself_tells_its_end),
        WORLD_TEST(commit_left_and_given_up_tells_nobody),
        WORLD_TEST(commit_that_was_told_is_not_in_doubt),
        WORLD_TEST(answer_lost_commit_is_asked_for),
        WORLD_TEST(refusal_of_a_repeated_commit_is_made_final),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

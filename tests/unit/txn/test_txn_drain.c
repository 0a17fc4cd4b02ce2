/* What a gateway delivers before it stops. */
#include "txn/admin/drain.h"
#include "txn/range/leader_int.h"

#include "txn_fixture.h"

#include "storage/group/group.h"
#include "txn/admin/admin.h"

static void split_at(struct txn_space *s, const char *key)
{
    struct txn_patience how = {.deadline_mono_ns = mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S};
    struct err err;

    must(txn_split(s, bytes_str(key), true, &how, &err), &err);
}

static size_t count_prepared(struct txn_space *s)
{
    size_t n = 0;

    for (struct group *g = NULL; (g = store_next_group(s->o.store, g)) != NULL;) {
        struct leader *l = space_leader(g);

        leader_lock_mu(l);
        for (const struct lcommit *c = l->commits; c != NULL; c = c->next)
            n += c->kind == RECORD_PREPARE && !c->ended;
        leader_unlock_mu(l);
    }
    return n;
}

static enum status write_both(struct txn_space *s, struct err *err)
{
    struct txn *t = begin_rw(s);

    assert_int_equal(put_str(t, "a", "left"), ST_OK);
    assert_int_equal(put_str(t, "z", "right"), ST_OK);
    return commit(t, NULL, err);
}

static void drain_waits_for_the_decision_until_its_deadline(void **state)
{
    size_t leader = world_leader(&w), gateway = (leader + 1) % WORLD_NODES;
    struct txn_space *s = world_space(&w, gateway);
    struct rpc_fault slow = {.delay_ns = 100 * (int64_t)NS_PER_MS};
    struct err err;

    (void)state;
    split_at(world_space(&w, leader), "m");
    (void)write_both(s, &err); /* it may be aborted; the gateway learns of the split */
    assert_true(txn_space_drain(s, mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S));
    rpc_set_fault(w.node[gateway].rpc, w.node[leader].id, &slow);
    must(write_both(s, &err), &err);

    assert_false(txn_space_drain(s, mono_now() + 10 * (int64_t)NS_PER_MS));
    assert_int_equal(count_prepared(world_space(&w, leader)), 2);
    assert_true(txn_space_drain(s, mono_now() + WORLD_WAIT_S * (int64_t)NS_PER_S));
    assert_int_equal(count_prepared(world_space(&w, leader)), 0);
}

static tstamp change_schema(struct txn_space *s)
{
    struct txn *t = begin_rw(s);
    struct err err;
    tstamp ts;

    must(txn_schema_change(t, NULL, &err), &err);
    assert_int_equal(put_str(t, "catalog", "changed"), ST_OK);
    must(commit(t, &ts, &err), &err);
    return ts;
}

static struct lgrant grant_of(struct leader *l, node_id gateway)
{
    struct lgrant grant = {0};

    leader_lock_mu(l);
    for (size_t i = 0; i < l->schema.n_grants; i++)
        if (l->schema.grants[i].gateway == gateway)
            grant = l->schema.grants[i];
    leader_unlock_mu(l);
    return grant;
}

static void change_does_not_wait_for_a_released_lease(void **state)
{
    size_t leader = world_leader(&w), gateway = (leader + 1) % WORLD_NODES;
    struct txn_space *s = world_space(&w, gateway);
    struct txn_schema_lease lease;
    struct txn *late;
    struct err err;
    char got[300];

    (void)state;
    must(txn_schema_lease(s, NULL, NULL, &lease, &err), &err);
    assert_true(txn_release_schema_lease(s));
    mono_sleep_until(mono_now() + 10 * (int64_t)NS_PER_MS); /* virtual time */
    late = begin_ro(s, 0);
    txn_set_schema(late, &lease);
    assert_int_equal(get_str(late, "row", TXN_LOCK_NONE, got, sizeof got), ST_ABORT);
    txn_free(late);

    world_crash(&w, gateway);
    assert_true(change_schema(world_space(&w, leader)) < lease.until);
}

/* A statement may be cancelled while its grant is on the way, so the gateway never sees it. */
static void lease_that_the_gateway_has_missed_is_released(void **state)
{
    size_t leader = world_leader(&w), gateway = (leader + 1) % WORLD_NODES;
    struct txn_space *s = world_space(&w, gateway);
    struct err err;
    struct op op;
    tstamp until;

    (void)state;
    op_init(&op, s, REQUEST_LEASE, NULL);
    must(op_run(&op, &err), &err);
    until = op.a.lease.until;
    op_fini(&op);
    assert_true(txn_release_schema_lease(s));
    mono_sleep_until(mono_now() + 10 * (int64_t)NS_PER_MS); /* virtual time */

    world_crash(&w, gateway);
    assert_true(change_schema(world_space(&w, leader)) < until);
}

/* T9: the answer to a release says nothing about a lease that was granted after it was sent. */
static void late_answer_does_not_end_a_later_lease(void **state)
{
    size_t leader = world_leader(&w), gateway = (leader + 1) % WORLD_NODES;
    struct txn_space *s = world_space(&w, gateway);
    struct leader *l = world_space(&w, leader)->system;
    node_id id = w.node[gateway].id;
    struct txn_schema_lease lease;
    uint64_t fence;
    struct err err;

    (void)state;
    must(txn_schema_lease(s, NULL, NULL, &lease, &err), &err);
    assert_true(txn_release_schema_lease(s));
    fence = grant_of(l, id).release_fence;
    assert_int_not_equal(fence, 0);
    must(txn_schema_lease(s, NULL, NULL, &lease, &err), &err);
    leader_returned(l, id, atomic_load(&l->term), fence, tt_now(w.tt).latest);
    assert_true(grant_of(l, id).until >= lease.until);
}

static void release_gives_up_on_a_silent_leader(void **state)
{
    size_t gateway = (world_leader(&w) + 1) % WORLD_NODES;
    struct txn_schema_lease lease;
    struct err err;

    (void)state;
    must(txn_schema_lease(world_space(&w, gateway), NULL, NULL, &lease, &err), &err);
    rpc_set_fault(w.node[gateway].rpc, 0, &(struct rpc_fault){.cut = true});
    assert_false(txn_release_schema_lease(world_space(&w, gateway)));
    assert_true(tt_now(w.tt).latest < lease.until);
}

int main(void)
{
#define WORLD_TEST(name) cmocka_unit_test_setup_teardown(name, calm_world_up, world_down)
    const struct CMUnitTest tests[] = {
        WORLD_TEST(drain_waits_for_the_decision_until_its_deadline),
        WORLD_TEST(change_does_not_wait_for_a_released_lease),
        WORLD_TEST(lease_that_the_gateway_has_missed_is_released),
        WORLD_TEST(late_answer_does_not_end_a_later_lease),
        WORLD_TEST(release_gives_up_on_a_silent_leader),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

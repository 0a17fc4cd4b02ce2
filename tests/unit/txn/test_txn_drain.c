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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(drain_waits_for_the_decision_until_its_deadline),
    };

    return cmocka_run_group_tests(tests, calm_world_up, world_down);
}

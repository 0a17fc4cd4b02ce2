/* When followers learn that a slot is chosen without waiting for a heartbeat. */
#include "tests/unit/storage/calm.h"

/* Far less than a heartbeat, and more than an election takes. */
#define SOON (40 * MS)

static void new_leader_tells_followers_what_it_inherited(void **state)
{
    struct cluster *c = calm_new();
    node_id old = calm_wait_leader(c, 400 * MS), next = old % N + 1, third = next % N + 1;
    slot_no slot;

    (void)state;
    calm_run(c, LEASE);
    slot = calm_propose(c, old, "a split");
    calm_step(
        c, &c->node[old],
        (struct paxos_in){.kind = PAXOS_IN_TRANSFER, .transfer = {.to = next, .used = c->now}});
    assert_int_equal(c->node[old].out.verdict, PAXOS_TAKEN);
    calm_run(c, SOON);
    assert_int_equal(calm_leader(c), next);
    assert_in_range(c->node[third].out.chosen, slot, c->node[next].last);
    calm_free(c);
}

static void urgent_slot_reaches_a_follower_that_syncs_slowly(void **state)
{
    struct cluster *c = calm_new();
    node_id leader = calm_wait_leader(c, 400 * MS), slow = leader % N + 1;
    slot_no slot;

    (void)state;
    calm_run(c, LEASE);
    slot = calm_propose(c, leader, "a split");
    calm_run(c, 2 * (int64_t)DELAY_NS);
    assert_true(c->node[slow].sync_at != 0);
    c->node[slow].sync_at += SOON;
    calm_run(c, 5 * MS);
    assert_int_equal(c->node[leader].out.chosen, slot);
    calm_step(c, &c->node[leader], (struct paxos_in){.kind = PAXOS_IN_URGE});
    calm_run(c, SOON);
    assert_int_equal(c->node[slow].out.chosen, slot);
    calm_free(c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(new_leader_tells_followers_what_it_inherited),
        cmocka_unit_test(urgent_slot_reaches_a_follower_that_syncs_slowly),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* Beside a witness: who lacks what its leader's log no longer holds gets it from another log, and keeps its data (P20). */
#include "tests/unit/storage/calm.h"

#include "base/check.h"

/* What a test begins with: a leader, a voter with data that is away, a witness, and perhaps a third voter with data. */
struct group {
    struct cluster *c;
    node_id leader, away, third, witness;
};

static struct group begin(bool third_votes)
{
    struct group g = {.c = calm_new_of(4), .witness = 4};
    struct paxos_config want = calm_voters(3, (node_id[]){1, 2, 3});

    g.leader = calm_wait_leader(g.c, 400 * MS);
    g.away = g.leader % N + 1;
    g.third = g.away % N + 1;
    g.c->evicts = true; /* the witness reads what it lends from its disk */
    calm_start(g.c, g.witness);
    want = calm_with(want, g.witness, PAXOS_PART_LEARNER);
    want.members[3].witness = true;
    calm_change_now(g.c, g.leader, want);
    calm_run(g.c, NS_PER_S);
    want.members[3].part = PAXOS_PART_VOTER;
    if (!third_votes)
        want = calm_with(want, g.third, PAXOS_PART_LEARNER);
    calm_change_now(g.c, g.leader, want);
    calm_run(g.c, NS_PER_S);
    if (!third_votes)
        calm_kill(g.c, g.third);
    return g;
}

/* It is away while the others go on, and the leader's log begins behind the end of its own. */
static void leave_behind(const struct group *g)
{
    calm_isolate(g->c, g->away, true);
    calm_propose_many(g->c, g->leader, 60);
    calm_truncate(g->c, g->leader, 50);
    assert_int_equal(g->c->node[g->leader].out.first, 51);
    assert_true(g->c->node[g->away].last < 20);
}

static void assert_has_all(const struct group *g, size_t n_installed)
{
    const struct node *n = &g->c->node[g->away], *leader = &g->c->node[calm_leader(g->c)];

    assert_int_equal(n->n_installed, n_installed);
    assert_int_equal(n->out.apply, leader->out.chosen);
    assert_int_equal(n->last, leader->last);
}

static void laggard_borrows_from_the_witness_and_keeps_its_data(void **state)
{
    struct group g = begin(false);

    (void)state;
    leave_behind(&g);
    calm_forget_trace(g.c);
    calm_isolate(g.c, g.away, false);
    calm_run(g.c, 500 * MS);
    assert_non_null(strstr(g.c->trace, "n4 lends"));
    assert_has_all(&g, 0);
    for (slot_no s = 1; s <= g.c->node[g.away].last; s++) {
        const struct paxos_entry *a = &g.c->node[g.away].log[s], *b = &g.c->node[4].log[s];

        assert_true(ballot_cmp(a->ballot, b->ballot) == 0 && bytes_eq(a->payload, b->payload));
    }
    /* With the leader's disk lost nothing is missing. */
    calm_kill(g.c, g.leader);
    assert_int_equal(calm_wait_leader(g.c, 3 * LEASE), g.away);
    calm_propose_many(g.c, g.away, 3);
    calm_free(g.c);
}

/* Its log ends with what it proposed when nobody heard it. */
static void unchosen_end_of_the_laggards_log_is_cut(void **state)
{
    struct group g = begin(true);
    node_id old = g.leader;

    (void)state;
    calm_propose_many(g.c, old, 5);
    calm_isolate(g.c, old, true);
    (void)calm_propose(g.c, old, "never chosen");
    (void)calm_propose(g.c, old, "nor this");
    calm_run(g.c, 2 * LEASE);
    g.away = old;
    g.leader = calm_wait_leader(g.c, 2 * LEASE);
    leave_behind(&g);
    calm_truncate(g.c, 6 - g.away - g.leader, 50); /* the witness alone has all */
    calm_isolate(g.c, g.away, false);
    calm_run(g.c, NS_PER_S);
    assert_has_all(&g, 0);
    calm_free(g.c);
}

static void lender_that_is_not_heard_is_replaced(void **state)
{
    struct group g = begin(true);
    struct cluster *c = g.c;
    bool by_third;

    (void)state;
    leave_behind(&g);
    calm_forget_trace(c);
    calm_isolate(c, g.away, false);
    /* One of the two cannot reach it: whichever is named first. */
    while (strstr(c->trace, " lends ") == NULL)
        calm_run(c, MS / 10);
    by_third = strstr(c->trace, "n4 lends") == NULL;
    c->cut[by_third ? g.third : g.witness][g.away] = true;
    calm_run(c, NS_PER_S);
    assert_true(c->node[g.away].out.apply < 50);
    calm_run(c, 4LL * NS_PER_S);
    assert_non_null(strstr(c->trace, by_third       ? "n4 lends"
                                     : g.third == 1 ? "n1 lends"
                                     : g.third == 2 ? "n2 lends"
                                                    : "n3 lends"));
    assert_has_all(&g, 0);
    calm_free(c);
}

/* The only log that may have what is missing is silent. It may come back, and with the leader's disk lost the two would have
 * everything: so the laggard keeps its data. But where the group needs it, that is not for ever. */
static void silent_witness_holds_a_snapshot_back_for_a_while(void **state)
{
    struct group g = begin(false);

    (void)state;
    leave_behind(&g);
    calm_kill(g.c, g.witness);
    calm_isolate(g.c, g.away, false);
    calm_run(g.c, 60LL * NS_PER_S);
    assert_int_equal(g.c->node[g.away].n_installed, 0);
    calm_run(g.c, 300LL * NS_PER_S);
    assert_true(calm_wait_leader(g.c, 3 * LEASE) == g.leader);
    calm_propose_many(g.c, g.leader, 3);
    calm_run(g.c, NS_PER_S);
    assert_has_all(&g, 1);
    calm_free(g.c);
}

static void silent_witness_comes_back_and_lends(void **state)
{
    struct group g = begin(false);

    (void)state;
    leave_behind(&g);
    calm_kill(g.c, g.witness);
    calm_isolate(g.c, g.away, false);
    calm_run(g.c, 20LL * NS_PER_S);
    calm_start(g.c, g.witness);
    (void)calm_wait_leader(g.c, 3 * LEASE);
    calm_run(g.c, NS_PER_S);
    assert_has_all(&g, 0);
    calm_free(g.c);
}

/* The witness had lost its place in the data, and the leader gives it one where its own log begins: what the voter that is away lacks
 * then stands in the witness's log alone. */
static void witness_that_gets_a_head_keeps_its_log(void **state)
{
    struct group g = begin(false);
    struct paxos_in in = {.kind = PAXOS_IN_INSTALLED, .installed.slot = 50};
    const struct paxos *leader = g.c->node[g.leader].paxos;

    (void)state;
    leave_behind(&g);
    assert_true(paxos_may_give_head(leader, g.witness, 50));
    assert_false(paxos_may_give_head(leader, g.witness, g.c->node[g.leader].last + 1));
    in.installed.ballot = paxos_ballot_of(leader, 50);
    in.installed.config = paxos_config_at(leader, 50, &in.installed.config_slot);
    calm_step(g.c, &g.c->node[g.witness], in);
    assert_true(g.c->node[g.witness].out.first <= g.c->node[g.away].last + 1);
    calm_isolate(g.c, g.away, false);
    calm_run(g.c, 500 * MS);
    assert_has_all(&g, 0);
    calm_free(g.c);
}

/* Two others with all the data are in every majority: nothing is lost by a snapshot, whatever the silent witness has. */
static void snapshot_comes_at_once_where_others_have_the_data(void **state)
{
    struct group g = begin(true);

    (void)state;
    leave_behind(&g);
    calm_truncate(g.c, g.third, 50);
    calm_kill(g.c, g.witness);
    calm_isolate(g.c, g.away, false);
    calm_run(g.c, 2 * LEASE); /* until the witness is known to be silent */
    assert_has_all(&g, 1);
    calm_free(g.c);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(laggard_borrows_from_the_witness_and_keeps_its_data),
        cmocka_unit_test(unchosen_end_of_the_laggards_log_is_cut),
        cmocka_unit_test(lender_that_is_not_heard_is_replaced),
        cmocka_unit_test(silent_witness_holds_a_snapshot_back_for_a_while),
        cmocka_unit_test(silent_witness_comes_back_and_lends),
        cmocka_unit_test(witness_that_gets_a_head_keeps_its_log),
        cmocka_unit_test(snapshot_comes_at_once_where_others_have_the_data),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

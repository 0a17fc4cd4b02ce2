/* Nodes that are replaced, on the memory engine and the in-process network, while somebody writes. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#include "base/clock.h"
#include "storage/group/members.h"
#include "tests/store/cluster.h"

static const struct cluster_options quick = {
    .n_more = 3, .checkpoint_interval_ns = 50 * NS_PER_MS, .keep_slots = 8, .lag_slots = 16};

/* Somebody who writes, one row after the other, as long as the test goes on. */
struct writer {
    struct cluster *c;
    pthread_t thread;
    atomic_bool stop;
    _Atomic size_t n_rows;
    int64_t longest_ns; /* from the first try of a row to its acknowledgement */
};

struct world {
    struct cluster c;
    struct writer w;
};

static void *write_rows(void *arg)
{
    struct writer *w = arg;
    char key[CLUSTER_KEY_MAX];

    while (!atomic_load(&w->stop)) {
        int64_t began = mono_now(), took;

        (void)snprintf(key, sizeof key, "load%06zu", w->n_rows);
        cluster_put_surely(w->c, key, bytes_str("value"));
        w->n_rows++;
        took = mono_now() - began;
        w->longest_ns = took > w->longest_ns ? took : w->longest_ns;
    }
    return NULL;
}

static void writer_start(struct writer *w, struct cluster *c)
{
    *w = (struct writer){.c = c};
    assert_int_equal(pthread_create(&w->thread, NULL, write_rows, w), 0);
}

static bool has_written(void *arg)
{
    return atomic_load(&((struct writer *)arg)->n_rows) > 20;
}

/* Not before it has written a little since all was over. */
static size_t writer_stop(struct writer *w)
{
    cluster_wait(has_written, w, "the writer goes on");
    atomic_store(&w->stop, true);
    assert_int_equal(pthread_join(w->thread, NULL), 0);
    return w->n_rows;
}

static int open_world(void **state, const struct cluster_options *o)
{
    struct world *w = calloc(1, sizeof *w);

    cluster_open(&w->c, o);
    for (size_t i = 0; i < CLUSTER_MAX; i++)
        cluster_start(&w->c, i);
    *state = w;
    return 0;
}

static int setup(void **state)
{
    return open_world(state, &quick);
}

/* Nodes that say where they are, instead of being told of each other. */
static int setup_strangers(void **state)
{
    struct cluster_options o = quick;

    o.introduce = true;
    return open_world(state, &o);
}

static int setup_slow_lease(void **state)
{
    struct cluster_options o = quick;

    o.lease_ns = 10 * (int64_t)NS_PER_S;
    return open_world(state, &o);
}

static int teardown(void **state)
{
    struct world *w = *state;

    cluster_close(&w->c);
    free(w);
    return 0;
}

static struct group *group_at(struct cluster *c, size_t i)
{
    return c->nodes[i].group;
}

static bool log_is_cut(void *arg)
{
    struct cluster *c = arg;
    struct group_report r;

    cluster_put_surely(c, "tick", bytes_str("v"));
    group_describe(c->nodes[cluster_leader(c)].group, &r);
    return r.first > 30;
}

/* No write waits for anything that takes its time. How long they do wait is measured on real processes that have the
 * machine for themselves (tests/chaos/members.tcl). */
#define LONGEST_NS (5 * (int64_t)NS_PER_S)

static int64_t installed(struct cluster *c, size_t i)
{
    return metric_get(
        metrics_counter(c->nodes[i].metrics, "meridian_snapshots_installed_total", ""));
}

static const struct paxos_member *member(const struct group_ask *a, node_id node)
{
    return paxos_config_find(&a->config, node);
}

static void must(enum status st, const struct err *err)
{
    if (st != ST_OK)
        fail_msg("%s %s", status_name(st), err->msg);
}

static void dead_node_is_replaced_by_an_empty_one_under_load(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    struct group_ask a = {0};
    struct err err;
    size_t dead, rows;

    cluster_put_many(c, "a", 60);
    cluster_wait(log_is_cut, c, "the log begins behind its first entries");
    dead = (cluster_leader(c) + 1) % CLUSTER_MAX;
    cluster_crash(c, dead);
    writer_start(&w->w, c);
    cluster_start(c, 3);
    must(members_replace(group_at(c, cluster_leader(c)), c->nodes[dead].id, 4, cluster_patience(),
                         &err),
         &err);
    assert_true(installed(c, 3) >= 1);
    members_look(c->nodes[cluster_leader(c)].group, &a);
    assert_int_equal(a.config.n, 3);
    assert_null(member(&a, c->nodes[dead].id));
    assert_int_equal(member(&a, 4)->part, PAXOS_PART_VOTER);
    rows = writer_stop(&w->w);
    assert_in_range(w->w.longest_ns, 0, LONGEST_NS);
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, 61 + rows);
}

/* The vote of the new node counts: with it and one of the old ones there is a majority. */
static void replacement_votes_and_its_vote_is_enough(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    struct err err;
    size_t dead = (cluster_leader(c) + 1) % CLUSTER_MAX, leader;

    cluster_crash(c, dead);
    cluster_start(c, 3);
    must(members_replace(group_at(c, cluster_leader(c)), c->nodes[dead].id, 4, cluster_patience(),
                         &err),
         &err);
    cluster_put_many(c, "a", 10);
    leader = cluster_leader(c);
    cluster_crash(c, leader);
    cluster_put_many(c, "b", 10); /* the third of the old ones, and the new one */
    cluster_start(c, leader);
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, 20);
}

static void removed_node_that_comes_back_disturbs_nobody(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    struct err err;
    size_t old = (cluster_leader(c) + 1) % CLUSTER_MAX, leader;
    uint64_t term;

    cluster_crash(c, old);
    must(members_remove(group_at(c, cluster_leader(c)), c->nodes[old].id, cluster_patience(), &err),
         &err);
    cluster_put_many(c, "a", 20);
    leader = cluster_leader(c);
    term = group_term(c->nodes[leader].group);
    cluster_start(c, old);
    mono_sleep_until(mono_now() + 1500 * NS_PER_MS); /* longer than a lease and an election */
    cluster_put_many(c, "b", 20);
    assert_int_equal(cluster_leader(c), leader);
    assert_int_equal(group_term(c->nodes[leader].group), term);
}

static bool is_fatal(void *arg)
{
    struct cluster_node *n = arg;

    return atomic_load(&n->n_fatal) > 0;
}

/* The old store's promises are forgotten: what is empty now may not vote in its place. */
static void wiped_store_under_its_old_number_is_refused(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    size_t leader, wiped;
    struct group_report r;
    struct err err;

    cluster_put_many(c, "a", 20);
    leader = cluster_leader(c);
    wiped = (leader + 1) % CLUSTER_MAX;
    cluster_wait_equal(c); /* the others have heard it, and know its store */
    cluster_stop(c, wiped);
    cluster_wipe(c, wiped);
    cluster_start(c, wiped);
    cluster_wait(is_fatal, &c->nodes[wiped], "the wiped node is told, and stops");
    group_describe(c->nodes[wiped].group, &r);
    assert_int_equal(r.last, 0);
    cluster_put_many(c, "b", 20);
    assert_int_equal(cluster_leader(c), leader);
    cluster_stop(c, wiped);
    cluster_start(c, 3); /* the same machine, under a new number */
    must(members_replace(group_at(c, cluster_leader(c)), c->nodes[wiped].id, 4, cluster_patience(),
                         &err),
         &err);
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, 40);
}

static node_id who_leads(struct cluster *c)
{
    return c->nodes[cluster_leader(c)].id;
}

static void leader_that_is_removed_hands_over(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    node_id leader = who_leads(c);
    size_t rows;
    struct err err;

    writer_start(&w->w, c);
    must(members_remove(group_at(c, leader - 1), leader, cluster_patience(), &err), &err);
    assert_int_not_equal(who_leads(c), leader);
    rows = writer_stop(&w->w);
    cluster_stop(c, leader - 1);
    cluster_put_many(c, "a", 10);
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, 10 + rows);
}

/* All votes change hands at once, and the old nodes may go. */
static void group_moves_to_other_nodes_under_load(void **state)
{
    static const struct members_place others[] = {
        {4, PAXOS_PART_VOTER, false}, {5, PAXOS_PART_VOTER, false}, {6, PAXOS_PART_VOTER, false}};
    struct world *w = *state;
    struct cluster *c = &w->c;
    size_t rows;
    struct err err;

    cluster_put_many(c, "a", 60);
    cluster_wait(log_is_cut, c, "the log begins behind its first entries");
    writer_start(&w->w, c);
    for (size_t i = 3; i < 6; i++)
        cluster_start(c, i);
    must(members_move(group_at(c, 1), others, 3, cluster_patience(), &err), &err);
    assert_in_range(who_leads(c), 4, 6);
    rows = writer_stop(&w->w);
    assert_in_range(w->w.longest_ns, 0, LONGEST_NS);
    for (size_t i = 0; i < 3; i++)
        cluster_stop(c, i);
    cluster_put_many(c, "b", 10);
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, 71 + rows);
}

/* From whatever node it is asked for. What was under way is not lost: the writer's rows are all there. */
static void lead_goes_to_whom_it_is_given(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    struct err err;
    size_t rows;

    writer_start(&w->w, c);
    for (node_id to = 1; to <= 9; to++) {
        must(members_lead(group_at(c, to % 2), to % 3 + 1, cluster_patience(), &err), &err);
        assert_int_equal(who_leads(c), to % 3 + 1);
    }
    must(members_lead(group_at(c, 1), 0, cluster_patience(), &err), &err);
    assert_int_not_equal(who_leads(c), 1);
    rows = writer_stop(&w->w);
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, rows);
}

/* Whoever leads, or nobody: what was acknowledged is not above what a quorum says. */
static void any_replica_can_be_sure_of_what_is_chosen(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    size_t leader = cluster_leader(c), a = (leader + 1) % 3, b = (leader + 2) % 3;
    struct group_report r;
    struct group_ask sure;
    struct err err;

    cluster_put_many(c, "a", 10);
    group_describe(group_at(c, leader), &r);
    for (size_t i = 0; i < 3; i++) {
        must(members_confirm(group_at(c, i), &sure, &err), &err);
        assert_true(sure.last >= r.chosen && sure.last >= sure.chosen);
    }
    cluster_crash(c, leader);
    must(members_confirm(group_at(c, a), &sure, &err), &err);
    assert_true(sure.last >= r.chosen);
    cluster_crash(c, b);
    assert_int_equal(members_confirm(group_at(c, a), &sure, &err), ST_RETRY);
    cluster_start(c, b);
    cluster_put_many(c, "b", 10);
}

static void what_cannot_be_is_refused(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    struct group *g = group_at(c, (cluster_leader(c) + 1) % CLUSTER_MAX);
    struct members_wait brief = *cluster_patience();
    bool cancel = true;
    struct err err;

    assert_int_equal(members_promote(g, 5, cluster_patience(), &err), ST_REJECT);
    assert_int_equal(members_replace(g, 5, 6, cluster_patience(), &err), ST_REJECT);
    /* There would be a vote less. */
    assert_int_equal(members_replace(g, 2, 2, cluster_patience(), &err), ST_REJECT);
    assert_int_equal(members_replace(g, 2, 3, cluster_patience(), &err), ST_REJECT);
    assert_int_equal(members_add_witness(g, 2, cluster_patience(), &err), ST_REJECT);
    assert_int_equal(members_lead(g, 5, cluster_patience(), &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE);
    /* A learner that is not there never catches up; the group goes on. */
    must(members_add(g, 4, cluster_patience(), &err), &err);
    brief.deadline_mono_ns = mono_now() + 200 * NS_PER_MS;
    assert_int_equal(members_promote(g, 4, &brief, &err), ST_RETRY);
    assert_string_equal(err.sqlstate, SQLSTATE_QUERY_CANCELED);
    brief.deadline_mono_ns = INT64_MAX;
    brief.cancel = &cancel;
    assert_int_equal(members_promote(g, 4, &brief, &err), ST_RETRY);
    must(members_remove(g, 4, cluster_patience(), &err), &err);
    cluster_put_many(c, "a", 10);
}

static bool comes(struct group *g, node_id node)
{
    struct group_ask a;
    struct err err;

    must(members_ask(g, cluster_patience(), &a, &err), &err);
    for (size_t i = 0; i < a.config.n; i++)
        if (a.config.members[i].node == node)
            return paxos_member_comes(&a.config.members[i]);
    return false;
}

static bool is_member(struct group *g, node_id node)
{
    struct group_ask a;
    struct err err;

    must(members_ask(g, cluster_patience(), &a, &err), &err);
    return paxos_config_find(&a.config, node) != NULL;
}

/* What planners begin can be told from what people ask for, whoever began it. */
static void who_comes_unasked_is_dismissed_and_nobody_else(void **state)
{
    static const struct members_place places[] = {
        {1, PAXOS_PART_VOTER, false}, {2, PAXOS_PART_VOTER, false}, {3, PAXOS_PART_LEARNER, false}};
    struct world *w = *state;
    struct cluster *c = &w->c;
    struct group *g = group_at(c, 0);
    struct members_wait begins = *cluster_patience();
    struct err err;

    begins.begin = true;
    begins.mark = MEMBERS_BY_DRIVER;
    must(members_replace(g, 3, 4, &begins, &err), &err);
    assert_true(comes(g, 4));
    must(members_dismiss(g, 4, cluster_patience(), &err), &err);
    assert_false(is_member(g, 4));
    must(members_replace(g, 3, 4, &begins, &err), &err);
    must(members_add(g, 4, cluster_patience(), &err), &err);
    must(members_dismiss(g, 4, cluster_patience(), &err), &err);
    assert_true(is_member(g, 4));
    must(members_remove(g, 4, cluster_patience(), &err), &err);
    /* Nor is one on its way that was preferred as long as it had a vote. */
    must(members_prefer(g, 3, cluster_patience(), &err), &err);
    must(members_move(g, places, 3, cluster_patience(), &err), &err);
    assert_true(is_member(g, 3));
    assert_false(comes(g, 3));
}

struct link {
    struct cluster *c;
    size_t from;
    node_id to;
};

static bool is_up(void *arg)
{
    struct link *l = arg;

    return rpc_peer_up(l->c->nodes[l->from].rpc, l->to);
}

/* What a leader says first to a node that it does not reach yet is lost, and what it says next comes much later. */
static void wait_reached(struct cluster *c, node_id to)
{
    struct link l = {.c = c, .from = cluster_leader(c), .to = to};

    cluster_wait(is_up, &l, "the leader reaches the new node");
}

/* Nothing else is sent there, and the next heartbeat is seconds away. */
static void node_that_joins_an_idle_group_votes_at_once(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    int64_t began;
    struct err err;

    cluster_start(c, 3);
    cluster_put_many(c, "a", 10);
    wait_reached(c, 4);
    began = mono_now();
    must(members_add_voter(group_at(c, 0), 4, MEMBERS_DATA, cluster_patience(), &err), &err);
    assert_in_range(mono_now() - began, 0, 2 * (int64_t)NS_PER_S);
}

/* The same by a snapshot, whose end is not the leader's next word either. */
static void node_that_joins_an_idle_group_by_a_snapshot_votes_at_once(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    int64_t began;
    struct err err;

    cluster_put_many(c, "a", 60);
    cluster_wait(log_is_cut, c, "the log begins behind its first entries");
    cluster_start(c, 3);
    wait_reached(c, 4);
    began = mono_now();
    must(members_add_voter(group_at(c, 0), 4, MEMBERS_DATA, cluster_patience(), &err), &err);
    assert_in_range(mono_now() - began, 0, 2 * (int64_t)NS_PER_S);
    assert_true(installed(c, 3) >= 1);
}

/* Two witnesses and one with data: refused before the one with data is made a learner. */
static void nobody_learns_for_members_that_cannot_be(void **state)
{
    static const struct members_place these[] = {
        {4, PAXOS_PART_VOTER, false}, {5, PAXOS_PART_VOTER, false}, {6, PAXOS_PART_VOTER, false}};
    struct world *w = *state;
    struct cluster *c = &w->c;
    struct group *g = group_at(c, 0);
    struct group_ask a = {0};
    struct err err;

    must(members_add_witness(g, 5, cluster_patience(), &err), &err);
    must(members_add_witness(g, 6, cluster_patience(), &err), &err);
    assert_int_equal(members_move(g, these, 3, cluster_patience(), &err), ST_REJECT);
    must(members_ask(g, cluster_patience(), &a, &err), &err);
    assert_null(member(&a, 4));
}

static void who_replaces_a_learner_gets_no_vote(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    struct group *g = group_at(c, 0);
    struct group_ask a = {0};
    struct err err;

    cluster_start(c, 3);
    must(members_add(g, 5, cluster_patience(), &err), &err);
    must(members_replace(g, 5, 4, cluster_patience(), &err), &err);
    must(members_ask(g, cluster_patience(), &a, &err), &err);
    assert_null(member(&a, 5));
    assert_int_equal(member(&a, 4)->part, PAXOS_PART_LEARNER);
}

/* One of two people who change the group at once, from two nodes. */
struct operator
{
    struct group *at;
    node_id node; /* is to vote */
    pthread_t thread;
    enum status st;
    struct err err;
};

static void *change_members(void *arg)
{
    struct operator* o = arg;
    struct members_wait wait = {.deadline_mono_ns = mono_now() + 20 * (int64_t)NS_PER_S};

    o->st = members_add(o->at, o->node, &wait, &o->err);
    if (o->st == ST_OK)
        o->st = members_promote(o->at, o->node, &wait, &o->err);
    return NULL;
}

static void changes_at_once_undo_nothing_of_each_other(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    struct operator people[] = {{.at = group_at(c, 0), .node = 4},
                                {.at = group_at(c, 1), .node = 5}};
    struct group_ask a = {0};

    cluster_start(c, 3);
    cluster_start(c, 4);
    cluster_put_many(c, "a", 10);
    for (size_t i = 0; i < 2; i++)
        assert_int_equal(pthread_create(&people[i].thread, NULL, change_members, &people[i]), 0);
    for (size_t i = 0; i < 2; i++)
        assert_int_equal(pthread_join(people[i].thread, NULL), 0);
    for (size_t i = 0; i < 2; i++)
        must(people[i].st, &people[i].err);
    members_look(group_at(c, cluster_leader(c)), &a);
    assert_int_equal(paxos_config_voters(&a.config), 5);
}

/* How many nodes does this one know to reach, and where those with an even number stand? */
static size_t n_known(struct cluster *c, size_t i)
{
    struct store_node nodes[16];
    size_t n = store_nodes(c->nodes[i].store, nodes, 16), k = 0;

    for (size_t j = 0; j < n; j++)
        k += nodes[j].addr[0] != '\0' &&
             strcmp(nodes[j].locality, nodes[j].node % 2 == 0 ? nodes[j].addr : "") == 0;
    return k;
}

static bool all_know_six(void *arg)
{
    struct cluster *c = arg;

    for (size_t i = 0; i < CLUSTER_NODES; i++)
        if (n_known(c, i) != 6)
            return false;
    return true;
}

/* Nobody is left of those that the new nodes were told of; they find each other all the same. */
static void strangers_meet_and_remember_each_other(void **state)
{
    static const struct members_place others[] = {
        {4, PAXOS_PART_VOTER, false}, {5, PAXOS_PART_VOTER, false}, {6, PAXOS_PART_VOTER, false}};
    struct world *w = *state;
    struct cluster *c = &w->c;
    struct err err;

    for (size_t i = 3; i < 6; i++)
        cluster_start(c, i);
    cluster_wait(all_know_six, c, "everybody knows where everybody is");
    cluster_put_many(c, "a", 10);
    must(members_move(group_at(c, 5), others, 3, cluster_patience(), &err), &err);
    for (size_t i = 0; i < 6; i++)
        cluster_stop(c, i);
    cluster_start(c, 3);
    assert_int_equal(n_known(c, 3), 6); /* it remembers */
    for (size_t i = 4; i < 6; i++)
        cluster_start(c, i);
    cluster_put_many(c, "b", 10);
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, 20);
}

static bool two_are_left(void *arg)
{
    struct cluster *c = arg;

    return n_known(c, 0) == 2 && n_known(c, 1) == 2;
}

static void node_that_leaves_stops_and_is_never_let_in_again(void **state)
{
    struct store_clock clocks[CLUSTER_NODES];
    struct world *w = *state;
    struct cluster *c = &w->c;
    struct store_options so = {
        .memdisk = c->nodes[2].disk, .cluster = "test", .node = 3, .tt = c->tt, .log = c->log};
    struct store *s;
    struct err err;

    must(members_remove(group_at(c, 0), 3, cluster_patience(), &err), &err);
    store_remove_node(c->nodes[0].store, 3);
    cluster_wait(is_fatal, &c->nodes[2], "it is told, and stops");
    cluster_wait(two_are_left, c, "the others know");
    cluster_stop(c, 2);
    assert_int_equal(store_open(&so, &s, &err), ST_REJECT);
    assert_string_equal(err.sqlstate, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE);
    cluster_stop(c, 1);
    cluster_start(c, 1); /* its options still name the third */
    assert_int_equal(n_known(c, 1), 2);
    assert_int_equal(store_clocks(c->nodes[1].store, clocks, CLUSTER_NODES), 2);
    cluster_put_many(c, "a", 10);
}

/* Those that know have been started anew since, and have never talked to it. */
static void node_that_left_while_it_was_away_is_told_when_it_comes(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    struct err err;

    cluster_crash(c, 2);
    must(members_remove(group_at(c, 0), 3, cluster_patience(), &err), &err);
    store_remove_node(c->nodes[0].store, 3);
    cluster_wait(two_are_left, c, "the others know");
    for (size_t i = 0; i < 2; i++) {
        cluster_stop(c, i);
        cluster_start(c, i);
    }
    cluster_start(c, 2);
    cluster_wait(is_fatal, &c->nodes[2], "it is told, and stops");
    cluster_put_many(c, "a", 10);
}

/* Other groups may have its keys on that node then; and should it come back it needs a snapshot. */
static void replica_that_was_taken_away_gives_way_and_comes_back_whole(void **state)
{
    struct world *w = *state;
    struct cluster *c = &w->c;
    size_t leader = cluster_leader(c), old = (leader + 1) % CLUSTER_MAX;
    node_id id = c->nodes[old].id;
    struct err err;

    cluster_put_many(c, "a", 20);
    cluster_wait_equal(c);
    assert_int_equal(members_leave(group_at(c, old), cluster_patience(), &err), ST_RETRY);
    assert_false(tablet_range(group_tablet(group_at(c, old)))->none);
    cluster_start(c, 3);
    must(members_replace(group_at(c, leader), id, 4, cluster_patience(), &err), &err);
    must(members_leave(group_at(c, old), cluster_patience(), &err), &err);
    assert_true(tablet_range(group_tablet(group_at(c, old)))->none);
    cluster_stop(c, old);
    cluster_start(c, old);
    assert_true(tablet_range(group_tablet(group_at(c, old)))->none);
    must(members_replace(group_at(c, cluster_leader(c)), 4, id, cluster_patience(), &err), &err);
    assert_int_equal(installed(c, old), 1);
    cluster_stop(c, 3);
    cluster_put_many(c, "b", 5);
    cluster_wait_equal(c);
    cluster_assert_same_rows(c, 25);
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, setup, teardown)
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(strangers_meet_and_remember_each_other, setup_strangers,
                                        teardown),
        cmocka_unit_test_setup_teardown(node_that_leaves_stops_and_is_never_let_in_again,
                                        setup_strangers, teardown),
        cmocka_unit_test_setup_teardown(node_that_left_while_it_was_away_is_told_when_it_comes,
                                        setup_strangers, teardown),
        cmocka_unit_test_setup_teardown(node_that_joins_an_idle_group_votes_at_once,
                                        setup_slow_lease, teardown),
        cmocka_unit_test_setup_teardown(node_that_joins_an_idle_group_by_a_snapshot_votes_at_once,
                                        setup_slow_lease, teardown),
        T(dead_node_is_replaced_by_an_empty_one_under_load),
        T(replacement_votes_and_its_vote_is_enough),
        T(removed_node_that_comes_back_disturbs_nobody),
        T(wiped_store_under_its_old_number_is_refused),
        T(replica_that_was_taken_away_gives_way_and_comes_back_whole),
        T(leader_that_is_removed_hands_over),
        T(group_moves_to_other_nodes_under_load),
        T(lead_goes_to_whom_it_is_given),
        T(any_replica_can_be_sure_of_what_is_chosen),
        T(what_cannot_be_is_refused),
        T(who_comes_unasked_is_dismissed_and_nobody_else),
        T(nobody_learns_for_members_that_cannot_be),
        T(who_replaces_a_learner_gets_no_vote),
        T(changes_at_once_undo_nothing_of_each_other),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

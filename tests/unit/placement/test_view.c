/* Which policy a tablet is placed by. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "placement/core/moves.h"
#include "placement/core/view.h"

static const char nodes[] = "node 1 region=eu,zone=a\nnode 2 region=us,zone=a\n";

/* Tablets that begin at these keys, all on node 1. Keys from "m" on must stay there, the others are wanted on node 2. Returns how many steps move
 * a replica. */
static size_t count_moves(const char *const *starts, size_t n)
{
    struct topology_tablet tablets[2];
    struct topology_replica replicas[2];
    struct policy us, eu;
    struct wanted_range wanted[] = {{bytes_str(""), bytes_str("m"), &us, "others"},
                                    {bytes_str("m"), bytes_str(""), &eu, "people"}};
    size_t n_moves = 0;
    struct view v;

    assert_int_equal(policy_parse(bytes_str("voters (us 1)"), &us, NULL), ST_OK);
    assert_int_equal(policy_parse(bytes_str("voters (eu 1), residency (eu)"), &eu, NULL), ST_OK);
    view_init(&v);
    assert_int_equal(topology_parse(bytes_str(nodes), &v.mem, &v.t, NULL), ST_OK);
    for (size_t i = 0; i < n; i++) {
        tablets[i] =
            (struct topology_tablet){.group = i + 1, .start = bytes_str(starts[i]), .leader = 1};
        replicas[i] = (struct topology_replica){.group = i + 1, .node = 1, .leads = true};
    }
    v.t.tablets = tablets;
    v.t.replicas = replicas;
    v.t.n_tablets = v.t.n_replicas = n;
    v.wanted = wanted;
    v.n_wanted = 2;
    view_plan(&v, 0);
    for (size_t i = 0; i < v.plan.n; i++)
        n_moves += v.plan.steps[i].kind == STEP_REPLACE || v.plan.steps[i].kind == STEP_MEMBERS;
    view_fini(&v);
    return n_moves;
}

static void tablet_that_is_not_cut_yet_takes_no_rows_out_of_their_residency(void **state)
{
    (void)state;
    assert_int_equal(count_moves((const char *[]){""}, 1), 0);
    assert_int_equal(count_moves((const char *[]){"", "p"}, 2), 0);
    assert_int_equal(count_moves((const char *[]){"m", ""}, 2), 1);
    assert_int_equal(count_moves((const char *[]){"", "c"}, 2), 1);
}

/* Without a policy */

enum { TABLETS = 8, VOTERS = 3 };

/* Eight tablets of 100 MB, from "a", "b" ... on, with voters on the first of four nodes. The first one is the catalog's. */
static void see_plain(struct view *v, size_t n_voters)
{
    static const char four[] = "node 1 region=eu,zone=a\nnode 2 region=eu,zone=b\n"
                               "node 3 region=eu,zone=c\nnode 4 region=eu,zone=d\n";

    view_init(v);
    assert_int_equal(topology_parse(bytes_str(four), &v->mem, &v->t, NULL), ST_OK);
    v->t.tablets = arena_alloc(&v->mem, TABLETS * sizeof *v->t.tablets);
    v->t.replicas = arena_alloc(&v->mem, TABLETS * n_voters * sizeof *v->t.replicas);
    for (size_t i = 0; i < TABLETS; i++) {
        v->t.tablets[v->t.n_tablets++] = (struct topology_tablet){
            .group = i + 1, .start = bytes_of(&"abcdefgh"[i], 1), .bytes = 100 << 20, .leader = 1};
        for (node_id k = 1; k <= n_voters; k++)
            v->t.replicas[v->t.n_replicas++] =
                (struct topology_replica){.group = i + 1, .node = k, .leads = k == 1};
    }
}

/* The tablets that node 4 gets, as "bcd". Ends the view. */
static void expect_given(struct view *v, const char *expected)
{
    char given[TABLETS + 1] = "", why[160];
    size_t n = 0;

    view_plan(v, 0);
    for (size_t i = 0; i < v->n; i++)
        if (layout_find(&v->tablets[i].is.now, 3) != NULL)
            given[n++] = (char)('a' + i);
    assert_string_equal(given, expected);
    assert_false(view_blocked(v, why, sizeof why));
    view_fini(v);
}

static void log_from_before_a_split_keeps_its_tablet_inside_until_it_is_cut(void **state)
{
    struct topology_tablet tablets[] = {
        {.group = 1, .leader = 1},
        {.group = 2, .start = bytes_str("m"), .leader = 1, .old_log = true}};
    struct topology_replica replicas[] = {{.group = 1, .node = 1, .leads = true},
                                          {.group = 2, .node = 1, .leads = true}};
    struct policy us, eu;
    struct wanted_range wanted[] = {{bytes_str(""), bytes_str("m"), &us, "others"},
                                    {bytes_str("m"), bytes_str(""), &eu, "people"}};
    struct bytes *keys;
    char why[160];
    struct view v;

    (void)state;
    assert_int_equal(policy_parse(bytes_str("voters (us 1)"), &us, NULL), ST_OK);
    assert_int_equal(policy_parse(bytes_str("voters (eu 1), residency (eu)"), &eu, NULL), ST_OK);
    for (int old = 0; old <= 1; old++) {
        tablets[0].old_log = old;
        view_init(&v);
        assert_int_equal(topology_parse(bytes_str(nodes), &v.mem, &v.t, NULL), ST_OK);
        v.t.tablets = tablets;
        v.t.replicas = replicas;
        v.t.n_tablets = v.t.n_replicas = v.n_wanted = 2;
        v.wanted = wanted;
        assert_int_equal(view_old_logs(&v, &keys), old);
        assert_int_equal(view_forbids(&v, 1, (struct key_span){.end = wanted[0].end}, 2) != NULL,
                         old);
        view_plan(&v, 0);
        assert_int_equal(layout_find(&view_tablet(&v, 1)->is.now, 0) != NULL, old);
        assert_int_equal(view_blocked(&v, why, sizeof why), old);
        view_fini(&v);
    }
}

static void new_node_gets_its_share_of_what_nobody_has_placed(void **state)
{
    struct key_span pins[] = {{bytes_str("b"), bytes_str("d")}, {bytes_str("g"), {0}}};
    struct view v;

    (void)state;
    see_plain(&v, VOTERS);
    expect_given(&v, "bcdefg");
    see_plain(&v, VOTERS);
    v.pinned = pins;
    v.n_pinned = 2;
    v.t.replicas[4 * VOTERS].preferred = true;
    v.t.replicas[5 * VOTERS + 2].kind = REPLICA_WITNESS;
    expect_given(&v, "d");
    see_plain(&v, VOTERS);
    v.t.unsettled = true;
    expect_given(&v, "");
    see_plain(&v, 1);
    expect_given(&v, "");
}

static void lost_node_is_replaced_where_there_is_room(void **state)
{
    struct view v;

    (void)state;
    see_plain(&v, VOTERS);
    v.t.unsettled = true;
    v.t.nodes[2].state = NODE_DOWN;
    expect_given(&v, "abcdefgh");
    see_plain(&v, VOTERS);
    v.t.nodes[2].state = v.t.nodes[3].state = NODE_DOWN;
    expect_given(&v, "");
}

static void replica_outside_its_residency_is_named(void **state)
{
    struct policy eu;
    struct wanted_range all = {.policy = &eu};
    char why[160];
    struct view v;

    (void)state;
    assert_int_equal(policy_parse(bytes_str("voters (eu 3), residency (eu)"), &eu, NULL), ST_OK);
    see_plain(&v, VOTERS);
    v.wanted = &all;
    v.n_wanted = 1;
    memcpy(v.t.nodes[2].at.region, "us", 3);
    v.t.nodes[3].state = NODE_DOWN;
    view_plan(&v, 0);
    assert_true(view_blocked(&v, why, sizeof why));
    assert_non_null(strstr(why, "residency violation: tablet 1 is on node 3 in region \"us\""));
    view_fini(&v);
}

static void voter_that_would_have_to_become_a_witness_is_the_reason(void **state)
{
    struct policy p;
    struct wanted_range all = {.policy = &p};
    char why[160];
    struct view v;

    (void)state;
    assert_int_equal(policy_parse(bytes_str("voters (eu 2), witnesses (us 1)"), &p, NULL), ST_OK);
    see_plain(&v, VOTERS);
    v.wanted = &all;
    v.n_wanted = 1;
    memcpy(v.t.nodes[2].at.region, "us", 3);
    view_plan(&v, 0);
    assert_true(view_blocked(&v, why, sizeof why));
    assert_non_null(strstr(why, "a full replica cannot be converted to a witness"));
    view_fini(&v);
}

static void policy_that_tablets_of_its_keys_cannot_reach_is_refused(void **state)
{
    struct wanted_range keys = {.start = bytes_str("c1"), .end = bytes_str("c2")};
    struct policy p;
    struct err err;
    struct view v;

    (void)state;
    assert_int_equal(policy_parse(bytes_str("voters (eu 2), witnesses (us 1)"), &p, NULL), ST_OK);
    for (int moved = 0; moved <= 1; moved++) {
        see_plain(&v, VOTERS);
        v.wanted = &keys;
        v.n_wanted = 1;
        memcpy(v.t.nodes[2].at.region, "us", 3);
        v.t.replicas[2 * VOTERS + 2].node += moved; /* of tablet "c" alone */
        assert_int_equal(view_check_reachable(&v, &p, &err), moved ? ST_OK : ST_REJECT);
        if (!moved)
            assert_string_equal(err.msg,
                                "tablet 3 needs a new node in region \"us\" for this policy");
        view_fini(&v);
    }
}

static void replica_that_people_began_is_left_over_once_they_are_done(void **state)
{
    struct view v;

    (void)state;
    for (int at_work = 0; at_work <= 1; at_work++) {
        see_plain(&v, VOTERS);
        v.t.replicas[VOTERS - 1] = (struct topology_replica){
            .group = 1, .node = 4, .kind = REPLICA_READ, .comes = true, .asked = true};
        v.t.unsettled = at_work;
        view_plan(&v, 0);
        assert_int_equal(v.n_begun, !at_work);
        assert_int_equal(layout_find(&v.tablets[0].is.now, 3) != NULL, at_work);
        view_fini(&v);
    }
}

static void policy_leaves_a_manual_change_alone_inside_its_residency(void **state)
{
    struct policy p;
    struct wanted_range wanted = {bytes_str(""), bytes_str(""), &p, "all"};
    struct moves moves;
    struct view v;

    (void)state;
    assert_int_equal(policy_parse(bytes_str("voters (eu 3), residency (eu)"), &p, NULL), ST_OK);
    for (int outside = 0; outside <= 1; outside++) {
        see_plain(&v, VOTERS);
        v.t.n_tablets--;
        v.t.replicas[v.t.n_replicas - 1] = (struct topology_replica){
            .group = 2, .node = 4, .kind = REPLICA_READ, .comes = true, .asked = true};
        if (outside)
            memcpy(v.t.nodes[3].at.region, "us", sizeof "us");
        v.t.unsettled = true;
        v.wanted = &wanted;
        v.n_wanted = 1;
        view_plan(&v, 0);
        moves_make(&v, &moves);
        assert_int_equal(moves.n, outside);
        moves_fini(&moves);
        view_fini(&v);
    }
}

/* Tablet 1 has voters on nodes 1 to 3, and a manual change has begun a replica on node 4. */
static void plan_drain_beside_unfinished(struct view *v, node_id drains, struct moves *out)
{
    see_plain(v, VOTERS);
    v->t.n_tablets = 1;
    v->t.n_replicas = VOTERS + 1;
    v->t.replicas[VOTERS] = (struct topology_replica){
        .group = 1, .node = 4, .kind = REPLICA_READ, .comes = true, .asked = true};
    v->t.unsettled = true;
    view_drain(v, drains, drains);
    view_plan(v, drains);
    moves_make(v, out);
}

static void drain_uses_or_drops_an_unfinished_replica(void **state)
{
    struct moves moves;
    struct view v;

    (void)state;
    for (node_id drains = 3; drains <= 4; drains++) {
        plan_drain_beside_unfinished(&v, drains, &moves);
        assert_null(view_stays(&v, drains));
        assert_int_equal(moves.n, 1);
        assert_int_equal(moves.all[0].in, 4);
        assert_int_equal(moves.all[0].drops, drains == 4);
        assert_int_equal(v.tablets[0].is.now.n, VOTERS);
        moves_fini(&moves);
        view_fini(&v);
    }
}

static void node_that_a_promise_rests_on_is_needed_while_it_is_up(void **state)
{
    struct policy p;
    struct wanted_range all = {.policy = &p};
    struct view v;

    (void)state;
    assert_int_equal(policy_parse(bytes_str("voters (eu 3), survive node"), &p, NULL), ST_OK);
    for (int i = 0; i < 3; i++) {
        see_plain(&v, i == 1 ? VOTERS + 1 : VOTERS);
        v.wanted = &all;
        v.n_wanted = 1;
        v.t.nodes[2].state = i == 2 ? NODE_AWAY : NODE_UP;
        assert_ptr_equal(view_needs(&v, 0, 3), i == 0 ? &all : NULL);
        view_fini(&v);
    }
}

static void second_drain_needs_room_for_both(void **state)
{
    struct view v;

    (void)state;
    for (node_id n = 1; n <= 2; n++) {
        see_plain(&v, VOTERS);
        for (node_id node = 1; node <= n; node++)
            view_drain(&v, node, 1);
        view_plan(&v, 1);
        assert_int_equal(view_stays_drained(&v) != NULL, n == 2);
        view_fini(&v);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(tablet_that_is_not_cut_yet_takes_no_rows_out_of_their_residency),
        cmocka_unit_test(log_from_before_a_split_keeps_its_tablet_inside_until_it_is_cut),
        cmocka_unit_test(new_node_gets_its_share_of_what_nobody_has_placed),
        cmocka_unit_test(replica_outside_its_residency_is_named),
        cmocka_unit_test(voter_that_would_have_to_become_a_witness_is_the_reason),
        cmocka_unit_test(policy_that_tablets_of_its_keys_cannot_reach_is_refused),
        cmocka_unit_test(replica_that_people_began_is_left_over_once_they_are_done),
        cmocka_unit_test(policy_leaves_a_manual_change_alone_inside_its_residency),
        cmocka_unit_test(drain_uses_or_drops_an_unfinished_replica),
        cmocka_unit_test(node_that_a_promise_rests_on_is_needed_while_it_is_up),
        cmocka_unit_test(second_drain_needs_room_for_both),
        cmocka_unit_test(lost_node_is_replaced_where_there_is_room),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

/* L14: in a large cluster the planner leaves each node few peers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "base/rng.h"
#include "placement/core/replica_sets.h"

enum { NODES = 36, TABLETS = 2400, MB = 1 << 20 };

struct world {
    struct arena mem;
    struct topology t;
    struct policy policy;
    struct plan_tablet *tablets;
};

/* Node i is in zone i % 3. Each tablet has a random node of each zone, among the first n_used. */
static void open_world(struct world *w, size_t n_regions, const char *policy, size_t n_used)
{
    struct rng rng;

    rng_seed(&rng, 7);
    arena_init(&w->mem, 0);
    topology_init(&w->t, NODES, &w->mem);
    assert_int_equal(policy_parse(bytes_str(policy), &w->policy, NULL), ST_OK);
    for (size_t i = 0; i < NODES; i++) {
        w->t.nodes[i].node = (node_id)i + 1;
        (void)snprintf(w->t.nodes[i].at.region, LOCALITY_NAME_MAX, "r%zu", i % n_regions);
        (void)snprintf(w->t.nodes[i].at.zone, LOCALITY_NAME_MAX, "z%zu", i % 3);
    }
    w->tablets = arena_zalloc(&w->mem, TABLETS * sizeof *w->tablets);
    for (size_t i = 0; i < TABLETS; i++) {
        struct plan_tablet *tb = &w->tablets[i];

        *tb = (struct plan_tablet){.group = i + 1,
                                   .policy = &w->policy,
                                   .is.now = {.n = 3, .n_votes = 3},
                                   .preferred = NODES,
                                   .bytes = rng_between(&rng, 100, 500) * MB};
        for (uint32_t k = 0; k < 3; k++)
            tb->is.now.at[k].node = k + 3 * (uint32_t)rng_below(&rng, n_used / 3);
        if (w->policy.witnesses.n > 0)
            tb->is.now.at[2].kind = REPLICA_WITNESS;
        tb->leader = tb->is.now.at[0].node;
    }
}

static size_t most_peers(const struct world *w)
{
    return replica_sets_most_peers(&w->t, w->tablets, TABLETS);
}

/* Plans, and counts the steps that change members. Each leaves a replica in every zone (L5). */
static size_t plan(struct world *w)
{
    size_t n = 0;
    struct plan p;

    plan_make(&w->t, w->tablets, TABLETS, &p);
    for (const struct plan_step *s = p.steps; p.n > 0 && s < p.steps + p.n; s++) {
        unsigned zones = 0;

        for (size_t k = 0; k < s->to.n; k++)
            zones |= 1U << s->to.at[k].node % 3;
        assert_int_equal(zones, s->to.n > 0 ? 7 : 0);
        n += s->to.n > 0;
    }
    plan_fini(&p);
    return n;
}

static void assert_converges(struct world *w)
{
    assert_true(plan(w) > 0);
    assert_in_range(most_peers(w), 14, REPLICA_SETS_PEERS_MAX);
    assert_int_equal(plan(w), 0); /* L6 */
}

static void scattered_tablets_are_gathered(void **state)
{
    static const struct {
        size_t n_regions;
        const char *policy;
    } cases[] = {{3, "voters (r0 1, r1 1, r2 1), survive region"},
                 {1, "voters (r0 3), survive zone"},
                 {3, "voters (r0 1, r1 1), witnesses (r2 1)"}};
    struct world w;

    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        open_world(&w, cases[i].n_regions, cases[i].policy, NODES);
        assert_int_equal(most_peers(&w), 24);
        assert_converges(&w);
        arena_fini(&w.mem);
    }
}

static void new_nodes_are_filled_without_adding_peers(void **state)
{
    int64_t bytes[NODES] = {0}, all = 0;
    struct world w;

    (void)state;
    open_world(&w, 3, "voters (r0 1, r1 1, r2 1)", NODES / 2);
    assert_converges(&w);
    for (size_t i = 0; i < TABLETS; i++) {
        all += 3 * w.tablets[i].bytes;
        for (size_t k = 0; k < 3; k++)
            bytes[w.tablets[i].is.now.at[k].node] += w.tablets[i].bytes;
    }
    for (size_t i = 0; i < NODES; i++)
        assert_in_range(bytes[i], all / NODES * 9 / 10, all / NODES * 11 / 10);
    arena_fini(&w.mem);
}

static void repair_copies_only_what_was_lost_and_balancing_follows(void **state)
{
    size_t n_lost = 0;
    struct world w;

    (void)state;
    open_world(&w, 3, "voters (r0 1, r1 1, r2 1)", NODES);
    assert_converges(&w);
    for (size_t i = 0; i < TABLETS; i++)
        n_lost += layout_find(&w.tablets[i].is.now, 4) != NULL;
    w.t.nodes[4].state = NODE_DOWN;
    assert_in_range(plan(&w), n_lost, n_lost + n_lost / 10);
    assert_true(most_peers(&w) > REPLICA_SETS_PEERS_MAX);
    assert_converges(&w);
    arena_fini(&w.mem);
}

/* The pinned tablets alone give their nodes too many peers. */
static void nothing_moves_for_a_limit_that_cannot_be_met(void **state)
{
    struct world w;

    (void)state;
    open_world(&w, 3, "voters (r0 1, r1 1, r2 1)", NODES);
    for (size_t i = 0; i < TABLETS; i += 2)
        w.tablets[i].back = memcpy(arena_alloc(&w.mem, sizeof(struct layout)), &w.tablets[i].is.now,
                                   sizeof(struct layout));
    assert_true(plan(&w) < TABLETS / 10);
    assert_int_equal(plan(&w), 0);
    for (size_t i = 0; i < TABLETS; i += 2)
        assert_true(layout_same(w.tablets[i].back, &w.tablets[i].is.now));
    arena_fini(&w.mem);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(scattered_tablets_are_gathered),
        cmocka_unit_test(new_nodes_are_filled_without_adding_peers),
        cmocka_unit_test(repair_copies_only_what_was_lost_and_balancing_follows),
        cmocka_unit_test(nothing_moves_for_a_limit_that_cannot_be_met),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

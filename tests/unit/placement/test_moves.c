/* Which steps of a plan are open at the same time (J9). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/rng.h"
#include "placement/core/moves.h"

enum { NODES = 30, REGIONS = 3, MB = 1 << 20, LARGE = 512 * MB };

/* Node i has id i + 1, and is in region i % REGIONS. The view has no tablets yet. */
static void see_nodes(struct view *v, size_t n_tablets)
{
    view_init(v);
    topology_init(&v->t, NODES, &v->mem);
    for (size_t i = 0; i < NODES; i++) {
        v->t.nodes[i].node = (node_id)i + 1;
        (void)snprintf(v->t.nodes[i].at.region, LOCALITY_NAME_MAX, "r%zu", i % REGIONS);
    }
    v->t.tablets = arena_alloc(&v->mem, n_tablets * sizeof *v->t.tablets);
    v->t.replicas = arena_alloc(&v->mem, n_tablets * REGIONS * sizeof *v->t.replicas);
}

/* The first voter leads. */
static void add_tablet(struct view *v, const node_id voters[REGIONS], int64_t bytes)
{
    group_id group = v->t.n_tablets + 2;

    v->t.tablets[v->t.n_tablets++] =
        (struct topology_tablet){.group = group, .bytes = bytes, .leader = voters[0]};
    for (size_t k = 0; k < REGIONS; k++)
        v->t.replicas[v->t.n_replicas++] =
            (struct topology_replica){.group = group, .node = voters[k], .leads = k == 0};
}

/* Tablets on node 1, whose other voters are anywhere in their regions. */
static void see_tablets_of_first(struct view *v, size_t n, int64_t bytes)
{
    struct rng rng;

    rng_seed(&rng, 1);
    see_nodes(v, n);
    v->t.unmeasured = true; /* nothing is balanced */
    for (size_t i = 0; i < n; i++)
        add_tablet(v,
                   (node_id[]){1, (node_id)(2 + REGIONS * rng_below(&rng, NODES / REGIONS)),
                               (node_id)(3 + REGIONS * rng_below(&rng, NODES / REGIONS))},
                   bytes);
}

static size_t most_per_node(const struct moves *m, bool inbound)
{
    size_t n[NODES] = {0}, most = 0;

    for (size_t i = 0; i < m->open.n; i++) {
        const struct move *move = m->open.items[i];
        size_t *count = &n[inbound ? move->in - 1 : move->load.source];

        if (move->kind == STEP_REPLACE && ++*count > most)
            most = *count;
    }
    return most;
}

static void finish_open(struct moves *m)
{
    assert_true(m->open.n > 0);
    while (m->open.n > 0)
        moves_result(m, m->open.items[0], ST_OK, 1);
}

/* Nine nodes can receive, so 180 copies need at least ten rounds. */
static void lost_node_is_repaired_by_all_nodes_with_two_copies_each(void **state)
{
    size_t n_rounds = 0;
    struct moves m;
    struct view v;

    (void)state;
    see_tablets_of_first(&v, 180, LARGE);
    v.t.nodes[0].state = NODE_DOWN;
    view_plan(&v, 0);
    moves_make(&v, &m);
    assert_int_equal(m.n, 180);
    for (; !moves_over(&m); n_rounds++) {
        moves_admit(&m);
        assert_in_range(most_per_node(&m, true), 1, 2);
        assert_in_range(most_per_node(&m, false), 1, 2);
        for (size_t i = 0; i < m.open.n; i++)
            assert_int_not_equal(m.open.items[i]->load.source, 0);
        finish_open(&m);
    }
    assert_in_range(n_rounds, 10, 12);
    moves_fini(&m);
    view_fini(&v);
}

static void small_copies_share_a_node(void **state)
{
    struct moves m;
    struct view v;

    (void)state;
    see_tablets_of_first(&v, 900, MB);
    v.t.nodes[0].state = NODE_DOWN;
    view_plan(&v, 0);
    moves_make(&v, &m);
    moves_admit(&m);
    assert_int_equal(m.open.n, 9 * MOVES_NODE_UNITS);
    moves_fini(&m);
    view_fini(&v);
}

/* All copies go to node 4. The large one is the 17th, and must not wait for those after it. */
static void small_copies_do_not_starve_a_large_one(void **state)
{
    struct moves m;
    struct view v;

    (void)state;
    see_nodes(&v, 100);
    v.t.unmeasured = true;
    for (size_t i = 0; i < 100; i++)
        add_tablet(&v, (node_id[]){2, 1, 3}, i == MOVES_NODE_UNITS ? LARGE : MB);
    for (size_t i = 0; i < NODES; i += REGIONS)
        v.t.nodes[i].state = i == 3 ? NODE_UP : NODE_DOWN;
    view_plan(&v, 0);
    moves_make(&v, &m);
    for (size_t n_done = 0; n_done < MOVE_UNITS_MAX; n_done++) {
        moves_admit(&m);
        assert_int_equal(m.open.n, MOVES_NODE_UNITS - n_done);
        moves_result(&m, m.open.items[0], ST_OK, 1);
    }
    moves_admit(&m);
    assert_int_equal(m.open.items[MOVE_UNITS_MAX]->copied, LARGE);
    moves_fini(&m);
    view_fini(&v);
}

/* L7 */
static void drain_starts_every_transfer_before_a_copy(void **state)
{
    size_t n_transfers = 0;
    struct moves m;
    struct view v;

    (void)state;
    see_tablets_of_first(&v, 2000, MB);
    view_drain(&v, 1, 1);
    view_plan(&v, 1);
    moves_make(&v, &m);
    while (!moves_over(&m)) {
        moves_admit(&m);
        for (size_t i = 0; i < m.open.n; i++)
            n_transfers += m.open.items[i]->kind == STEP_LEAD;
        assert_true(n_transfers == 2000 || most_per_node(&m, true) == 0);
        finish_open(&m);
    }
    assert_int_equal(m.n_done, 4000);
    moves_fini(&m);
    view_fini(&v);
}

static void long_copy_is_pushed_less_often(void **state)
{
    size_t n_pushes = 0;
    struct move *due;
    struct moves m;
    struct view v;

    (void)state;
    see_tablets_of_first(&v, 1, LARGE);
    v.t.nodes[0].state = NODE_DOWN;
    view_plan(&v, 0);
    moves_make(&v, &m);
    moves_admit(&m);
    for (int64_t ms = 1; ms <= 10000; ms += 20)
        if (moves_due(&m, ms * NS_PER_MS, &due, 1) == 1) {
            moves_result(&m, due, ST_RETRY, ms * NS_PER_MS);
            n_pushes++;
        }
    assert_in_range(n_pushes, 20, 40);
    moves_fini(&m);
    view_fini(&v);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lost_node_is_repaired_by_all_nodes_with_two_copies_each),
        cmocka_unit_test(small_copies_share_a_node),
        cmocka_unit_test(small_copies_do_not_starve_a_large_one),
        cmocka_unit_test(drain_starts_every_transfer_before_a_copy),
        cmocka_unit_test(long_copy_is_pushed_less_often),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}

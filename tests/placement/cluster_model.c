/*
 * placement-model NODES TABLETS [ZONES]: the server's planner and scheduler on a large cluster.
 *
 * The cluster has three regions with a voter in each, and grows from three nodes by doubling, while
 * its tablets split. It then gets one more node, loses one, and is balanced again. A copy takes its
 * size at the default --snapshot-rate, plus a second. All results are counts or follow from them.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/rng.h"
#include "base/units.h"
#include "placement/core/moves.h"
#include "placement/core/replica_sets.h"

enum { REGIONS = 3, MIB = 1 << 20, COPY_BYTES_PER_S = 64 * MIB };

struct model {
    struct view view; /* the nodes, the tablets and the last plan */
    struct policy policy;
    size_t n_zones;
    struct rng rng;
};

static void set_nodes(struct model *m, size_t n)
{
    struct topology *t = &m->view.t;

    topology_init(t, n, &m->view.mem);
    for (size_t i = 0; i < n; i++) {
        t->nodes[i].node = (node_id)i + 1;
        (void)snprintf(t->nodes[i].at.region, LOCALITY_NAME_MAX, "r%zu", i % REGIONS);
        (void)snprintf(t->nodes[i].at.zone, LOCALITY_NAME_MAX, "z%zu", i / REGIONS % m->n_zones);
    }
    for (struct plan_tablet *tb = m->view.tablets; tb < m->view.tablets + m->view.n; tb++) {
        tb->preferred = n;
        tb->leader = tb->is.now.at[tb->group % REGIONS].node;
        tb->is.left.n = 0;
    }
}

static void split_until(struct model *m, size_t n)
{
    struct view *v = &m->view;

    for (size_t n_old = v->n; v->n < n; v->n++) {
        v->tablets[v->n] = v->tablets[v->n % n_old];
        v->tablets[v->n].group = v->n + 1;
    }
    for (size_t i = 0; i < v->n; i++)
        v->tablets[i].bytes = rng_between(&m->rng, 384, 640) * MIB;
}

/* Carries the plan out in virtual seconds. */
static int64_t run_moves(const struct view *v, size_t *out_most_open)
{
    struct moves moves;
    int64_t s = 0, *ends;

    moves_make(v, &moves);
    ends = xcalloc(moves.n + 1, sizeof *ends);
    for (*out_most_open = 0; !moves_over(&moves); s++) {
        size_t n_copies = 0;

        moves_admit(&moves);
        for (size_t i = moves.open.n; i-- > 0;) {
            struct move *move = moves.open.items[i];
            int64_t *end = &ends[move - moves.all];

            if (*end == 0)
                *end = s + 1 + (move->copied + COPY_BYTES_PER_S / 2) / COPY_BYTES_PER_S;
            n_copies += move->copied > 0;
            if (s + 1 == *end)
                moves_result(&moves, move, ST_OK, 0);
        }
        *out_most_open = n_copies > *out_most_open ? n_copies : *out_most_open;
    }
    free(ends);
    moves_fini(&moves);
    return s;
}

static void plan(struct model *m, const char *what)
{
    struct view *v = &m->view;
    size_t n_copies = 0, most_open;

    plan_fini(&v->plan);
    plan_make(&v->t, v->tablets, v->n, &v->plan);
    for (size_t i = 0; i < v->plan.n; i++)
        n_copies += v->plan.steps[i].copied > 0;
    (void)printf("%-10s %6zu %8zu %8zu %6zu", what, v->t.n, v->n, n_copies,
                 replica_sets_most_peers(&v->t, v->tablets, v->n));
    if (n_copies > 0 && v->plan.steps[0].reason == REASON_REPAIR) {
        double minutes = (double)run_moves(v, &most_open) / 60;

        (void)printf("  in %.1f minutes, up to %zu at once", minutes, most_open);
    }
    (void)putchar('\n');
}

static void run(struct model *m, size_t n_nodes, size_t n_tablets)
{
    struct view *v = &m->view;

    v->tablets = arena_zalloc(&v->mem, n_tablets * sizeof *v->tablets);
    v->tablets[v->n++] = (struct plan_tablet){
        .group = 1,
        .policy = &m->policy,
        .is.now = {{{0, REPLICA_VOTER}, {1, REPLICA_VOTER}, {2, REPLICA_VOTER}}, REGIONS, REGIONS}};
    (void)printf("%-10s %6s %8s %8s %6s\n", "", "nodes", "tablets", "copies", "peers");
    for (size_t n = REGIONS; n < n_nodes;) {
        n = 2 * n + 1 < n_nodes ? 2 * n + 1 : n_nodes;
        split_until(m, n_tablets * n / n_nodes);
        set_nodes(m, n);
        plan(m, "growth");
    }
    plan(m, "next plan");
    set_nodes(m, n_nodes + 1);
    plan(m, "one more");
    set_nodes(m, n_nodes + 1);
    v->t.nodes[n_nodes / 2].state = NODE_DOWN;
    plan(m, "one lost");
    plan(m, "next plan");
    plan(m, "next plan");
}

int main(int argc, char **argv)
{
    int64_t n_nodes, n_tablets, n_zones = 1;
    struct model m = {.n_zones = 1};
    enum status st;

    if (argc < 3 || argc > 4 ||
        units_number("NODES", argv[1], 6, TOPOLOGY_NODES_MAX - 1, &n_nodes, NULL) != ST_OK ||
        units_number("TABLETS", argv[2], 1000, 10000000, &n_tablets, NULL) != ST_OK ||
        (argc == 4 && units_number("ZONES", argv[3], 1, 100, &n_zones, NULL) != ST_OK)) {
        (void)fputs("usage: placement-model NODES TABLETS [ZONES]\n", stderr);
        return 64;
    }
    m.n_zones = (size_t)n_zones;
    st = policy_parse(bytes_str("voters (r0 1, r1 1, r2 1), survive region"), &m.policy, NULL);
    ASSERT(st == ST_OK);
    rng_seed(&m.rng, 1);
    view_init(&m.view);
    run(&m, (size_t)n_nodes, (size_t)n_tablets);
    view_fini(&m.view);
    return 0;
}

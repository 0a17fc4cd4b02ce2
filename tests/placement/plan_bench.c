/* placement-bench ?NODES TABLETS?: the processor's time and the memory that a plan takes, for a large cluster in several situations. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/rng.h"
#include "base/units.h"
#include "placement/core/plan.h"

enum { REGIONS = 3, ZONES = 3, MIB = 1 << 20, ONE_IN = 100 };

enum situation { BY_CHANCE, NODES_LOST, NODES_JOINED, HOT_SPOTS, NEW_POLICY, SITUATIONS };
static const char *const situations[] = {"replicas and leaders by chance", "one node in 100 lost",
                                         "one node in 100 is new", "one node in 100 is busy",
                                         "a new policy for one tablet in 100"};

struct cluster {
    struct arena mem;
    struct topology t;
    struct policy three, five;
    struct plan_tablet *tablets;
    size_t n;
    struct rng rng;
};

static void make_nodes(struct cluster *c, size_t n, enum situation s)
{
    topology_init(&c->t, n, &c->mem);
    for (size_t i = 0; i < n; i++) {
        struct topology_node *node = &c->t.nodes[i];

        node->node = (node_id)i + 1;
        (void)snprintf(node->at.region, sizeof node->at.region, "r%zu", i % REGIONS);
        (void)snprintf(node->at.zone, sizeof node->at.zone, "z%zu", i / REGIONS % ZONES);
        node->state = s == NODES_LOST && i % ONE_IN == 0 ? NODE_DOWN : NODE_UP;
    }
}

static uint32_t any_node(struct cluster *c, size_t region, enum situation s)
{
    size_t node;

    do
        node = rng_below(&c->rng, c->t.n / REGIONS) * REGIONS + region;
    while (s == NODES_JOINED && node % ONE_IN == 0);
    return (uint32_t)node;
}

static void make_tablet(struct cluster *c, size_t i, enum situation s)
{
    struct plan_tablet *tb = &c->tablets[i];

    *tb = (struct plan_tablet){.group = i + 1,
                               .policy = s == NEW_POLICY && i % ONE_IN == 0 ? &c->five : &c->three,
                               .is.now = {.n = REGIONS, .n_votes = REGIONS},
                               .preferred = c->t.n,
                               .bytes = rng_between(&c->rng, 100, 500) * MIB,
                               .load = {true, 10, 12, false}};
    for (size_t k = 0; k < REGIONS; k++)
        tb->is.now.at[k] = (struct replica){any_node(c, k, s), REPLICA_VOTER};
    tb->leader = tb->is.now.at[i % REGIONS].node;
    if (s == HOT_SPOTS && tb->leader % ONE_IN == 0 && i % 10 == 0)
        tb->load = (struct tablet_load){true, 1000, 1100, false};
}

static void plan(struct cluster *c, const char *what)
{
    int64_t began = thread_cpu_ns();
    struct rusage used;
    struct plan p;

    plan_make(&c->t, c->tablets, c->n, &p);
    (void)getrusage(RUSAGE_SELF, &used); /* cannot fail */
    (void)printf("%-36s %8zu steps  %6.2f s  %5ld MB at most so far\n", what, p.n,
                 (double)(thread_cpu_ns() - began) / NS_PER_S, used.ru_maxrss / 1024);
    plan_fini(&p);
}

static void measure(size_t n_nodes, size_t n_tablets, enum situation s)
{
    struct cluster c = {.tablets = xcalloc(n_tablets, sizeof *c.tablets), .n = n_tablets};
    enum status st =
        policy_parse(bytes_str("voters (r0 1, r1 1, r2 1), survive region"), &c.three, NULL);

    ASSERT(st == ST_OK);
    st = policy_parse(bytes_str("voters (r0 2, r1 2, r2 1), leaders (r0), survive region"), &c.five,
                      NULL);
    ASSERT(st == ST_OK);
    arena_init(&c.mem, 0);
    rng_seed(&c.rng, 1);
    make_nodes(&c, n_nodes, s);
    for (size_t i = 0; i < n_tablets; i++)
        make_tablet(&c, i, s);
    plan(&c, situations[s]);
    plan(&c, "  and the next plan");
    free(c.tablets);
    arena_fini(&c.mem);
}

int main(int argc, char **argv)
{
    int64_t n_nodes = 1000, n_tablets = 1000000;

    if (argc != 1 &&
        (argc != 3 ||
         units_number("NODES", argv[1], 18, TOPOLOGY_NODES_MAX, &n_nodes, NULL) != ST_OK ||
         units_number("TABLETS", argv[2], 1, 10000000, &n_tablets, NULL) != ST_OK)) {
        (void)fputs("usage: placement-bench [NODES TABLETS]\n", stderr);
        return 64;
    }
    for (int s = 0; s < SITUATIONS; s++)
        measure((size_t)n_nodes, (size_t)n_tablets, (enum situation)s);
    return 0;
}

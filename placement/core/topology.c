#include "placement/core/topology.h"

#include <string.h>

const char *node_state_name(enum node_state s)
{
    static const char *const names[] = {"up", "draining", "away", "stuck", "down", "refused"};

    return names[s];
}

const char *replica_kind_name(enum replica_kind k)
{
    static const char *const names[] = {"voter", "witness", "read replica"};

    return names[k];
}

void topology_init(struct topology *t, size_t n, struct arena *mem)
{
    const struct delay unknown = {-1, -1};

    *t = (struct topology){.n = n};
    t->nodes = arena_zalloc(mem, n * sizeof *t->nodes);
    t->rtts = arena_alloc(mem, n * n * sizeof *t->rtts);
    for (size_t i = 0; i < n; i++)
        t->nodes[i] = (struct topology_node){.address = "",
                                             .replicas = -1,
                                             .leaders = -1,
                                             .bytes = -1,
                                             .clock_ns = -1,
                                             .sync = unknown};
    for (size_t i = 0; i < n * n; i++)
        t->rtts[i] = i % (n + 1) == 0 ? (struct delay){0, 0} : unknown; /* to itself, or not */
}

size_t topology_find(const struct topology *t, node_id node)
{
    size_t i = 0;

    while (i < t->n && t->nodes[i].node != node)
        i++;
    return i;
}

bool topology_has_region(const struct topology *t, const char *region)
{
    for (size_t i = 0; i < t->n; i++)
        if (strcmp(t->nodes[i].at.region, region) == 0)
            return true;
    return false;
}

int topology_tablet_by_group(const void *a, const void *b)
{
    const struct topology_tablet *x = a, *y = b;

    return (x->group > y->group) - (x->group < y->group);
}

void topology_note_drained(struct topology *t)
{
    for (size_t i = 0; i < t->n; i++)
        if (t->nodes[i].drained && t->nodes[i].state == NODE_UP)
            t->nodes[i].state = NODE_DRAINING;
}

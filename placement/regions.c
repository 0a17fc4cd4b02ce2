#include "placement/regions.h"

#include <stdlib.h>

#include "base/check.h"

static uint32_t number_of(struct regions *r, const char *text)
{
    struct locality at;
    size_t i = 0;

    if (locality_parse(text, &at, NULL) != ST_OK)
        return 0;
    while (i < r->n_known && !locality_same(&r->known[i], &at, DOMAIN_REGION))
        i++;
    if (i == STORE_NODES_MAX)
        return 0;
    if (i == r->n_known)
        r->known[r->n_known++] = at;
    return (uint32_t)i + 1;
}

static int by_node(const void *a, const void *b)
{
    const struct region_member *x = a, *y = b;

    return (x->node > y->node) - (x->node < y->node);
}

void regions_refresh(struct regions *r, struct store *s)
{
    struct store_node *nodes = xmalloc(STORE_NODES_MAX * sizeof *nodes);

    r->n_members = store_nodes(s, nodes, STORE_NODES_MAX);
    for (size_t i = 0; i < r->n_members; i++)
        r->members[i] = (struct region_member){nodes[i].node, number_of(r, nodes[i].locality)};
    qsort(r->members, r->n_members, sizeof *r->members, by_node);
    free(nodes);
}

uint32_t regions_of(const struct regions *r, node_id node)
{
    const struct region_member *m = bsearch(&(struct region_member){.node = node}, r->members,
                                            r->n_members, sizeof *m, by_node);

    return m != NULL ? m->region : 0;
}

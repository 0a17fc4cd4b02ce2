#include "txn/rpc/route.h"

#include "base/key_span.h"
#include "storage/store.h"
#include "txn/rpc/route_fetch.h"
#include "txn/rpc/route_table.h"

void routes_init(struct routes *r, struct store *s, node_id self, struct metrics *metrics)
{
    *r = (struct routes){.store = s,
                         .self = self,
                         .known = route_table_new(ROUTES_MAX),
                         .fetch = route_fetch_new(metrics)};
}

void routes_fini(struct routes *r)
{
    route_fetch_free(r->fetch);
    route_table_free(r->known);
}

bool route_covers(const struct tablet_range *r, struct bytes key, bool below)
{
    if (!below)
        return range_holds(r, key);
    return key_before_end(r->start, key) && !key_end_below(r->end, key);
}

static struct route with_bytes(const struct route *found, struct arena *mem)
{
    struct route out = *found;

    out.range.start = mem == NULL ? bytes_of(NULL, 0) : arena_copy(mem, out.range.start);
    out.range.end = mem == NULL ? bytes_of(NULL, 0) : arena_copy(mem, out.range.end);
    return out;
}

struct route routes_of(struct group *g)
{
    return (struct route){*tablet_range(group_tablet(g)), group_number(g), group_leader(g),
                          group_is_member(g)};
}

/* What others have said of the key is later than what a replica here says that has not applied a split yet. */
static bool is_newer(const struct route *known, const struct route *here)
{
    return !here->here || known->range.generation > here->range.generation;
}

struct route routes_find(struct routes *r, struct bytes key, bool below, struct arena *mem)
{
    struct group *g = below ? store_group_below(r->store, key) : store_group_at(r->store, key);
    struct route known = route_table_find(r->known, key, below, mem), out = {0};

    if (g != NULL) {
        out = routes_of(g);
        if (!out.here) /* no data, or none yet: what it takes for its range is only how a database begins */
            out = (struct route){.leader = out.leader};
    }
    if (known.group == 0 || !is_newer(&known, &out))
        return with_bytes(&out, mem);
    if (known.leader == r->self) /* it led; whoever leads here needs no route */
        known.leader = 0;
    return known;
}

struct route routes_of_group(struct routes *r, group_id group, struct arena *mem)
{
    struct group *g = store_group(r->store, group);
    struct route here = g != NULL ? routes_of(g) : (struct route){0};

    return here.here && !here.range.none ? with_bytes(&here, mem)
                                         : route_table_of_group(r->known, group, mem);
}

node_id routes_leader_of(struct routes *r, group_id group)
{
    struct group *g = store_group(r->store, group);
    node_id leader;

    if (g != NULL && group_is_member(g))
        return group_leader(g);
    leader = route_table_of_group(r->known, group, NULL).leader;
    return leader != r->self ? leader : 0;
}

void routes_learn(struct routes *r, const struct route *hint)
{
    route_table_put(r->known, hint);
}

void routes_confirm(struct routes *r, struct bytes key, bool below, group_id group, node_id leader)
{
    route_table_confirm(r->known, key, below, group, leader);
}

void routes_doubt(struct routes *r, group_id group, node_id leader)
{
    route_table_doubt(r->known, group, leader);
}

node_id routes_anybody(struct routes *r, unsigned n)
{
    node_id nodes[STORE_NODES_MAX];
    size_t n_nodes = store_node_ids(r->store, nodes);

    for (size_t i = 0; i < n_nodes; i++) {
        node_id node = nodes[(n + i) % n_nodes];

        if (node != r->self)
            return node;
    }
    return 0;
}

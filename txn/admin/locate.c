#include "txn/admin/locate.h"

#include "txn/space_int.h"

enum txn_located txn_locate(struct txn_space *s, struct bytes key, struct arena *mem,
                            struct txn_location *out)
{
    struct route route;

    if (space_leads(s, key) != NULL)
        return TXN_LED_HERE;
    route = routes_find(&s->routes, key, false, mem);
    if (route.group == 0 || route.leader == 0 || route.leader == s->o.node ||
        !range_holds(&route.range, key))
        return TXN_LEADER_UNKNOWN;
    *out = (struct txn_location){route.leader, route.range.start, route.range.end};
    return TXN_LED_ELSEWHERE;
}

struct txn_leader txn_locate_tablet(struct txn_space *s, group_id tablet)
{
    return (struct txn_leader){tablet, tablet != 0 ? routes_leader_of(&s->routes, tablet) : 0};
}

struct txn_leader txn_locate_writes(struct txn *t)
{
    struct route route = {0};
    struct record_write *first;
    struct arena mem;
    size_t n;

    arena_init(&mem, 0);
    if (t->has_writes &&
        wbuf_slice(&t->writes, bytes_of(NULL, 0), 1, 1, &mem, &first, &n, NULL) == ST_OK && n > 0)
        route = routes_find(&t->s->routes, first->key, false, NULL);
    arena_fini(&mem);
    return (struct txn_leader){route.group, route.group != 0 ? route.leader : 0};
}

const char *txn_locality_of(struct txn_space *s, node_id node, struct arena *mem)
{
    node_id ids[STORE_NODES_MAX];
    size_t n = store_node_ids(s->o.store, ids);
    struct store_node *all = arena_alloc(mem, n * sizeof *all);

    n = store_nodes(s->o.store, all, n);
    for (size_t i = 0; i < n; i++)
        if (all[i].node == node)
            return all[i].locality;
    return "";
}

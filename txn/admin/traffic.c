#include "txn/admin/traffic.h"

#include "txn/core/load_hot.h"
#include "txn/range/leader_int.h"
#include "txn/space_int.h"

struct txn_traffic txn_tablet_traffic(struct group *g, struct arena *mem)
{
    struct leader *l = space_leader(g);
    struct txn_traffic t = {0};

    if (leader_term(l) == 0)
        return t;
    t.rates = load_rates(leader_load(l));
    t.hot_key_per_s = load_hot_key(leader_load(l), mem, &t.hot_key);
    return t;
}

size_t txn_tablet_origins(struct group *g, uint32_t out[static ORIGINS_SAMPLED])
{
    return origins_take(&space_leader(g)->origins, out);
}

void txn_tablet_guard_region(struct group *g, bool guards)
{
    atomic_store_explicit(&space_leader(g)->guards_region, guards, memory_order_relaxed);
}

bool txn_tablet_guards_region(struct group *g)
{
    return atomic_load_explicit(&space_leader(g)->guards_region, memory_order_relaxed);
}

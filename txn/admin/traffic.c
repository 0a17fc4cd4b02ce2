#include "txn/admin/traffic.h"

#include "txn/core/load_hot.h"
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

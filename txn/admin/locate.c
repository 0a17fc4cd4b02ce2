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

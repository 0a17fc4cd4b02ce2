#include "storage/group/group_origin.h"

#include "storage/group/group_int.h"
#include "storage/store.h"

struct group *group_parent(const struct group *g)
{
    return g->split_from == 0 ? NULL : store_group(g->store, g->split_from);
}

/* The log continues its parent's numbering, and every leader that served has an entry in it. */
bool group_leads_first(const struct group *g)
{
    return g->split_from != 0 && paxos_lead_first(g->paxos) == g->split_slot + 1;
}

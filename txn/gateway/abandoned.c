#include "txn/gateway/abandoned.h"

#include <string.h>

#include "base/check.h"
#include "txn/space_int.h"

bool abandoned_has(const struct abandoned *set, node_id node)
{
    for (uint32_t i = 0; i < set->n; i++)
        if (set->nodes[i] == node)
            return true;
    return false;
}

void abandoned_add(struct abandoned *set, node_id node, struct txn_space *s, struct txn_id id)
{
    ASSERT(node != 0);
    if (abandoned_has(set, node))
        return;
    if (set->n == ABANDONED_MAX) {
        space_release(s, set->nodes[0], 0, id);
        set->n--;
        memmove(set->nodes, set->nodes + 1, set->n * sizeof *set->nodes);
    }
    set->nodes[set->n++] = node;
}

void abandoned_release(struct abandoned *set, struct txn_space *s, struct txn_id id)
{
    /* No tablet is named: it may have been split before the request arrived. */
    for (uint32_t i = 0; i < set->n; i++)
        space_release(s, set->nodes[i], 0, id);
    set->n = 0;
}

#include "base/neighbours.h"

#include <string.h>

void neighbours_init(struct neighbours *nb, node_id self)
{
    *nb = (struct neighbours){.self = self};
}

void neighbours_consider(struct neighbours *nb, node_id node)
{
    enum { MIDDLE = NEIGHBOURS_MAX / 2 };
    uint32_t offset = node - nb->self, *all = nb->offsets;
    size_t i = nb->n;

    if (offset == 0)
        return;
    for (; i > 0 && all[i - 1] > offset; i--)
        all[i] = all[i - 1];
    all[i] = offset;
    if (nb->n < NEIGHBOURS_MAX)
        nb->n++;
    else /* the one in the middle is the farthest, either way round */
        memmove(&all[MIDDLE], &all[MIDDLE + 1], (NEIGHBOURS_MAX - MIDDLE) * sizeof *all);
}

bool neighbours_have(const struct neighbours *nb, node_id node)
{
    for (size_t i = 0; i < nb->n; i++)
        if (nb->offsets[i] == node - nb->self)
            return true;
    return false;
}

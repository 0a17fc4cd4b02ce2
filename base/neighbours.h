/*
 * neighbours.h - the few nodes that a node talks to all the time, however large the cluster is.
 *
 * If every node told all others of its clock and its health, an idle cluster would cost the square of its size. So the nodes stand in a ring, by number, and each
 * has the nearest ones on either side as neighbours. Two nodes that know the same nodes agree on whether they are neighbours. In a small cluster all are.
 *
 * Pure. Thread: any.
 */
#ifndef MRD_BASE_NEIGHBOURS_H
#define MRD_BASE_NEIGHBOURS_H

#include <stdbool.h>
#include <stddef.h>

#include "base/ids.h"

enum { NEIGHBOURS_MAX = 8 };

static inline bool cluster_is_large(size_t n_other_nodes)
{
    return n_other_nodes > NEIGHBOURS_MAX;
}

/* Of one node. It holds offsets in the ring: from the node on to the other one, modulo 2^32. */
struct neighbours {
    node_id self;
    size_t n;
    uint32_t offsets[NEIGHBOURS_MAX + 1]; /* rising; the last is room to work in */
};

void neighbours_init(struct neighbours *nb, node_id self);
/* Once for each node of the cluster, in any order; for the node itself it does nothing. */
void neighbours_consider(struct neighbours *nb, node_id node);
bool neighbours_have(const struct neighbours *nb, node_id node);

#endif

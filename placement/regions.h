/*
 * regions.h - numbers the regions that the nodes have announced. Thread: its owner's.
 */
#ifndef MRD_PLACEMENT_REGIONS_H
#define MRD_PLACEMENT_REGIONS_H

#include "placement/core/locality.h"
#include "storage/store.h"

struct regions {                            /* zeroed memory is fine */
    struct locality known[STORE_NODES_MAX]; /* one of each region, which keeps its number */
    size_t n_known;
    struct region_member {
        node_id node;
        uint32_t region;
    } members[STORE_NODES_MAX];
    size_t n_members;
};

void regions_refresh(struct regions *r, struct store *s);
/* Returns a number from 1 on, or 0 if the node's region is not known. */
uint32_t regions_of(const struct regions *r, node_id node);

#endif

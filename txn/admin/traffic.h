/*
 * traffic.h - the recent requests to a tablet that this node leads, for monitoring. Thread: any.
 */
#ifndef MRD_TXN_ADMIN_TRAFFIC_H
#define MRD_TXN_ADMIN_TRAFFIC_H

#include "txn/core/load.h"

struct group;

struct txn_traffic {
    struct load_rates rates;
    uint64_t hot_key_per_s; /* as load_hot_key(); 0 if no key dominates */
    struct bytes hot_key;   /* in mem */
};

/* Returns zeroes if this node does not lead the group. */
struct txn_traffic txn_tablet_traffic(struct group *g, struct arena *mem);

#endif

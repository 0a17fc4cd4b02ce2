/*
 * traffic.h - the recent requests to a tablet that this node leads. Thread: any.
 */
#ifndef MRD_TXN_ADMIN_TRAFFIC_H
#define MRD_TXN_ADMIN_TRAFFIC_H

#include "txn/core/load.h"
#include "txn/core/origins.h"

struct group;

struct txn_traffic {
    struct load_rates rates;
    uint64_t hot_key_per_s; /* as load_hot_key(); 0 if no key dominates */
    struct bytes hot_key;   /* in mem */
};

/* Returns zeroes if this node does not lead the group. */
struct txn_traffic txn_tablet_traffic(struct group *g, struct arena *mem);
/* Samples the gateways of the locks and commits since the last call. Returns how many. */
size_t txn_tablet_origins(struct group *g, uint32_t out[static ORIGINS_SAMPLED]);
/* Whether balancing must leave the leader in this node's region, because of its clients. */
void txn_tablet_guard_region(struct group *g, bool guards);
bool txn_tablet_guards_region(struct group *g);

#endif

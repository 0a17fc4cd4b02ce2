/*
 * health.h - a node that is many times slower than the others hands over what it leads.
 *
 * Twice a second this node measures what a piece of work takes, delays of the scheduler included, a sync of its log, and round trips, and tells all others; core/gray.h
 * judges. While it is slow it hands over all that it leads to voters that are not, within 5 s of the first slow sync, and gets nothing back, preferred or not (store_set_slow).
 *
 * Threads: one steps health_round; any asks.
 */
#ifndef MRD_PLACEMENT_HEALTH_H
#define MRD_PLACEMENT_HEALTH_H

#include "base/log.h"
#include "placement/core/gray.h"
#include "storage/store.h"

struct health;

struct health_options {
    struct store *store; /* borrowed, as all below */
    struct rpc *rpc;
    node_id node;
    struct logger *log;
    struct metrics *metrics;
    struct faults *faults; /* "health.blind" skips the measurements; may be NULL */
};
struct health *health_new(const struct health_options *opts); /* before rpc_start */
int64_t health_round(struct health *h); /* returns how long to pause until the next, in ns */
void health_free(struct health *h);     /* after rpc_close; NULL is fine */

/* What a node says of itself. */
struct gray_verdict health_of(struct health *h, node_id node);

#endif

/*
 * replica_sets.h - proposes a placement in which each node shares tablets with few others (L14).
 *
 * A *replica set* is the nodes of a tablet, and a node's *peers* are the other nodes of its sets.
 * With few peers, messages for a peer can be batched, and two lost nodes rarely share a tablet.
 * With too few, a repair has few senders. This is copyset placement, except that the sets are
 * chosen from those in use, so that no state is stored and most replicas stay. Pure.
 */
#ifndef MRD_PLACEMENT_REPLICA_SETS_H
#define MRD_PLACEMENT_REPLICA_SETS_H

#include "placement/core/places.h"
#include "placement/core/plan.h"

enum { REPLICA_SETS_PEERS_MAX = 20 };

/* Returns the largest number of peers that a node has. */
size_t replica_sets_most_peers(const struct topology *t, const struct plan_tablet *tablets,
                               size_t n);

struct replica_sets_input {
    const struct places *places;
    const struct plan_tablet *tablets; /* for their sizes and the replicas that they once had */
    size_t n;
    /* Returns whether the tablet may be moved, and its policy would leave it in that layout. */
    bool (*may_have)(void *arg, size_t tablet, const struct layout *layout);
    void *arg;
};

/* Changes the tablets' present layouts into ones with few peers and with even bytes, as far as it
 * can. Each replica stays in its region. False: the result would have too many peers. */
bool replica_sets_propose(const struct replica_sets_input *in, struct layout *io_layouts);

#endif

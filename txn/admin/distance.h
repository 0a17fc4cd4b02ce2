/*
 * distance.h - how far away the other nodes are, for bounds that must cover round trips.
 * Thread: any.
 */
#ifndef MRD_TXN_ADMIN_DISTANCE_H
#define MRD_TXN_ADMIN_DISTANCE_H

#include <stdint.h>

struct txn_space;

enum { TXN_DISTANT_NS = 5000000 }; /* the shortest round trip that counts as distance */

/* Returns the smoothed round-trip time to the farthest node, or 0 if none is known. */
int64_t txn_farthest_rtt_ns(const struct txn_space *s);

#endif

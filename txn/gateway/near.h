/*
 * near.h - lets a caller announce that one read will be followed by another (T22).
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_NEAR_H
#define MRD_TXN_GATEWAY_NEAR_H

#include "txn/txn.h"

/* A read that begins at `key` will be followed by one at or above `next`. If they take no locks and
 * both keys lie in one tablet that another node leads, the first may already use the replica on
 * this node, which saves a request. Never changes a result. */
void txn_expect_read(struct txn *t, struct bytes key, struct bytes next, enum txn_lock lock);
/* If both keys lie in one replica here, asks its leader in the background, so that the replica can
 * serve the transaction's later reads. */
void txn_ready_replica(struct txn *t, struct bytes key, struct bytes next);

struct leader;
struct txn_space;

/* If this node's replica of the tablet cannot be read at `t` yet, asks the leader in the background
 * how far it must apply. The key lies in the tablet. */
void space_ready_replica(struct txn_space *s, struct leader *l, struct bytes key, tstamp t);

#endif

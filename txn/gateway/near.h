/*
 * near.h - lets a caller announce that one read will be followed by more (T22).
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_NEAR_H
#define MRD_TXN_GATEWAY_NEAR_H

#include "txn/txn.h"

/* The read that begins at `key` is not the transaction's last. If it takes no locks and another
 * node leads the key, it may use the replica on this node, as later reads do. Never changes a
 * result. */
void txn_expect_more_reads(struct txn *t, struct bytes key, enum txn_lock lock);

#endif

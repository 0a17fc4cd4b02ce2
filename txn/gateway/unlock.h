/*
 * unlock.h - releases locks by their savepoint number (T37). For txn/ only.
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_UNLOCK_H
#define MRD_TXN_GATEWAY_UNLOCK_H

#include "txn/txn.h"

/* Returns whether the transaction's state and the cluster version allow txn_unlock_from(). */
bool txn_may_unlock(const struct txn *t);
/* Releases the locks whose number is at least `since`, except in the tablets of `kept`. Returns
 * false if it knows that some stay. */
bool txn_unlock_from(struct txn *t, uint32_t since, const group_id *kept, size_t n_kept);

#endif

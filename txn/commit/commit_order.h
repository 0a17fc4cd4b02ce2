/*
 * commit_order.h - lets a transaction commit behind one that is proposed and not yet chosen (T50).
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_COMMIT_COMMIT_ORDER_H
#define MRD_TXN_COMMIT_COMMIT_ORDER_H

#include "txn/txn.h"

/* Where a commit was proposed. */
struct commit_position {
    group_id group;
    uint64_t term; /* 0: nowhere */
    tstamp ts;
};

/* Returns the position of a commit for which txn_commit_leave() has just returned true. */
struct commit_position txn_commit_position(const struct txn *t);
/* Makes the read-write transaction see the writes of that commit. txn_commit_leave() then proposes
 * it only in the same group and term, and no other call may commit it. */
void txn_follow(struct txn *t, struct commit_position earlier);
/* Lifts that condition, once the earlier commit is known to have succeeded. */
void txn_stop_following(struct txn *t);
/* Ends a transaction whose txn_commit_leave() followed a proposal that is known never to be chosen,
 * or returned false while it followed one. Nothing is sent again, and `told` no longer runs. */
void txn_commit_abandon(struct txn *t);

#endif

/*
 * key_fence.h - finds the rows that refer to a key without locking ranges (T30).
 *
 * A transaction that writes a reference holds TXN_LOCK_KEY_SHARE on the referenced key. So the
 * holder of TXN_LOCK_KEY_UPDATE sees all references in any snapshot that is at or above the commit
 * timestamps of the earlier holders. This module takes the locks and finds such a timestamp. The
 * caller must write the keys too, which orders later holders after its commit.
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_KEY_FENCE_H
#define MRD_TXN_GATEWAY_KEY_FENCE_H

#include "txn/txn.h"

/* Says that the transaction makes keys referable. Until it commits, others remove those keys
 * without TXN_LOCK_KEY_UPDATE, and only a lock on the whole row holds them off. */
void txn_fence_refer_early(struct txn *t);
/* Returns the lock that the transaction needs on a key to which it refers. */
enum txn_lock txn_fence_reference_lock(const struct txn *t);

/* Locks ascending keys with TXN_LOCK_KEY_UPDATE, and overwrites them. *out_ts is the timestamp of a
 * snapshot that shows all references to them. It is 0 at cluster version 1, where the caller must
 * look for references with locking reads. */
enum status txn_fence_keys(struct txn *t, struct mvcc_item *keys, size_t n, struct arena *mem,
                           tstamp *out_ts, struct err *err) MRD_CHECKED;
/* Returns whether the transaction has read a version above that timestamp. */
bool txn_fence_is_behind(const struct txn *t, tstamp ts);
/* Advances such a timestamp, so that it also shows all versions that the transaction has read. */
enum status txn_fence_advance(struct txn *t, tstamp *io_ts, struct err *err) MRD_CHECKED;

/* Makes TXN_LOCK_LOOSE read at `ts`. Returns the previous timestamp, which the caller must restore
 * before it makes any other read that takes no lock. */
tstamp txn_fence_read_at(struct txn *t, tstamp ts);
/* Must follow such reads. Orders the transaction's commit after every version that they saw. */
enum status txn_fence_finish(struct txn *t, struct err *err) MRD_CHECKED;

#endif

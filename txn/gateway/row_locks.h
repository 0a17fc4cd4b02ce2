/*
 * row_locks.h - lets the weak isolation levels wait where PostgreSQL does (T35 to T37).
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_ROW_LOCKS_H
#define MRD_TXN_GATEWAY_ROW_LOCKS_H

#include "txn/txn.h"

/* Returns whether the isolation level and the cluster version allow TXN_LOCK_AWAIT and the three
 * that follow it. */
bool txn_can_await(const struct txn *t);

/* Must precede the write of a new row. If the transaction has deleted another row at that key,
 * those who wait for the old row will not take the new one for it. */
enum status txn_begin_row(struct txn *t, struct bytes key, struct err *err) MRD_CHECKED;

/* Releases the locks that reads have taken since the savepoint. The caller relies on none of
 * them any more, and goes back to this savepoint or an earlier one before it reads or commits.
 * Locks may stay. Returns false if they are known to, as under SERIALIZABLE. */
bool txn_unlock_since(struct txn *t, size_t savepoint);

/* Returns whether the transaction may have written anything since it gave the mark. */
uint64_t txn_write_mark(const struct txn *t);
bool txn_wrote_after(const struct txn *t, uint64_t mark);

#endif

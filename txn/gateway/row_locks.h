/*
 * row_locks.h - lets the weak isolation levels wait where PostgreSQL does (T35 to T37).
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_ROW_LOCKS_H
#define MRD_TXN_GATEWAY_ROW_LOCKS_H

#include "txn/txn.h"

/* Returns whether the cluster version lets locks have terms. */
bool txn_has_lock_terms(const struct txn *t);
/* Returns whether the isolation level and the cluster version allow TXN_LOCK_AWAIT and the three
 * that follow it. */
bool txn_can_await(const struct txn *t);

/* Returns the id by which leaders name the holder of its locks. Unlike txn_id_of(), it stays. */
struct txn_id txn_lock_id_of(const struct txn *t);

/* Like txn_lock_key(), for a key that is never written, and txn_unlock_since() may release it. */
enum status txn_lock_name(struct txn *t, struct bytes key, enum txn_lock lock,
                          struct err *err) MRD_CHECKED;
/* Before the first row of a scan with TXN_LOCK_SHARED: its locks will exclude writers, but not
 * those who only lock rows at a weak level (T39). */
void txn_scan_admit_lockers(struct txn_scan *sc);

/* Like txn_validate(), but the earlier reads are locked only with the next lock or write, which may
 * save a call (T19). */
void txn_end_snapshot(struct txn *t);

/* Must precede the write of a new row. If the transaction has deleted another row at that key,
 * those who wait for the old row will not take the new one for it. */
enum status txn_begin_row(struct txn *t, struct bytes key, struct err *err) MRD_CHECKED;

/* The transaction has locked these rows in order to write them. Of those that it has not written,
 * the leaders are told so, and then treat them as locked FOR UPDATE (T42). The items, at most
 * TXN_GETS_MAX, must be in key order, and are overwritten. */
enum status txn_leave_unwritten(struct txn *t, struct mvcc_item *items, size_t n, struct arena *mem,
                                struct err *err) MRD_CHECKED;

/* Releases the locks that reads have taken since the savepoint. The caller relies on none of
 * them any more, and goes back to this savepoint or an earlier one before it reads or commits.
 * Locks may stay, and do under SERIALIZABLE. Returns false if it knows that some do. */
bool txn_unlock_since(struct txn *t, size_t savepoint);

/* Returns whether the transaction may have written anything since it gave the mark. */
uint64_t txn_write_mark(const struct txn *t);
bool txn_wrote_after(const struct txn *t, uint64_t mark);

#endif

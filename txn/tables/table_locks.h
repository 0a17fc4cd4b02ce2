/*
 * table_locks.h - locks on whole tables, which order schema changes with writers (T38).
 *
 * A lock is recorded only at its transaction's gateway, so a weak one costs no message. Whoever
 * wants a strong one posts a barrier at all gateways, and waits until none has a conflicting lock.
 * Locks end with the transaction. A gateway that stays silent is passed over, so they prevent
 * aborts, but correctness must not depend on them. Below cluster version 3 nobody waits.
 *
 * A wait ends like one for a row: by a cancel, the deadline, the lock timeout or a deadlock.
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_TABLES_TABLE_LOCKS_H
#define MRD_TXN_TABLES_TABLE_LOCKS_H

#include "txn/core/table_lock.h"
#include "txn/txn.h"

/* Takes weak locks. Sets *out_stale if the schema may have changed between the transaction's lease
 * and the locks: the caller must then renew the lease, plan again and call again. */
enum status txn_lock_tables(struct txn *t, const struct table_lock *locks, size_t n,
                            bool *out_stale, struct err *err) MRD_CHECKED;

/* Returns false if no weak lock would have to wait at this gateway now. */
bool txn_space_has_barriers(struct txn_space *s);

/* Before the first lock: nobody waits for the transaction's weak locks, so a change aborts it. */
void txn_give_way_at_tables(struct txn *t);

/* While this is set, an abort is repeated unseen by the client. So a transaction that waits for a
 * table is the victim of any deadlock that it is part of. Lest it starve, only so many attempts
 * should say so. */
enum { TABLE_REPEATS_MAX = 10 };
void txn_set_repeatable(struct txn *t, bool can_repeat);
/* Makes a transaction that has locked nothing as young as a new one, so that it also loses the
 * deadlocks in which it waits for a row. */
void txn_forget_age(struct txn *t);

enum table_queueing {
    TABLE_QUEUES, /* later transactions wait behind the request, however long it waits */
    TABLE_YIELDS  /* it lets them pass while it waits for a long transaction */
};

/* Takes strong locks, all at once. *out_passed_over (may be NULL): a gateway was silent. */
enum status txn_exclude_tables(struct txn *t, const struct table_lock *locks, size_t n,
                               enum table_queueing queueing, bool *out_passed_over,
                               struct err *err) MRD_CHECKED;
/* Records a lock without a wait: a weak one, or one on a table that nobody else can see. */
void txn_record_table_lock(struct txn *t, struct table_lock lock);
/* Returns whether the transaction has this lock, or a stronger one. */
bool txn_has_table_lock(const struct txn *t, struct table_lock lock);
bool txn_has_strong_table_lock(const struct txn *t);

/* txn_unlock_tables() releases the locks that were taken after the mark; with 0, all of them. */
size_t txn_table_mark(const struct txn *t);
void txn_unlock_tables(struct txn *t, size_t mark);
/* Stops at the latest strong lock, for a caller who keeps the locks on rows that came with it. */
void txn_unlock_weak_tables(struct txn *t, size_t mark);
/* Returns the lock that was taken at this mark. */
struct table_lock txn_table_lock_at(const struct txn *t, size_t mark);

/* Lets the caller give up table locks for as long as a request waits for a row (T43). */
struct table_loan {
    /* A request waits, and deadlock detection is about to follow that wait. Sets is_out if it has
     * released locks. */
    void (*lend)(struct table_loan *loan);
    /* A request has ended while is_out, or a write is next. Only before a write must the loan end.
     * An error is the request's or the write's, and leaves the transaction usable. */
    enum status (*reclaim)(struct table_loan *loan, bool writes, struct err *err);
    bool is_out;
};

/* Borrows the loan, which may be NULL, and returns the one before. */
struct table_loan *txn_set_table_loan(struct txn *t, struct table_loan *loan);

#endif

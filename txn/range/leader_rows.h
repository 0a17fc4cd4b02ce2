/*
 * leader_rows.h - what the weak isolation levels need of a leader to wait as PostgreSQL does, and
 * no longer: rows that have left their keys (T35), waits that keep no lock (T36), and savepoints
 * (T37). The calls answer or park as those of leader.h do.
 *
 * Threads: any.
 */
#ifndef MRD_TXN_RANGE_LEADER_ROWS_H
#define MRD_TXN_RANGE_LEADER_ROWS_H

#include "txn/range/leader.h"

/* The claims of T36. Those of T35 are timestamps, and so positive. CLAIM_NEW_KEY only marks a lock
 * for leader_awaits_passers(); nothing is released by it. */
enum { CLAIM_AWAIT = -1, CLAIM_IF_ABSENT = -2, CLAIM_NEW_KEY = -3 };
/* A uniqueness check that has locked an existing row normally lets go of it within this time. */
enum { KEY_CHECK_MS = 500 };

/* Returns whether T35 applies to the transaction. */
bool leader_tells_rows_apart(const struct leader *l, const struct leader_ref *ref);
/* Looks at the versions of item->key in (after, newest] for the first that has deleted or moved its
 * row. ST_NOTFOUND: there is one; item->ts is its timestamp, and item->moved the row's new key or
 * empty. ST_OK leaves the item as it is. */
enum status leader_row_survives(struct leader *l, struct mvcc_item *item, tstamp after,
                                tstamp newest, struct arena *mem, struct err *err) MRD_CHECKED;
/* As that, for applied versions only, of a row whose lock another transaction holds. */
enum status leader_locked_row_survives(struct leader *l, struct mvcc_item *item, tstamp after,
                                       struct arena *mem, struct err *err) MRD_CHECKED;
/* The commit is applied. Those who wait for a row that it has deleted or moved ask again, since the
 * lock may have gone to a transaction that puts another row there. */
struct lcommit;
void leader_wake_row_waiters_locked(struct leader *l, const struct lcommit *c);
/* Releases the locks on the key that only requests with ref's claim have asked for. */
enum status leader_drop_claim(struct leader *l, struct leader_ref *ref, struct bytes key,
                              struct err *err) MRD_CHECKED;

struct leader_awaiting {
    struct mvcc_item *items; /* by key */
    size_t n;                /* afterwards those that are answered, at least one */
    struct arena *mem;
    struct mvcc_read *seen;
    unsigned unless; /* enum lock_promise: whose holders are not waited for */
    bool locks_absent;
};
/* Reads the newest versions of the items once no other transaction is writing them. Keys that exist
 * are not locked afterwards. */
enum status leader_await_rows(struct leader *l, struct leader_ref *ref, struct leader_awaiting *io,
                              struct leader_wait *w, struct err *err) MRD_CHECKED;

/* The holder has a lock with a promise. Those who wait there for a writer ask again. */
void leader_wake_awaiters_locked(struct leader *l, const struct lock_owner *holder);
/* T42: the transaction has locked these rows for a write, and has left them as they were. *io_n
 * becomes the number of items that the tablet holds. */
enum status leader_leave_unwritten(struct leader *l, struct leader_ref *ref,
                                   struct mvcc_item *items, size_t *io_n, struct leader_wait *w,
                                   struct err *err) MRD_CHECKED;

/* For a parked request that would give up its lock. If only jobs (T40) and recent uniqueness checks
 * (T36) are in its way, it leaves the queue but stays parked, and the result is true. */
bool leader_awaits_passers(struct leader *l, struct leader_wait *w);

/* Releases the locks whose savepoint is at least `since`, unless a later request has arrived. */
enum status leader_unlock_since(struct leader *l, struct leader_ref *ref, uint32_t since,
                                struct err *err) MRD_CHECKED;

#endif

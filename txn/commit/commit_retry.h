/*
 * commit_retry.h - another attempt at a commit that was aborted while its locks stayed (T32).
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_COMMIT_COMMIT_RETRY_H
#define MRD_TXN_COMMIT_COMMIT_RETRY_H

#include <stdbool.h>

#include "base/status.h"

struct op;
struct txn;

enum { COMMIT_RETRIES_MAX = 32 };

/* Takes the locks that the commit would take. Unlike there, the wait has no bound and takes part in
 * deadlock detection. The requests also bring the routes up to date. */
enum status commit_lock_writes(struct txn *t, struct err *err) MRD_CHECKED;

/* Tells whether an attempt that was aborted for this reason may be followed by another one. */
bool commit_may_retry(const struct txn *t, const struct err *why);
/* Tells whether the next attempt may be aborted to let a schema change through (T8). */
bool commit_may_yield(const struct txn *t);
/* Deducts the wait of an attempt's operation from the lock timeout of later attempts. */
void commit_count_wait(struct txn *t, const struct op *op);
/* Removes the cause of the abort, which is in *io_err; the transaction is open again. On anything
 * but ST_OK the transaction has ended, and *io_err says why. */
enum status commit_prepare_retry(struct txn *t, struct err *io_err) MRD_CHECKED;

#endif

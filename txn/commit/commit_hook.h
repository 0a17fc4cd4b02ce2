/*
 * commit_hook.h - lets the owner of a transaction amend its commit, or rule it out.
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_COMMIT_COMMIT_HOOK_H
#define MRD_TXN_COMMIT_COMMIT_HOOK_H

#include "base/status.h"

struct txn;

/* txn_commit_wait() calls `amend` before each attempt, with the argument of txn_on_schema(). Unlike
 * `renew` it never runs inside another operation, so it may read and write. If it fails, so does
 * the commit. */
void txn_before_commit(struct txn *t, enum status (*amend)(void *arg, struct err *err));
/* Makes every further operation of the transaction, and its commit, fail with this error. */
void txn_doom(struct txn *t, const struct err *why);

#endif

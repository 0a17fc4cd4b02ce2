/*
 * commit_hook.h - lets a transaction add writes after a schema change has interrupted its commit.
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

#endif

/*
 * unchanged.h - locking a span after it was read without locks (T19). Thread: the transaction's.
 */
#ifndef MRD_TXN_UNCHANGED_H
#define MRD_TXN_UNCHANGED_H

#include "txn/txn.h"

/* Takes a shared lock on [start, end), which a SERIALIZABLE transaction has read with
 * TXN_LOCK_LOOSE since txn_look(). ST_ABORT: the span has been written since. After any error the
 * transaction is over. */
enum status txn_lock_unchanged(struct txn *t, struct bytes start, struct bytes end,
                               struct err *err) MRD_CHECKED;

#endif

/*
 * long_waits.h - what a transaction does while one of its requests waits for a lock.
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_LONG_WAITS_H
#define MRD_TXN_GATEWAY_LONG_WAITS_H

#include "txn/txn.h"

struct op;

/* op.waits_long, with the transaction as its argument. Looks for a deadlock (T2), and fails if the
 * transaction has been aborted elsewhere. */
enum status txn_waits_long(void *arg, struct op *op, struct err *err) MRD_CHECKED;
/* A request has ended with `st` in a transaction with a table loan (T43). Returns its result. */
enum status txn_reclaim_tables(struct txn *t, const struct op *op, enum status st,
                               struct err *err) MRD_CHECKED;

#endif

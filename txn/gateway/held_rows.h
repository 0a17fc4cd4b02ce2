/*
 * held_rows.h - rows that a transaction has read under an exclusive lock on another node (T49).
 *
 * Nobody else can change them, so a request that would neither add a lock nor tighten its terms
 * is answered here. Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_HELD_ROWS_H
#define MRD_TXN_GATEWAY_HELD_ROWS_H

#include "txn/rpc/op.h"

enum { HELD_ROWS_MAX = 32, HELD_BYTES_MAX = 64 * 1024 };

/* Keeps what a finished call to another node has read, as far as there is room. */
void held_note(struct txn *t, const struct op *op, enum status st);
/* Returns whether the request is answered, or for GETS its first keys. Needs txn.held. */
bool held_answer(struct txn *t, struct request *rq, struct answer *a, enum status *out_st);
/* Call it before any lock is released or loosened. */
void held_forget(struct txn *t);

#endif

/*
 * op_call.h - sends the request of an operation to another node, and chooses how long the call may
 * take. For txn/rpc/ only. Thread: the operation's.
 */
#ifndef MRD_TXN_RPC_OP_CALL_H
#define MRD_TXN_RPC_OP_CALL_H

#include "txn/rpc/op.h"

enum { OP_WAIT_MS = 200 }; /* how long a leader on another node keeps a request parked */

/* Leaves the operation in OP_CALLED. */
void op_call(struct op *op, node_id node);

/* Keeps the batch of an asynchronous operation, if it has one, from being sent until the operation
 * has run again. Call it before the kick. So operations that are woken together share a message, in
 * whatever order the pool runs them. */
void op_hold_batch(struct op *op);
/* Releases `n` of these holds. */
void op_release_batch(struct op *op, unsigned n);

#endif

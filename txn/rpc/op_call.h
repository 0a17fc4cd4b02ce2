/*
 * op_call.h - sends the request of an operation to another node, and chooses how long the call may
 * take. For op.c only. Thread: the operation's.
 */
#ifndef MRD_TXN_RPC_OP_CALL_H
#define MRD_TXN_RPC_OP_CALL_H

#include "txn/rpc/op.h"

enum { OP_WAIT_MS = 200 }; /* how long a leader on another node keeps a request parked */

/* Leaves the operation in OP_CALLED. */
void op_call(struct op *op, node_id node);

#endif

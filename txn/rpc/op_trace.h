/*
 * op_trace.h - adds an operation's requests and waits to the trace of its statement.
 *
 * Nothing here affects what the operation does. Thread: the operation's.
 */
#ifndef MRD_TXN_RPC_OP_TRACE_H
#define MRD_TXN_RPC_OP_TRACE_H

#include "txn/rpc/leader_times.h"

struct op;
struct op_reply;

struct op_trace {
    /* Of an asynchronous operation. Its creator may set it; otherwise op_start() takes the
     * thread's. An operation that its owner runs always uses the thread's. */
    struct trace_ref to;
    struct request_wait wait; /* start_mono 0: it is neither parked nor paused */
};

bool op_is_traced(const struct op *op);

/* These two enclose an asynchronous operation. */
void op_trace_start(struct op *op);
void op_trace_finish(struct op *op);

void op_trace_park(struct op *op);
void op_trace_pause(struct op *op);
/* Ends the wait that one of those two has begun, if there is one. */
void op_trace_resume(struct op *op);

/* Call it after the operation has acted on the reply. */
void op_trace_reply(const struct op *op, const struct op_reply *r);
/* Records a request or commit that the operation is about to give up, if it has one. */
void op_trace_abandon(const struct op *op, const char *sqlstate);

#endif

/*
 * batch_reply.h - collects the answers to the requests of one message (call_batch.h).
 *
 * The reply is bounded in size and in time: a request that would exceed a bound is answered with
 * WIRE_WAITS, and its gateway sends it again. At least one request of a message makes progress.
 * Thread: any.
 */
#ifndef MRD_TXN_RPC_BATCH_REPLY_H
#define MRD_TXN_RPC_BATCH_REPLY_H

#include "txn/rpc/call_batch.h"
#include "txn/rpc/pool.h"

enum {
    BATCH_REPLY_FULL_BYTES = 1024 * 1024,   /* no further request is started */
    BATCH_REPLY_BYTES_MAX = 4 * 1024 * 1024 /* no further large answer is taken */
};

struct batch_reply;

/* Splits a message of WIRE_VERSION_BATCH. Returns the number of requests, or 0 if it is malformed.
 * The requests point into the message. */
size_t batch_read(struct bytes message, struct bytes out_requests[static CALL_BATCH_MAX],
                  enum call_batch_kind *out_kind);

/* The result frees itself with the last of its n answers. */
struct batch_reply *batch_reply_new(struct txn_space *s, struct rpc_token token,
                                    enum call_batch_kind kind, size_t n);
/* Frees one whose message is refused. NULL is fine. */
void batch_reply_free(struct batch_reply *r);
/* Names the task of request i, which is kicked when it must stop waiting. */
void batch_reply_join(struct batch_reply *r, size_t i, struct task *task);
/* Returns whether a request that has not started must be handed back. */
bool batch_reply_is_full(struct batch_reply *r);
/* Returns whether a request that waits must be handed back. */
bool batch_reply_is_urgent(struct batch_reply *r);
/* Takes the answer to request i. Returns false if it is too large; a small one never is. */
bool batch_reply_put(struct batch_reply *r, size_t i, struct bytes answer);

#endif

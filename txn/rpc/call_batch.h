/*
 * call_batch.h - sends the requests of several operations in one message for each node.
 *
 * A batch changes only how requests travel. Each is served and answered as if it had come alone,
 * except that the answers return together (batch_reply.h). A node of an earlier release refuses the
 * message, and then gets the requests one by one, but still all at once. Thread: any.
 *
 * The message is WIRE_VERSION_BATCH, a byte of flags, and the requests, each with its length. The
 * reply has the answers in the same order. An empty one means that the request must be sent alone.
 */
#ifndef MRD_TXN_RPC_CALL_BATCH_H
#define MRD_TXN_RPC_CALL_BATCH_H

#include "base/rpc.h"

enum {
    CALL_BATCH_MAX = 256,        /* requests in one message */
    CALL_BATCH_START_MS = 200,   /* a request that has not started by then is handed back */
    CALL_SMALL_BYTES = 64 * 1024 /* larger messages go by the bulk channel */
};

enum call_batch_kind {
    CALL_BATCH_ALL,  /* the reply waits for every answer */
    CALL_BATCH_FIRST /* the first answer ends the waits of the other requests */
};

struct call_batch;
struct txn_space;

/* Sends one WIRE_CALL at once, as space_call() does, and counts it. */
void call_send(struct txn_space *s, node_id node, struct bytes payload, int64_t deadline_mono_ns,
               struct rpc_done done);

struct call_batch *call_batch_new(struct txn_space *s, enum call_batch_kind kind);
struct call_batch *call_batch_ref(struct call_batch *b);
void call_batch_unref(struct call_batch *b); /* NULL is fine */

/* Requests that are added between these two calls leave at the second, on the caller's thread.
 * Others leave as soon as the node's pool has run the tasks that were queued before. */
void call_batch_hold(struct call_batch *b);
void call_batch_release(struct call_batch *b);
/* Releases a hold, and leaves the sending to the node's pool. */
void call_batch_release_later(struct call_batch *b);
/* Does what call_send() does. The deadline may be extended. Requests that expect a large answer go
 * by the bulk channel when they share a message. */
void call_batch_add(struct call_batch *b, node_id node, struct bytes request, bool large_answer,
                    int64_t deadline_mono_ns, struct rpc_done done);

#endif

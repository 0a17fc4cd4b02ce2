/*
 * async_op.h - a request of a transaction that runs on the node's pool while its session goes on.
 *
 * The request never touches the transaction, and does not wait for locks: only the session's own
 * requests take part in deadlock detection (T2). So a caller treats every failure alike, and
 * repeats the request with txn_op_run(). Thread: the transaction's.
 */
#ifndef MRD_TXN_ASYNC_OP_H
#define MRD_TXN_ASYNC_OP_H

#include "txn/space_int.h"

/* Lets one thread wait for the first of several requests. */
struct async_group {
    _Atomic int refs;
    struct waker waker; /* called whenever a request of the group ends */
};

struct async_op {
    struct op op;     /* first; op.st is the result once `ended` is set */
    struct arena mem; /* for the request and its answer */
    _Atomic int refs; /* the caller, and the pool while the request runs */
    _Atomic bool ended;
    bool cancelled; /* op.cancel */
    struct waker waker;
    struct async_group *group; /* a reference; or NULL */
};

struct async_group *async_group_new(void);
struct async_group *async_group_ref(struct async_group *g);
void async_group_unref(struct async_group *g); /* NULL is fine */
/* Adds a request that is not running, and in no group, to the group. */
void async_group_add(struct async_group *g, struct async_op *a);

/* Returns a request that is not running. The caller fills in `op` with txn_op_init(). */
struct async_op *async_op_new(void);
/* Starts a request that is not running. It is ended by async_op_cancel(), not by the deadline or
 * cancel flag of the statement. */
void async_op_start(struct async_op *a);
/* The same, but the first steps run on the caller's thread, and the deadline in `op` is kept. */
void async_op_start_here(struct async_op *a);
/* Makes a request that is not running travel in the batch. */
void async_op_use_batch(struct async_op *a, struct call_batch *batch);
/* Waits until the request is not running. Fails if t's statement is cancelled or times out. */
enum status async_op_wait(struct async_op *a, const struct txn *t, struct err *err) MRD_CHECKED;
/* Makes the request end soon. */
void async_op_interrupt(struct async_op *a);
/* The same for a request that is in no group, and waits for that. */
void async_op_cancel(struct async_op *a);
/* Does not wait: a running request is cancelled and frees itself. It must borrow nothing. */
void async_op_free(struct async_op *a);

#endif

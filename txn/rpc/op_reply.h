/*
 * op_reply.h - what an operation waits for: the end of a commit on this node, or an answer from another one. For op.c only.
 *
 * Threads: the operation's, and one that brings the reply, once.
 */
#ifndef MRD_TXN_OP_REPLY_H
#define MRD_TXN_OP_REPLY_H

#include <pthread.h>

#include "storage/waker.h"
#include "txn/rpc/op.h"

/*
 * What comes from elsewhere: the end of a commit that was proposed here, or a message. It may come after the operation has
 * given up waiting, so it is shared by the two, and the last one frees it. An owner that runs its operation itself sleeps on
 * the reply, not on the task: whoever wakes it holds no lock that the woken would want at once.
 */
struct op_reply {
    pthread_mutex_t mu; /* lock 2: op, told */
    struct op *op; /* to be kicked; NULL: it runs itself, or the reply is not wanted any more */
    struct txn_told told; /* fn NULL: nobody is to be told */
    struct txn_space *s;
    struct gate_pass pass; /* of a commit whose owner is away; until 0: none */
    bool ends_pass;        /* whoever brought the reply ends that pass */
    struct waker waker;    /* the owner of an operation that runs itself */
    _Atomic unsigned refs;
    bool here; /* the end of a commit on this node; otherwise a message */
    enum request_kind request;
    int64_t started_mono;   /* 0: the operation is not traced */
    _Atomic bool finished;  /* what follows is filled */
    int64_t ended_mono;     /* if it is traced */
    int64_t commit_wait_ns; /* of a commit on this node; negative: nothing was chosen */
    enum status st;
    tstamp ts;
    struct leader_fate fate;
    struct part_proof proof; /* if the request wants one */
    struct err err;
    struct buf payload;
};

struct op_reply *op_reply_new(struct op *op, bool here);
void op_reply_drop(struct op_reply *r); /* whether it has come or not */
/* Gives up waiting for it. False: it has come, and somebody may have been told so. */
bool op_reply_forgo(struct op_reply *r);

/* Who brings it, with the reply as arg: rpc_done.fn, leader_commit.done and .prepared. */
void op_on_message(void *arg, enum status st, struct bytes payload, const struct err *err);
void op_on_committed(void *arg, enum status st, tstamp s, const struct err *err);
void op_on_prepared(void *arg, const struct leader_fate *fate);

#endif

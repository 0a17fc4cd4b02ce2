/*
 * call_watch.h - shows a thread its requests for keys before they leave for another node, and lets
 * it stop them. Requests that other threads send for it are not shown.
 */
#ifndef MRD_TXN_RPC_CALL_WATCH_H
#define MRD_TXN_RPC_CALL_WATCH_H

#include "base/bytes.h"
#include "base/ids.h"
#include "base/status.h"

struct op;

struct watched_call {
    node_id node;
    group_id tablet;  /* 0: the route is not known, and the node is a guess */
    struct bytes key; /* empty for a read index request, which serves any key */
    bool may_stop;    /* it only reads or locks */
};

struct call_watch {
    /* Any status but ST_OK ends the request unsent, which requires `may_stop`. */
    enum status (*before)(void *arg, const struct watched_call *call, struct err *err);
    void *arg;
};

/* Borrowed; NULL: this thread's requests are not watched. */
extern _Thread_local const struct call_watch *thread_call_watch;

/* For op.c, while there is a watch. Leaves an error in op->err. */
enum status call_watch_ask(struct op *op, node_id node) MRD_CHECKED;

#endif

#include "txn/rpc/call_watch.h"

#include "base/check.h"
#include "txn/space_int.h"

_Thread_local const struct call_watch *thread_call_watch;

enum status call_watch_ask(struct op *op, node_id node)
{
    struct watched_call call = {.node = node};
    struct bytes key;
    bool below;
    enum status st;

    if (op->n_calls > 0 || (!request_locks(op->rq.kind) && op->rq.kind != REQUEST_POINT))
        return ST_OK;
    key = request_key(&op->rq, &below);
    call.tablet = routes_find(&op->s->routes, key, below, NULL).group;
    if (op->rq.kind != REQUEST_POINT) {
        if (key.len == 0)
            return ST_OK;
        call.key = key;
        call.may_stop = !request_kind_has(op->rq.kind, KIND_WRITES);
    }
    st = thread_call_watch->before(thread_call_watch->arg, &call, &op->err);
    ASSERT(st == ST_OK || call.may_stop);
    return st;
}

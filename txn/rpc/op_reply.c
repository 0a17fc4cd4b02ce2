#include "txn/rpc/op_reply.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "txn/rpc/op_call.h"
#include "txn/space_int.h"

struct op_reply *op_reply_new(struct op *op, bool here)
{
    struct op_reply *r = xmalloc(sizeof *r);

    pthread_mutex_init(&r->mu, NULL);
    r->op = task_is_own(&op->task) ? NULL : op;
    r->told = here ? op->told : (struct txn_told){0};
    r->s = op->s;
    r->pass = r->told.fn != NULL && op->pass != NULL ? *op->pass : (struct gate_pass){0};
    r->ends_pass = false;
    r->waker = (struct waker){0};
    r->refs = 2;
    r->here = here;
    r->request = op->rq.kind;
    r->started_mono = op_is_traced(op) ? mono_now() : 0;
    r->commit_wait_ns = -1;
    r->finished = false;
    r->payload = (struct buf){0};
    return r;
}

static void reply_unref(struct op_reply *r)
{
    if (atomic_fetch_sub(&r->refs, 1) > 1)
        return;
    pthread_mutex_destroy(&r->mu);
    buf_fini(&r->payload);
    free(r);
}

void op_reply_drop(struct op_reply *r)
{
    pthread_mutex_lock(&r->mu);
    r->op = NULL;
    r->told.fn = NULL;
    pthread_mutex_unlock(&r->mu);
    reply_unref(r);
}

bool op_reply_forgo(struct op_reply *r)
{
    bool finished;

    pthread_mutex_lock(&r->mu);
    finished = atomic_load(&r->finished);
    if (!finished) {
        r->op = NULL;
        r->told.fn = NULL;
    }
    pthread_mutex_unlock(&r->mu);
    if (!finished)
        reply_unref(r);
    return !finished;
}

static void finish_reply(struct op_reply *r, enum status st, const struct err *err)
{
    if (r->started_mono != 0)
        r->ended_mono = mono_now();
    r->st = st;
    if (st != ST_OK && err != NULL)
        r->err = *err;
    else if (st != ST_OK)
        (void)err_set(&r->err, st, SQLSTATE_CONNECTION_FAILURE,
                      "the request to the tablet's leader or its reply was lost");
    pthread_mutex_lock(&r->mu);
    r->ends_pass = st == ST_OK && r->told.fn != NULL && r->pass.until != 0;
    if (r->told.fn != NULL)
        r->told.fn(r->told.arg, st == ST_OK);
    if (r->op != NULL && !r->here)
        op_hold_batch(r->op);
    atomic_store(&r->finished, true); /* whoever sees it knows that nobody is being told any more */
    if (r->op != NULL)
        task_kick(&r->op->task); /* under the lock: the operation is gone after op_reply_drop */
    pthread_mutex_unlock(&r->mu);
    waker_call(&r->waker);
    if (r->ends_pass) /* T8: a schema change must not wait for an idle session */
        space_commit_ended(r->s, &r->pass, r->ts);
    reply_unref(r);
}

void op_on_message(void *arg, enum status st, struct bytes payload, const struct err *err)
{
    struct op_reply *r = arg;

    if (st == ST_OK)
        buf_put(&r->payload, payload.ptr, payload.len);
    finish_reply(r, st, err);
}

void op_on_committed(void *arg, enum status st, tstamp s, const struct err *err)
{
    struct op_reply *r = arg;

    r->ts = s;
    finish_reply(r, st, err);
}

void op_on_prepared(void *arg, const struct leader_fate *fate)
{
    struct op_reply *r = arg;

    r->fate = *fate;
    op_on_committed(arg, ST_OK, fate->ts, NULL);
}

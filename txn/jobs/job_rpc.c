/*
 * A call is a request id and the request. A one-way message with only the id cancels it. The reply
 * is a status, followed by the payload or the error.
 */
#include "txn/jobs/job_rpc.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/cond.h"
#include "base/err_text.h"
#include "base/err_wire.h"
#include "base/version.h"

enum { CANCEL_POLL_MS = 20 };

/* A request that this node serves. */
struct served {
    struct job_rpc *owner;
    struct rpc_token token;
    uint64_t id;
    struct buf request;
    pthread_t thread;
    bool cancel;        /* accessed atomically */
    _Atomic bool ended; /* its thread does nothing more */
};

struct job_rpc {
    struct job_rpc_options o;
    _Atomic uint64_t next_id;
    pthread_mutex_t mu; /* a leaf; guards what follows */
    bool stopped;
    struct served **served; /* owned; o.requests_max places */
};

/* Errors */

void job_rpc_error_encode(struct buf *out, const struct cluster_version *version, enum status st,
                          const struct err *err)
{
    buf_put_u8(out, (uint8_t)st);
    if (st == ST_OK)
        return;
    buf_put_bytes(out, bytes_str(err->sqlstate));
    if (version_allows(version, FEATURE_LONG_ERRORS))
        err_put_whole_texts(out, err);
    else
        err_put_texts(out, err);
}

enum status job_rpc_error_decode(struct rd *in, node_id node, struct err *out)
{
    enum status st = rd_u8(in);
    char sqlstate[sizeof out->sqlstate] = "";
    struct err sent;

    if (st == ST_OK && !in->bad)
        return ST_OK;
    err_read_text(in, sqlstate, sizeof sqlstate);
    err_clear(&sent);
    err_read_texts(in, &sent);
    if (in->bad)
        return err_set(out, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION, "malformed reply from node %u",
                       node);
    /* A node whose store has failed is stopping. That is as temporary as a crash. */
    if (st == ST_FATAL && strcmp(sqlstate, SQLSTATE_IO_ERROR) == 0) {
        st = ST_RETRY;
        memcpy(sqlstate, SQLSTATE_CANNOT_CONNECT_NOW, sizeof sqlstate);
    }
    /* The caller's own replica or transaction is not affected by what happened on that node. */
    st = st == ST_RETRY || st == ST_ABORT || st == ST_UNKNOWN ? ST_RETRY : ST_REJECT;
    (void)err_set(out, st, sqlstate, "node %u: %s", node, err_text(&sent, ERR_MESSAGE));
    err_put_text(out, ERR_DETAIL, "%s", err_text(&sent, ERR_DETAIL));
    err_put_text(out, ERR_HINT, "%s", err_text(&sent, ERR_HINT));
    return st;
}

/* Serving */

static void *run_served(void *arg)
{
    struct served *s = arg;
    struct job_rpc *r = s->owner;
    struct buf reply = {0};
    struct err err;
    enum status st;

    (void)pthread_setname_np(pthread_self(), r->o.thread_name);
    err_clear(&err);
    buf_put_u8(&reply, ST_OK);
    st = r->o.serve(r->o.arg, buf_bytes(&s->request), &s->cancel, &reply, &err);
    if (st != ST_OK && __atomic_load_n(&s->cancel, __ATOMIC_RELAXED))
        st = err_set(&err, ST_RETRY, SQLSTATE_ADMIN_SHUTDOWN, "the request was interrupted");
    if (st != ST_OK) {
        buf_reset(&reply);
        job_rpc_error_encode(&reply, r->o.version, st, &err);
    }
    rpc_reply(r->o.rpc, s->token, ST_OK, buf_bytes(&reply), NULL);
    buf_fini(&reply);
    atomic_store(&s->ended, true);
    return NULL;
}

static void served_free(struct served *s)
{
    buf_fini(&s->request);
    free(s);
}

static void join(struct served **place)
{
    pthread_join((*place)->thread, NULL);
    served_free(*place);
    *place = NULL;
}

/* Starts a thread for the request. Returns false if the node cannot take it now. */
static bool start_locked(struct job_rpc *r, const struct rpc_msg *msg, uint64_t id,
                         struct bytes request)
{
    struct served **place = NULL, *s;

    for (size_t i = 0; !r->stopped && i < r->o.requests_max; i++) {
        if (r->served[i] != NULL && atomic_load(&r->served[i]->ended))
            join(&r->served[i]);
        if (r->served[i] == NULL)
            place = &r->served[i];
    }
    if (place == NULL)
        return false;
    s = xcalloc(1, sizeof *s);
    s->owner = r;
    s->token = msg->token;
    s->id = id;
    buf_assign(&s->request, request);
    if (pthread_create(&s->thread, NULL, run_served, s) != 0) {
        served_free(s);
        return false;
    }
    *place = s;
    return true;
}

static void cancel_locked(struct job_rpc *r, const struct rpc_msg *msg, uint64_t id)
{
    for (size_t i = 0; !r->stopped && i < r->o.requests_max; i++) {
        struct served *s = r->served[i];

        if (s != NULL && s->id == id && s->token.peer == msg->from)
            __atomic_store_n(&s->cancel, true, __ATOMIC_RELAXED);
    }
}

static void on_message(void *arg, const struct rpc_msg *msg)
{
    struct job_rpc *r = arg;
    struct rd in = rd_of(msg->payload);
    uint64_t id = rd_u64(&in);
    bool refused = false;
    struct err err;

    pthread_mutex_lock(&r->mu);
    if (msg->wants_reply)
        refused = in.bad || !start_locked(r, msg, id, rd_raw(&in, rd_left(&in)));
    else
        cancel_locked(r, msg, id);
    pthread_mutex_unlock(&r->mu);
    if (refused)
        rpc_reply(r->o.rpc, msg->token,
                  err_set(&err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "it is busy or stopping"),
                  bytes_of(NULL, 0), &err);
}

struct job_rpc *job_rpc_new(const struct job_rpc_options *options)
{
    struct job_rpc *r = xcalloc(1, sizeof *r);

    r->o = *options;
    r->served = xcalloc(r->o.requests_max, sizeof *r->served);
    pthread_mutex_init(&r->mu, NULL);
    rpc_register(r->o.rpc, r->o.type, r->o.type, on_message, r);
    return r;
}

void job_rpc_stop(struct job_rpc *r)
{
    pthread_mutex_lock(&r->mu);
    r->stopped = true; /* from now on no other thread looks at `served` */
    pthread_mutex_unlock(&r->mu);
    for (size_t i = 0; i < r->o.requests_max; i++) {
        if (r->served[i] != NULL)
            __atomic_store_n(&r->served[i]->cancel, true, __ATOMIC_RELAXED);
    }
    for (size_t i = 0; i < r->o.requests_max; i++) {
        if (r->served[i] != NULL)
            join(&r->served[i]);
    }
}

void job_rpc_free(struct job_rpc *r)
{
    ASSERT(r->stopped);
    pthread_mutex_destroy(&r->mu);
    free(r->served);
    free(r);
}

/* Calling */

struct call {
    struct job_calls *owner;
    node_id node;
    uint64_t id;
    /* Guarded by the owner's mutex. */
    bool done;
    enum status st;
    struct err err;
    struct buf reply;
};

struct job_calls {
    struct job_rpc *r;
    pthread_mutex_t mu; /* a leaf; guards what follows */
    pthread_cond_t arrived;
    ARRAY_OF(struct call *) /* whose replies were not taken; changed only by the caller */
    size_t refs;            /* the caller's, and one for each call that is not done */
};

struct job_calls *job_calls_new(struct job_rpc *r)
{
    struct job_calls *c = xcalloc(1, sizeof *c);

    c->r = r;
    c->refs = 1;
    pthread_mutex_init(&c->mu, NULL);
    cond_init_monotonic(&c->arrived);
    return c;
}

static void call_free(struct call *call)
{
    buf_fini(&call->reply);
    free(call);
}

static void unref_and_unlock(struct job_calls *c)
{
    bool last = --c->refs == 0;

    pthread_mutex_unlock(&c->mu);
    if (!last)
        return;
    for (size_t i = 0; i < c->n; i++)
        call_free(c->items[i]);
    ARRAY_FINI(c);
    pthread_cond_destroy(&c->arrived);
    pthread_mutex_destroy(&c->mu);
    free(c);
}

void job_calls_free(struct job_calls *c)
{
    struct buf id = {0};

    if (c == NULL)
        return;
    for (size_t i = 0; i < c->n; i++) {
        buf_reset(&id);
        buf_put_u64(&id, c->items[i]->id);
        rpc_send(c->r->o.rpc, c->items[i]->node, RPC_BULK, c->r->o.type, buf_bytes(&id));
    }
    buf_fini(&id);
    pthread_mutex_lock(&c->mu);
    unref_and_unlock(c);
}

static void on_reply(void *arg, enum status st, struct bytes reply, const struct err *err)
{
    struct call *call = arg;
    struct job_calls *c = call->owner;

    pthread_mutex_lock(&c->mu);
    call->done = true;
    call->st = st;
    if (st == ST_OK)
        buf_assign(&call->reply, reply);
    else if (err != NULL)
        call->err = *err;
    pthread_cond_signal(&c->arrived);
    unref_and_unlock(c);
}

void job_calls_send(struct job_calls *c, node_id node, struct bytes request, int64_t timeout_ns)
{
    struct call *call = xcalloc(1, sizeof *call);
    struct buf message = {0};

    call->owner = c;
    call->node = node;
    call->id = atomic_fetch_add(&c->r->next_id, 1);
    buf_put_u64(&message, call->id);
    buf_put(&message, request.ptr, request.len);
    pthread_mutex_lock(&c->mu);
    *ARRAY_PUSH(c) = call;
    c->refs++;
    pthread_mutex_unlock(&c->mu);
    rpc_call(c->r->o.rpc, node, RPC_BULK, c->r->o.type, buf_bytes(&message),
             mono_now() + timeout_ns, (struct rpc_done){on_reply, call});
    buf_fini(&message);
}

static void decode_reply(const struct call *call, struct arena *mem, struct job_reply *out)
{
    *out = (struct job_reply){.node = call->node, .answered = true};
    if (call->st == ST_OK) {
        struct rd in = rd_of(arena_copy(mem, buf_bytes(&call->reply)));

        out->st = job_rpc_error_decode(&in, call->node, &out->err);
        out->payload = rd_raw(&in, rd_left(&in));
    } else if (strcmp(call->err.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0) {
        (void)err_set(&out->err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "node %u runs a release that does not support %s", call->node,
                      call->owner->r->o.feature);
        out->st = err_hint(&out->err, "Upgrade all nodes. The upgrade need not be finalized.");
    } else {
        out->answered = false;
        out->st = err_set(&out->err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                          "node %u did not answer: %s", call->node, call->err.msg);
    }
}

/* Returns the index of a call that is done, or c->n if the wait has ended without one. */
static size_t await_locked(struct job_calls *c, const bool *cancel, int64_t until_mono)
{
    while (cancel == NULL || !__atomic_load_n(cancel, __ATOMIC_RELAXED)) {
        int64_t left = until_mono - mono_now(), poll = CANCEL_POLL_MS * (int64_t)NS_PER_MS;
        struct timespec until;

        for (size_t i = 0; i < c->n; i++)
            if (c->items[i]->done)
                return i;
        if (left <= 0)
            break;
        until = cond_deadline(left < poll ? left : poll);
        (void)pthread_cond_timedwait(&c->arrived, &c->mu, &until); /* the loop checks */
    }
    return c->n;
}

bool job_calls_await(struct job_calls *c, const bool *cancel, int64_t until_mono)
{
    bool has_arrived;

    pthread_mutex_lock(&c->mu);
    has_arrived = await_locked(c, cancel, until_mono) < c->n;
    pthread_mutex_unlock(&c->mu);
    return has_arrived;
}

enum status job_calls_next(struct job_calls *c, const bool *cancel, struct arena *mem,
                           struct job_reply *out, struct err *err)
{
    struct call *call = NULL;
    size_t i;

    if (c->n == 0)
        return ST_NOTFOUND;
    pthread_mutex_lock(&c->mu);
    i = await_locked(c, cancel, INT64_MAX);
    if (i < c->n) {
        call = c->items[i];
        ARRAY_REMOVE(c, i);
    }
    pthread_mutex_unlock(&c->mu);
    if (call == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to user request");
    decode_reply(call, mem, out);
    call_free(call);
    return ST_OK;
}

/* Carries the requests of a scrub job to the nodes, and serves them on a thread of their own. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/cond.h"
#include "base/rpc_types.h"
#include "recovery/scrub/scrub_int.h"

enum { SCRUB_WIRE_FORMAT = 1, CALL_TIMEOUT_S = 900, CANCEL_POLL_MS = 50 };

struct scrub_service {
    struct scrub *scrub;
    pthread_t thread;
    pthread_mutex_t mu; /* a leaf; guards the rest */
    pthread_cond_t wake;
    bool stop;              /* also read atomically, as a cancel flag */
    bool busy;              /* the thread owns the next two */
    struct rpc_token token; /* of the request */
    struct buf request;
};

static void encode_request(struct buf *out, const struct scrub_request *rq)
{
    buf_put_u8(out, SCRUB_WIRE_FORMAT);
    buf_put_u8(out, (uint8_t)rq->verb);
    buf_put_u64(out, rq->tablet);
    buf_put_bytes(out, rq->start);
    buf_put_bytes(out, rq->end);
    buf_put_u64(out, (uint64_t)rq->ts);
    buf_put_u64(out, rq->max_bytes);
}

static enum status decode_request(struct bytes in, struct scrub_request *out, struct err *err)
{
    struct rd r = rd_of(in);
    uint8_t format = rd_u8(&r), verb = rd_u8(&r);

    out->verb = (enum scrub_verb)verb;
    out->tablet = rd_u64(&r);
    out->start = rd_bytes(&r);
    out->end = rd_bytes(&r);
    out->ts = (tstamp)rd_u64(&r);
    out->max_bytes = rd_u64(&r);
    if (r.bad || format != SCRUB_WIRE_FORMAT || verb < SCRUB_DIGEST || verb > SCRUB_DISCARD ||
        out->ts < 0 || out->ts > RECORD_TS_MAX ||
        (out->end.len > 0 && bytes_cmp(out->start, out->end) >= 0))
        return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION, "malformed scrub request");
    return ST_OK;
}

static void encode_answer(struct buf *out, const struct scrub_answer *a)
{
    buf_put_u64(out, a->digest.lo);
    buf_put_u64(out, a->digest.hi);
    buf_put_u64(out, a->digest.n_rows);
    buf_put_u64(out, a->n_bytes);
    buf_put_bytes(out, buf_bytes(&a->end));
}

static enum status decode_answer(struct bytes in, struct scrub_answer *out, struct err *err)
{
    struct rd r = rd_of(in);

    out->digest.lo = rd_u64(&r);
    out->digest.hi = rd_u64(&r);
    out->digest.n_rows = rd_u64(&r);
    out->n_bytes = rd_u64(&r);
    buf_assign(&out->end, rd_bytes(&r));
    return r.bad ? err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION, "malformed scrub answer")
                 : ST_OK;
}

/* Serving. */

static void on_request(void *arg, const struct rpc_msg *msg)
{
    struct scrub_service *sv = arg;
    struct err err;
    bool taken;

    if (!msg->wants_reply)
        return;
    pthread_mutex_lock(&sv->mu);
    taken = !sv->busy && !sv->stop;
    if (taken) {
        sv->busy = true;
        sv->token = msg->token;
        buf_assign(&sv->request, msg->payload);
        pthread_cond_signal(&sv->wake);
    }
    pthread_mutex_unlock(&sv->mu);
    if (!taken)
        rpc_reply(sv->scrub->o.rpc, msg->token,
                  err_set(&err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                          "it is stopping, or busy with an earlier request"),
                  bytes_of(NULL, 0), &err);
}

static bool await_request(struct scrub_service *sv)
{
    bool busy;

    pthread_mutex_lock(&sv->mu);
    while (!sv->busy && !sv->stop)
        pthread_cond_wait(&sv->wake, &sv->mu);
    busy = sv->busy;
    pthread_mutex_unlock(&sv->mu);
    return busy;
}

static void *serve_all(void *arg)
{
    struct scrub_service *sv = arg;

    (void)pthread_setname_np(pthread_self(), "mrd-scrub");
    while (await_request(sv)) {
        struct rpc_token token = sv->token;
        struct scrub_answer answer = {0};
        struct scrub_request rq;
        struct buf reply = {0};
        struct err err;
        enum status st = decode_request(buf_bytes(&sv->request), &rq, &err);

        if (st == ST_OK)
            st = scrub_serve(sv->scrub, &rq, &sv->stop, &answer, &err);
        if (st != ST_OK && __atomic_load_n(&sv->stop, __ATOMIC_RELAXED))
            st = err_set(&err, ST_RETRY, SQLSTATE_ADMIN_SHUTDOWN, "it is stopping");
        encode_answer(&reply, &answer);
        pthread_mutex_lock(&sv->mu);
        ASSERT(sv->busy);
        sv->busy = false; /* before the reply, which the next request follows at once */
        pthread_mutex_unlock(&sv->mu);
        rpc_reply(sv->scrub->o.rpc, token, st, buf_bytes(&reply), &err);
        buf_fini(&reply);
        buf_fini(&answer.end);
    }
    return NULL;
}

enum status scrub_service_open(struct scrub *s, struct scrub_service **out, struct err *err)
{
    struct scrub_service *sv = xcalloc(1, sizeof *sv);
    int rc;

    sv->scrub = s;
    pthread_mutex_init(&sv->mu, NULL);
    pthread_cond_init(&sv->wake, NULL);
    rc = pthread_create(&sv->thread, NULL, serve_all, sv);
    if (rc != 0) {
        scrub_service_close(sv);
        return err_set(err, ST_FATAL, SQLSTATE_INTERNAL_ERROR, "cannot start the scrub thread: %s",
                       strerror(rc));
    }
    rpc_register(s->o.rpc, SCRUB_RPC, SCRUB_RPC, on_request, sv);
    *out = sv;
    return ST_OK;
}

void scrub_service_stop(struct scrub_service *sv)
{
    pthread_mutex_lock(&sv->mu);
    __atomic_store_n(&sv->stop, true, __ATOMIC_RELAXED);
    pthread_cond_signal(&sv->wake);
    pthread_mutex_unlock(&sv->mu);
    pthread_join(sv->thread, NULL);
}

void scrub_service_close(struct scrub_service *sv)
{
    pthread_cond_destroy(&sv->wake);
    pthread_mutex_destroy(&sv->mu);
    buf_fini(&sv->request);
    free(sv);
}

/* Asking. */

/* Shared by the caller and the completion, because a cancelled caller does not wait for it. */
struct call {
    atomic_int refs;
    pthread_mutex_t mu; /* a leaf; guards the rest */
    pthread_cond_t wake;
    bool done;
    enum status st;
    struct err err;
    struct buf reply;
};

static struct call *call_new(void)
{
    struct call *c = xcalloc(1, sizeof *c);

    atomic_init(&c->refs, 2);
    pthread_mutex_init(&c->mu, NULL);
    cond_init_monotonic(&c->wake);
    return c;
}

static void call_unref(struct call *c)
{
    if (atomic_fetch_sub(&c->refs, 1) != 1)
        return;
    pthread_cond_destroy(&c->wake);
    pthread_mutex_destroy(&c->mu);
    buf_fini(&c->reply);
    free(c);
}

static void on_reply(void *arg, enum status st, struct bytes reply, const struct err *err)
{
    struct call *c = arg;

    pthread_mutex_lock(&c->mu);
    ASSERT(!c->done);
    c->done = true;
    c->st = st;
    if (st == ST_OK)
        buf_assign(&c->reply, reply);
    else
        c->err = *err;
    pthread_cond_signal(&c->wake);
    pthread_mutex_unlock(&c->mu);
    call_unref(c);
}

enum status scrub_ask(struct scrub *s, node_id node, const struct scrub_request *rq,
                      const bool *cancel, struct scrub_answer *out, struct err *err)
{
    struct call *c = call_new();
    struct buf payload = {0};
    enum status st;

    encode_request(&payload, rq);
    rpc_call(s->o.rpc, node, RPC_BULK, SCRUB_RPC, buf_bytes(&payload),
             mono_now() + CALL_TIMEOUT_S * (int64_t)NS_PER_S, (struct rpc_done){on_reply, c});
    buf_fini(&payload);
    pthread_mutex_lock(&c->mu);
    while (!c->done && !__atomic_load_n(cancel, __ATOMIC_RELAXED)) {
        struct timespec until = cond_deadline(CANCEL_POLL_MS * (int64_t)NS_PER_MS);

        (void)pthread_cond_timedwait(&c->wake, &c->mu, &until); /* the loop tests both conditions */
    }
    if (!c->done) {
        st = err_set(err, ST_RETRY, SQLSTATE_QUERY_CANCELED, "the scrub was stopped");
    } else if (c->st == ST_OK) {
        st = decode_answer(buf_bytes(&c->reply), out, err);
    } else if (strcmp(c->err.sqlstate, SQLSTATE_FEATURE_NOT_SUPPORTED) == 0) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "node %u runs a release that cannot scrub", node);
        st = err_hint(err, "Upgrade all nodes first.");
    } else {
        st = err_set(err, c->st, c->err.sqlstate, "node %u, tablet %llu: %.200s", node,
                     (unsigned long long)rq->tablet, c->err.msg);
    }
    pthread_mutex_unlock(&c->mu);
    call_unref(c);
    return st;
}

/* Carries the requests of a scrub job to the nodes, and serves them on a thread of their own. */
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/cond.h"
#include "base/mutant.h"
#include "base/rpc_types.h"
#include "recovery/scrub/scrub_int.h"

enum {
    SCRUB_WIRE_FORMAT = 1,
    SCRUB_TURNS_WIRE_FORMAT = 2, /* the same fields, for a request that takes a turn */
    CALL_TIMEOUT_S = 900,
    CANCEL_POLL_MS = 50,
    DAMAGE_WAIT_S = 60,             /* for the end of a node that has read a damaged page */
    QUEUE_MAX = 2 * STORE_NODES_MAX /* a piece of each node, and one that it has given up */
};

struct queued {
    struct rpc_token token;
    struct buf request;
};

struct scrub_service {
    struct scrub *scrub;
    pthread_t thread;
    int64_t next_read_mono; /* only the thread uses it */
    pthread_mutex_t mu;     /* a leaf; guards the rest */
    pthread_cond_t wake;
    bool stop;              /* also read atomically, as a cancel flag */
    ARRAY_OF(struct queued) /* the thread serves the first */
};

static void encode_request(struct buf *out, const struct scrub_request *rq)
{
    buf_put_u8(out, rq->takes_turn ? SCRUB_TURNS_WIRE_FORMAT : SCRUB_WIRE_FORMAT);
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
    out->takes_turn = format == SCRUB_TURNS_WIRE_FORMAT;
    if (r.bad || (format != SCRUB_WIRE_FORMAT && !out->takes_turn) || verb < SCRUB_DIGEST ||
        verb > SCRUB_CLAIM || out->ts < 0 || out->ts > RECORD_TS_MAX ||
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

static enum status enqueue(struct scrub_service *sv, const struct rpc_msg *msg, size_t queue_max,
                           struct err *err)
{
    bool taken;

    pthread_mutex_lock(&sv->mu);
    taken = sv->n < queue_max && !sv->stop;
    if (taken) {
        struct queued *q = ARRAY_PUSH(sv);

        *q = (struct queued){.token = msg->token};
        buf_assign(&q->request, msg->payload);
        pthread_cond_signal(&sv->wake);
    }
    pthread_mutex_unlock(&sv->mu);
    return taken ? ST_OK
                 : err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                           "it is stopping, or busy with an earlier request");
}

static void on_request(void *arg, const struct rpc_msg *msg)
{
    struct scrub_service *sv = arg;
    struct scrub_request rq;
    struct err err;
    enum status st;

    if (!msg->wants_reply)
        return;
    st = decode_request(msg->payload, &rq, &err);
    if (st == ST_OK && rq.verb == SCRUB_CLAIM)
        scrub_peers_answer(sv->scrub->peers, msg->token, rq.ts);
    else if (st == ST_OK)
        st = enqueue(sv, msg, rq.takes_turn ? QUEUE_MAX : 1, &err);
    if (st != ST_OK)
        rpc_reply(sv->scrub->o.rpc, msg->token, st, bytes_of(NULL, 0), &err);
}

static bool await_request(struct scrub_service *sv, struct queued *out)
{
    bool has_request;

    pthread_mutex_lock(&sv->mu);
    while (sv->n == 0 && !sv->stop)
        pthread_cond_wait(&sv->wake, &sv->mu);
    has_request = sv->n > 0;
    if (has_request)
        *out = sv->items[0];
    pthread_mutex_unlock(&sv->mu);
    return has_request;
}

/* Returns false if the node is stopping. */
static bool sleep_until(struct scrub_service *sv, int64_t until_mono)
{
    const struct timespec until = cond_deadline(until_mono - mono_now());
    bool goes_on;

    pthread_mutex_lock(&sv->mu);
    while (!sv->stop && mono_now() < until_mono)
        (void)pthread_cond_timedwait(&sv->wake, &sv->mu, &until); /* the loop checks */
    goes_on = !sv->stop;
    pthread_mutex_unlock(&sv->mu);
    return goes_on;
}

static enum status serve_in_turn(struct scrub_service *sv, const struct scrub_request *rq,
                                 struct scrub_answer *out, struct err *err)
{
    struct scrub *s = sv->scrub;
    bool is_damaged;
    enum status st;

    if (!sleep_until(sv, MUTATED(scrub_pieces_unpaced) ? mono_now() : sv->next_read_mono))
        return err_set(err, ST_RETRY, SQLSTATE_ADMIN_SHUTDOWN, "it is stopping");
    TRY(scrub_peers_take_turn(s->peers, rq->ts, &sv->stop, err));
    st = scrub_serve(s, rq, &sv->stop, out, err);
    sv->next_read_mono = mono_now() + scrub_pause_ns(s, out->n_bytes);
    /* C7: a node that damage is about to stop keeps its turn, so that no peer reads meanwhile. */
    is_damaged = st == ST_FATAL && strcmp(err->sqlstate, SQLSTATE_DATA_CORRUPTED) == 0;
    if (!is_damaged || sleep_until(sv, mono_now() + DAMAGE_WAIT_S * (int64_t)NS_PER_S))
        scrub_peers_end_turn(s->peers);
out:
    return st;
}

static void *serve_all(void *arg)
{
    struct scrub_service *sv = arg;

    (void)pthread_setname_np(pthread_self(), "mrd-scrub");
    for (struct queued q; await_request(sv, &q);) {
        struct scrub_answer answer = {0};
        struct scrub_request rq;
        struct buf reply = {0};
        struct err err;
        enum status st = decode_request(buf_bytes(&q.request), &rq, &err);

        ASSERT(st == ST_OK); /* it was checked when it arrived */
        st = rq.takes_turn ? serve_in_turn(sv, &rq, &answer, &err)
                           : scrub_serve(sv->scrub, &rq, &sv->stop, &answer, &err);
        if (st != ST_OK && __atomic_load_n(&sv->stop, __ATOMIC_RELAXED))
            st = err_set(&err, ST_RETRY, SQLSTATE_ADMIN_SHUTDOWN, "it is stopping");
        encode_answer(&reply, &answer);
        pthread_mutex_lock(&sv->mu);
        ASSERT(sv->n > 0);
        ARRAY_REMOVE(sv, 0); /* before the reply, which the next request follows at once */
        pthread_mutex_unlock(&sv->mu);
        rpc_reply(sv->scrub->o.rpc, q.token, st, buf_bytes(&reply), &err);
        buf_fini(&q.request);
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
    cond_init_monotonic(&sv->wake);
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
    ARRAY_FINI(sv);
    free(sv);
}

/* Asking. */

/* Shared by the caller and the completion, because a cancelled caller does not wait for it. */
struct scrub_call {
    atomic_int refs;
    pthread_mutex_t mu; /* a leaf; guards the rest */
    pthread_cond_t wake;
    bool done;
    enum status st;
    struct err err;
    struct buf reply;
};

static struct scrub_call *call_new(void)
{
    struct scrub_call *c = xcalloc(1, sizeof *c);

    atomic_init(&c->refs, 2);
    pthread_mutex_init(&c->mu, NULL);
    cond_init_monotonic(&c->wake);
    return c;
}

void scrub_call_unref(struct scrub_call *c)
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
    struct scrub_call *c = arg;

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
    scrub_call_unref(c);
}

struct scrub_call *scrub_call_start(struct scrub *s, node_id node, const struct scrub_request *rq)
{
    struct scrub_call *c = call_new();
    struct buf payload = {0};

    encode_request(&payload, rq);
    rpc_call(s->o.rpc, node, RPC_BULK, SCRUB_RPC, buf_bytes(&payload),
             mono_now() + CALL_TIMEOUT_S * (int64_t)NS_PER_S, (struct rpc_done){on_reply, c});
    buf_fini(&payload);
    return c;
}

static void await_locked(struct scrub_call *c, const bool *cancel)
{
    while (!c->done && !__atomic_load_n(cancel, __ATOMIC_RELAXED)) {
        struct timespec until = cond_deadline(CANCEL_POLL_MS * (int64_t)NS_PER_MS);

        (void)pthread_cond_timedwait(&c->wake, &c->mu, &until); /* the loop tests both conditions */
    }
}

bool scrub_call_succeeds(struct scrub_call *c, const bool *cancel)
{
    bool succeeds;

    pthread_mutex_lock(&c->mu);
    await_locked(c, cancel);
    succeeds = c->done && c->st == ST_OK;
    pthread_mutex_unlock(&c->mu);
    return succeeds;
}

enum status scrub_ask(struct scrub *s, node_id node, const struct scrub_request *rq,
                      const bool *cancel, struct scrub_answer *out, struct err *err)
{
    struct scrub_call *c = scrub_call_start(s, node, rq);
    enum status st;

    pthread_mutex_lock(&c->mu);
    await_locked(c, cancel);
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
    scrub_call_unref(c);
    return st;
}

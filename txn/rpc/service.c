#include "txn/rpc/service.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/rpc_types.h"
#include "txn/admin/map.h"
#include "txn/admin/version.h"
#include "txn/changes/quiet_check.h"
#include "txn/gateway/probe.h"
#include "txn/rpc/batch_reply.h"
#include "txn/rpc/gateway_watch.h"
#include "txn/rpc/leader_times.h"
#include "txn/rpc/lease_wait.h"
#include "txn/rpc/notice.h"
#include "txn/rpc/quick.h"
#include "txn/rpc/route_fetch.h"
#include "txn/rpc/wire_int.h"
#include "txn/space_int.h"

enum {
    WAIT_MAX_MS = 10000,
    INLINE_MAX_US = 500, /* for so long the requests of one frame may delay its connection */
    READ_AHEAD_MS =
        20 /* of this node's latest: what the bounds of two right clocks may differ by */
};

/* A message that is being handled. */
struct served {
    struct task task; /* first */
    struct service *v;
    _Atomic int refs; /* whoever runs it; a commit on its way */
    uint16_t type;
    bool wants_reply;
    node_id from;
    uint64_t incarnation;
    struct rpc_token token;
    struct batch_reply *batch; /* collects its answer, if it came with others; or NULL */
    size_t place;              /* among them */
    struct arena mem;
    struct bytes payload; /* in mem */
    bool decoded;
    bool bound; /* the transaction says itself that it ends */
    struct request rq;
    void *filter; /* of the floor above; NULL: none has come */
    struct answer a;
    struct leader *leader; /* who was asked last */
    struct leader_wait wait;
    struct leader_times times;
    bool parked;
    _Atomic bool woken;
    _Atomic int64_t wait_until; /* mono; INT64_MAX: not decoded yet */
    _Atomic int64_t alarm_mono; /* see alarm.h */
    int64_t stale_since;        /* for lease_wait_next() */
    struct served *next, *prev;
};

static void served_unref(struct served *x)
{
    if (atomic_fetch_sub(&x->refs, 1) > 1)
        return;
    if (x->filter != NULL)
        x->v->s->o.filters->close(x->filter);
    answer_fini(&x->a);
    arena_fini(&x->mem);
    free(x);
}

static void unlist(struct served *x)
{
    struct service_shard *h = service_shard_of(x->v, x->from);

    pthread_mutex_lock(&h->mu);
    if (x->prev != NULL)
        x->prev->next = x->next;
    else
        h->head = x->next;
    if (x->next != NULL)
        x->next->prev = x->prev;
    x->v->n--;
    if (h->head == NULL)
        pthread_cond_broadcast(&h->empty);
    pthread_mutex_unlock(&h->mu);
}

static void answer(struct served *x, enum wire_what what, enum status st, const struct err *err)
{
    struct buf b = {0};

    if (!x->wants_reply)
        return;
    if (version_allows(txn_cluster_version(x->v->s), FEATURE_LEADER_TIMES))
        leader_times_put(&x->times, space_mono(x->v->s), &b);
    wire_put_answer(&b, &x->rq, what, st, &x->a, err, txn_cluster_version(x->v->s));
    if (x->batch == NULL) {
        space_reply(x->v->s, x->token, ST_OK, buf_bytes(&b), NULL);
    } else if (!batch_reply_put(x->batch, x->place, buf_bytes(&b))) {
        buf_reset(&b);
        wire_put_answer(&b, &x->rq, WIRE_WAITS, ST_OK, &x->a, NULL, txn_cluster_version(x->v->s));
        (void)batch_reply_put(x->batch, x->place, buf_bytes(&b)); /* this one is small */
    }
    buf_fini(&b);
}

/* On the group's worker, or inside leader_commit, or when the store is gone. */
static void on_committed(void *arg, enum status st, tstamp s, const struct err *err)
{
    struct served *x = arg;

    x->a.ts = s;
    if (!x->v->gone)
        answer(x, WIRE_ENDED, st, err);
    served_unref(x);
}

static void on_prepared(void *arg, const struct leader_fate *fate)
{
    struct served *x = arg;

    x->a.fate = *fate;
    on_committed(arg, ST_OK, fate->ts, NULL);
}

static void on_woken(void *arg)
{
    struct served *x = arg;

    atomic_store(&x->woken, true);
    task_kick(&x->task);
}

/* Requests. */

/* A scan's filter runs here as it would at the gateway's own leader. Rows that do not pass cost no message: more of them are looked at for one answer, but
 * where that would lock more. */
static enum status open_filter(struct served *x, struct err *err)
{
    const struct txn_filters *known = x->v->s->o.filters;
    struct request *rq = &x->rq;

    if (rq->packed.len == 0)
        return ST_OK;
    x->filter = known == NULL ? NULL : known->open(rq->packed);
    if (x->filter == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "node %u does not support the scan's pushed-down filter", x->v->s->o.node);
    rq->filter = known->wants;
    rq->filter_arg = x->filter;
    rq->skip = known->skip_of != NULL ? known->skip_of(x->filter) : NULL;
    if (rq->max_rows == REQUEST_SLICE_ROWS && (rq->mode == 0 || rq->limit == 0))
        rq->max_rows = REQUEST_SIFT_ROWS;
    return ST_OK;
}

static enum status decode(struct served *x, struct err *err)
{
    uint32_t wait_ms;
    enum status st = wire_get_request(x->payload, &x->mem, &x->rq, &wait_ms, err);

    if (st == ST_OK)
        st = open_filter(x, err);
    if (st != ST_OK)
        return st;
    if (x->rq.kind == REQUEST_SCAN && x->rq.mode == 0 && x->rq.limit >= REQUEST_SIFT_ROWS &&
        x->rq.max_rows == REQUEST_SLICE_ROWS) /* see request_widen_scan() */
        x->rq.max_rows = REQUEST_SIFT_ROWS;
    x->rq.reducers = x->v->s->o.reducers;
    x->rq.ref.gateway = x->from;
    x->rq.ref.process = x->incarnation;
    atomic_store(&x->wait_until,
                 space_mono(x->v->s) +
                     (int64_t)(wait_ms < WAIT_MAX_MS ? wait_ms : WAIT_MAX_MS) * NS_PER_MS);
    x->rq.commit.done = on_committed;
    x->rq.commit.prepared = on_prepared;
    x->rq.commit.done_arg = x;
    x->rq.commit.proof = x->rq.proof;
    x->rq.commit.commit_wait_ns = &x->times.commit.commit_wait_ns;
    x->a.mem = &x->mem;
    x->decoded = true;
    x->bound = request_is_bound(&x->rq);
    return ST_OK;
}

static void set_alarm(struct served *x, int64_t at_mono)
{
    atomic_store(&x->alarm_mono, at_mono);
    space_alarm(x->v->s, at_mono);
}

/* True: it has time left, and is kicked when that is over. */
static bool may_wait(struct served *x)
{
    int64_t until = atomic_load(&x->wait_until), left = until - space_mono(x->v->s);

    if (x->v->stopping || left <= 0 || (x->batch != NULL && batch_reply_is_urgent(x->batch)))
        return false;
    if (left < (int64_t)SPACE_TICK_MS * NS_PER_MS * 19 / 10) /* a timeout has shortened the wait */
        set_alarm(x, until);
    return true;
}

static void unpark(struct served *x)
{
    leader_unpark(x->leader, &x->wait);
    leader_times_resume(&x->times, space_mono(x->v->s));
    x->parked = false;
}

/* True: it goes on waiting. Otherwise it is not parked any more; *out_again: nobody woke it. */
static bool stays_parked(struct served *x, bool *out_again)
{
    *out_again = false;
    if (!atomic_load(&x->woken)) {
        if (may_wait(x))
            return true;
        *out_again = true;
    }
    if (*out_again)
        leader_cause_away(x->leader, &x->wait, &x->a.cause);
    unpark(x);
    return false;
}

/*
 * A timestamp from another node is evidence of nothing but that node's clock. A read that is far ahead of this one would
 * lift the marks, and every writer would have to go above them and wait: it is the reader who has to come again.
 */
static enum status check_not_ahead(const struct served *x, struct err *err)
{
    struct tt_interval now = tt_now(x->v->s->o.tt);
    bool read = x->rq.mode == 0 && request_kind_has(x->rq.kind, KIND_READS);

    if (!read || tt_is_void(now) || x->rq.t <= now.latest + READ_AHEAD_MS * (int64_t)NS_PER_MS)
        return ST_OK;
    return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                   "the read timestamp is %" PRId64 " us ahead of the leader's clock",
                   (x->rq.t - now.latest) / NS_PER_US);
}

/* Returns true if the request looks again soon, because its tablet is renewing its lease. */
static bool awaits_lease(struct served *x)
{
    int64_t look_at =
        lease_wait_next(x->v->s, x->leader, &x->rq, atomic_load(&x->wait_until), &x->stale_since);

    if (look_at == 0 || !may_wait(x))
        return false;
    set_alarm(x, look_at < x->wait_until ? look_at : x->wait_until);
    return true;
}

/* Nobody here can answer; the gateway hears what is known. */
static bool answer_elsewhere(struct served *x)
{
    bool below;
    struct bytes key = request_key(&x->rq, &below);

    x->a.where = routes_find(&x->v->s->routes, key, below, &x->mem);
    if (x->a.where.group == 0)
        x->a.where = map_find(x->v->s, key, below, 0, &x->mem);
    if (!x->a.where.here && x->a.where.leader == x->v->s->o.node)
        x->a.where.leader = 0; /* the tablet has left this node, and the map does not say so yet */
    answer(x, x->rq.kind == REQUEST_WHERE ? WIRE_ENDED : WIRE_ELSEWHERE, ST_OK, NULL);
    return true;
}

/* Another process runs at its gateway now: nobody would end what it locks. */
static bool is_orphan(const struct served *x)
{
    return request_locks(x->rq.kind) && gateway_has_restarted(x->v, x->from, x->incarnation);
}

/* The leader has parked the request. Returns true if it has been answered instead. */
static bool park(struct served *x)
{
    leader_times_park(&x->times,
                      request_wait_begin(x->leader, &x->wait, x->rq.kind, space_mono(x->v->s)));
    /* One that is woken again and again, and has to wait further each time, must not wait for ever. */
    if (may_wait(x))
        return false;
    leader_cause_away(x->leader, &x->wait, &x->a.cause);
    unpark(x);
    answer(x, WIRE_WAITS, ST_OK, NULL);
    return true;
}

/* False: it is parked. */
static bool run_request(struct served *x)
{
    bool commits = x->rq.kind == REQUEST_COMMIT || x->rq.kind == REQUEST_PREPARE, again;
    struct err err;
    enum status st;

    err_clear(&err);
    if (x->parked) {
        if (stays_parked(x, &again))
            return false;
        if (again) {
            answer(x, WIRE_WAITS, ST_OK, NULL);
            return true;
        }
    }
    st = is_orphan(x) ? err_set(&err, ST_RETRY, SQLSTATE_CONNECTION_FAILURE,
                                "the transaction's gateway is no longer reachable")
                      : check_not_ahead(x, &err);
    if (st != ST_OK) {
        answer(x, WIRE_ENDED, st, &err);
        return true;
    }
    x->leader =
        x->rq.kind == REQUEST_WHERE ? NULL : space_find(x->v->s, &x->rq, &x->mem, &x->a.where);
    if (x->leader == NULL || !space_may_take(x->v->s, x->leader, &x->rq))
        return answer_elsewhere(x);
    if (awaits_lease(x))
        return false;
    atomic_store(&x->woken, false);
    txn_preempt(x->v->s->o.hand);
    if (commits) {
        atomic_fetch_add(&x->refs, 1); /* `done` has it */
        x->times.commit = (struct commit_times){space_mono(x->v->s), -1};
    }
    st = request_run(x->leader, &x->rq, &x->a, &x->wait, &err);
    x->parked = x->wait.parked;
    if (!commits && is_orphan(x))                       /* since it began */
        (void)leader_rollback(x->leader, x->rq.ref.id); /* handed on, it ends by that silence */
    if (commits && st == ST_OK && !x->parked)
        return true;
    if (commits)
        atomic_fetch_sub(&x->refs, 1);
    if (!x->parked && x->wait.moved) {
        if (request_locks(x->rq.kind) && !x->bound)
            leader_forget(x->leader, &x->rq.ref);
        return answer_elsewhere(x);
    }
    if (!x->parked && st == ST_RETRY && x->bound && leader_is_away(x->leader)) {
        x->a.where = routes_of(leader_group(x->leader));
        answer(x, WIRE_ELSEWHERE, ST_OK, NULL);
        return true;
    }
    if (!x->parked) {
        answer(x, WIRE_ENDED, st, &err);
        return true;
    }
    return park(x);
}

static void serve_routes(struct served *x)
{
    struct buf reply = {0};
    struct err err;
    enum status st = route_fetch_serve(x->v->s, x->payload, &reply) ? ST_OK : wire_malformed(&err);

    if (x->wants_reply)
        space_reply(x->v->s, x->token, st, buf_bytes(&reply), &err);
    buf_fini(&reply);
}

/* Returns false if the message has been answered, and there is no request to run. */
static bool begin_call(struct served *x)
{
    struct err err;
    enum status st;

    if (x->batch == NULL && wire_has_version(x->payload, WIRE_VERSION_ROUTES)) {
        serve_routes(x);
        return false;
    }
    st = decode(x, &err);
    /* A commit is answered after its task has ended, so it does not belong in a batch. */
    if (x->batch != NULL && (st != ST_OK || request_kind_has(x->rq.kind, KIND_WRITES))) {
        (void)batch_reply_put(x->batch, x->place, bytes_of(NULL, 0)); /* it must come alone */
        return false;
    }
    if (st != ST_OK) {
        if (x->wants_reply)
            space_reply(x->v->s, x->token, st, bytes_of(NULL, 0), &err);
        return false;
    }
    if (x->batch != NULL && batch_reply_is_full(x->batch)) {
        answer(x, WIRE_WAITS, ST_OK, NULL);
        return false;
    }
    /* Readers of change streams leave half of the node's requests to transactions: beyond that,
     * they are answered without waiting. */
    if (x->rq.kind == REQUEST_CHANGES && x->v->n >= SERVICE_REQUESTS_MAX / 2)
        x->wait.looked = true;
    return true;
}

static bool serve_call(struct served *x)
{
    return (!x->decoded && !begin_call(x)) || run_request(x);
}

/* One-way messages. What is malformed is dropped. */

void service_take_ids(struct service *v, uint16_t type, struct bytes ids)
{
    (void)notice_serve_ids(&(struct notice){v->s, type, v->s->o.node, ids});
}

static void serve_quiet_check(struct served *x)
{
    struct buf reply = {0};

    quiet_check_serve(x->v->s, x->payload, &reply);
    if (x->wants_reply)
        space_reply(x->v->s, x->token, ST_OK, buf_bytes(&reply), NULL);
    buf_fini(&reply);
}

static bool serve(struct served *x)
{
    const struct notice notice = {x->v->s, x->type, x->from, x->payload};
    struct txn_id id;
    struct err err;
    enum status st;

    switch (x->type) {
    case WIRE_CALL:
        return serve_call(x);
    case WIRE_ROLLBACK:
    case WIRE_HEARD:
    case WIRE_STUCK:
        st = notice_serve_ids(&notice)
                 ? ST_OK
                 : err_set(&err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                           "node %u is not the leader of the tablet", x->v->s->o.node);
        if (x->wants_reply)
            space_reply(x->v->s, x->token, st, bytes_of(NULL, 0), &err);
        return true;
    case WIRE_WOUNDED:
        if (wire_get_wounded(x->payload, &id, &err))
            space_wounded(x->v->s, id, &err);
        return true;
    case WIRE_QUIET_CHECK:
        serve_quiet_check(x);
        return true;
    case WIRE_PROBE:
        space_take_probe(x->v->s, x->payload);
        return true;
    case WIRE_BARRIER:
        barriers_receive(x->v->s, x->from, x->payload);
        return true;
    case WIRE_RECALL:
    case WIRE_RETURNED:
        notice_serve_recall(&notice);
        return true;
    case WIRE_CACHE_TO_LEADER:
    case WIRE_CACHE_TO_CLIENT:
        cache_receive(x->v->s, x->from, x->type, x->payload);
        return true;
    case WIRE_RELEASE_LEASE:
        leader_release_lease(x->v->s->system, x->from);
        return true;
    default: /* not an enum: a number from the wire */
        return true;
    }
}

static bool run(struct task *j)
{
    struct served *x = (struct served *)j;

    if (!serve(x))
        return false;
    unlist(x);
    served_unref(x);
    return true;
}

/* The caller gives up on a slow answer, so an aggregate queues only for a limited time. */
static bool run_admitted(struct task *j)
{
    enum { QUEUE_MAX_MS = 50 };
    struct admission_claim claim = {.tenant = ADMISSION_REMOTE,
                                    .is_helper = true,
                                    .deadline_mono_ns =
                                        mono_now() + QUEUE_MAX_MS * (int64_t)NS_PER_MS};
    struct admission_ticket ticket;
    struct served *x = (struct served *)j;
    bool ended;

    if (x->batch != NULL && !x->decoded && batch_reply_is_full(x->batch))
        return run(j); /* it is only handed back */
    admission_enter(&ticket, x->v->s->admission, claim);
    admission_pin();
    ended = run(j);
    admission_unpin();
    admission_end(&ticket);
    return ended;
}

/* Messages in, on rpc's threads. */

static struct served *served_new(struct service *v, const struct rpc_msg *msg, struct bytes payload,
                                 struct batch_reply *batch)
{
    struct served *x = xcalloc(1, sizeof *x);
    bool long_work =
        msg->type == WIRE_CALL && v->s->reducer_pool != NULL &&
        (wire_has_reducer(payload) || (batch != NULL && wire_is_kind(payload, REQUEST_SCAN)));

    /* Commits and reads by key never wait for a thread behind aggregates. */
    task_init(&x->task, long_work ? v->s->reducer_pool : v->s->pool,
              long_work ? run_admitted : run);
    x->batch = batch;
    x->v = v;
    x->refs = 1;
    x->type = msg->type;
    x->wants_reply = msg->wants_reply;
    x->from = msg->from;
    x->incarnation = msg->incarnation;
    x->token = msg->token;
    x->times.received_mono = msg->received_mono_ns;
    arena_init(&x->mem, 0);
    x->payload = arena_copy(&x->mem, payload);
    x->wait.wake = on_woken;
    x->wait.arg = x;
    atomic_init(&x->wait_until, INT64_MAX);
    return x;
}

static enum status check_room_locked(struct service *v, size_t max, struct err *err)
{
    if (v->stopping)
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "node %u is shutting down",
                       v->s->o.node);
    if (v->n >= max)
        return err_set(err, ST_RETRY, SQLSTATE_CONFIGURATION_LIMIT_EXCEEDED,
                       "node %u has reached its limit of %d concurrent requests", v->s->o.node,
                       SERVICE_REQUESTS_MAX);
    return ST_OK;
}

static void list_locked(struct service *v, struct served *x)
{
    struct service_shard *h = service_shard_of(v, x->from);

    x->prev = NULL;
    x->next = h->head;
    if (x->next != NULL)
        x->next->prev = x;
    h->head = x;
    v->n++;
}

/* The receiving thread serves such a request. If that is parked, it goes on in the pool. */
static bool is_quick(struct served *x, int64_t received_mono)
{
    struct txn_space *s = x->v->s;
    struct err err; /* the pool reports a malformed request */

    return x->type == WIRE_CALL && s->o.hand == NULL &&
           wire_has_version(x->payload, WIRE_VERSION) &&
           mono_now() - received_mono <= INLINE_MAX_US * (int64_t)NS_PER_US &&
           quick_is_candidate(s, x->payload) && decode(x, &err) == ST_OK &&
           quick_is_request(s, &x->rq);
}

/* Batches leave a quarter of the node's requests to those that come alone, such as commits. */
static void deliver_batch(struct service *v, const struct rpc_msg *msg)
{
    struct service_shard *h = service_shard_of(v, msg->from);
    struct bytes requests[CALL_BATCH_MAX];
    struct served *members[CALL_BATCH_MAX];
    enum call_batch_kind kind;
    size_t n = batch_read(msg->payload, requests, &kind);
    struct batch_reply *reply = n > 0 ? batch_reply_new(v->s, msg->token, kind, n) : NULL;
    struct err err;
    enum status st;

    metric_add(v->s->m_served, (int64_t)n);
    for (size_t i = 0; i < n; i++) {
        members[i] = served_new(v, msg, requests[i], reply);
        members[i]->place = i;
    }
    pthread_mutex_lock(&h->mu);
    st = n > 0 ? check_room_locked(v, SERVICE_REQUESTS_MAX / 4 * 3, &err) : wire_malformed(&err);
    for (size_t i = 0; st == ST_OK && i < n; i++) {
        list_locked(v, members[i]);
        batch_reply_join(reply, i, &members[i]->task);
        task_kick(&members[i]->task); /* under the lock: it cannot be freed before the unlock */
    }
    pthread_mutex_unlock(&h->mu);
    if (st == ST_OK)
        return;
    space_reply(v->s, msg->token, st, bytes_of(NULL, 0), &err);
    for (size_t i = 0; i < n; i++)
        served_unref(members[i]);
    batch_reply_free(reply);
}

static void deliver_one(struct service *v, const struct rpc_msg *msg)
{
    struct service_shard *h = service_shard_of(v, msg->from);
    struct served *x = served_new(v, msg, msg->payload, NULL);
    bool runs_here = is_quick(x, msg->received_mono_ns);
    enum status st;
    struct err err;

    metric_add(v->s->m_served, msg->type == WIRE_CALL);
    pthread_mutex_lock(&h->mu);
    st = check_room_locked(v, SERVICE_REQUESTS_MAX, &err);
    if (st == ST_OK)
        list_locked(v, x);
    if (st == ST_OK && runs_here)
        task_claim(&x->task);
    else if (st == ST_OK)
        task_kick(&x->task); /* under the lock: from here on it may end at any moment */
    pthread_mutex_unlock(&h->mu);
    if (st == ST_OK && runs_here)
        task_run(&x->task);
    if (st == ST_OK)
        return;
    if (msg->wants_reply)
        space_reply(v->s, msg->token, st, bytes_of(NULL, 0), &err);
    served_unref(x);
}

void service_deliver(struct service *v, const struct rpc_msg *msg)
{
    space_rouse(v->s);
    gateway_heard(v, msg->from, msg->incarnation);
    if (msg->type == WIRE_CALL && msg->wants_reply &&
        wire_has_version(msg->payload, WIRE_VERSION_BATCH))
        deliver_batch(v, msg);
    else
        deliver_one(v, msg);
}

static void on_rpc(void *arg, const struct rpc_msg *msg)
{
    service_deliver(arg, msg);
}

/* Life. */

void service_init(struct service *v, struct txn_space *s)
{
    *v = (struct service){.s = s};
    for (size_t i = 0; i < SERVICE_SHARDS; i++) {
        pthread_mutex_init(&v->shards[i].mu, NULL);
        pthread_cond_init(&v->shards[i].empty, NULL);
    }
    if (s->o.hand == NULL)
        rpc_register(s->o.rpc, TXN_RPC_LO, TXN_RPC_HI, on_rpc, v);
}

void service_tick(struct service *v, int64_t mono_ns)
{
    gateway_watch_tick(v, mono_ns);
    service_end_waits(v, mono_ns, &(struct alarm_round){.now_mono = INT64_MAX});
}

void service_end_waits(struct service *v, int64_t mono_ns, struct alarm_round *round)
{
    for (struct service_shard *h = v->shards; v->n > 0 && h < v->shards + SERVICE_SHARDS; h++) {
        pthread_mutex_lock(&h->mu);
        for (struct served *x = h->head; x != NULL; x = x->next)
            if (alarm_is_due(round, &x->alarm_mono) || atomic_load(&x->wait_until) <= mono_ns)
                task_kick(&x->task);
        pthread_mutex_unlock(&h->mu);
    }
}

bool service_idle(struct service *v)
{
    return v->n == 0;
}

void service_stop(struct service *v)
{
    v->stopping = true;
    service_end_waits(v, INT64_MAX, &(struct alarm_round){.now_mono = INT64_MAX});
    for (struct service_shard *h = v->shards; h < v->shards + SERVICE_SHARDS; h++) {
        pthread_mutex_lock(&h->mu);
        while (h->head != NULL)
            space_wait(v->s, &h->empty, &h->mu);
        pthread_mutex_unlock(&h->mu);
    }
}

void service_gone(struct service *v)
{
    v->gone = true;
}

void service_fini(struct service *v)
{
    ASSERT(v->n == 0);
    for (struct service_shard *h = v->shards; h < v->shards + SERVICE_SHARDS; h++) {
        free(h->gateways);
        pthread_cond_destroy(&h->empty);
        pthread_mutex_destroy(&h->mu);
    }
}

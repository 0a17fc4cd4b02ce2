/* The proxies of this node: one thread for each session of another node that delegates here. */
#include <stdlib.h>

#include "base/fault.h"
#include "base/memory_pool.h"
#include "base/mutant.h"
#include "base/rpc.h"
#include "base/rpc_types.h"
#include "tools/meridiand/pgwire/delegations_int.h"
#include "txn/core/idmap.h"

enum { WATCH_MS = 100, IDLE_MS = 10000, FULL_PAUSE_MS = 1000, BLOCKED_MS = 200 };

static struct proxy **bucket_of(struct delegations *d, uint32_t pid)
{
    return &d->proxies[pid % DELEGATION_BUCKETS];
}

static bool is_busy(const struct proxy *p)
{
    return p->batch.start != 0;
}

/* A statement clears its session's flag when it begins, so the watcher repeats this. */
static void cancel_locked(struct proxy *p)
{
    p->is_cancelled = true;
    if (p->conn.s != NULL)
        session_cancel(p->conn.s);
    waker_call(&p->waker);
}

/* The client has not asked for this, so the statement does not count as failed. */
static void recall_locked(struct proxy *p)
{
    p->is_recalled = true;
    cancel_locked(p);
}

static void retire_locked(struct proxy *p)
{
    struct proxy **at = bucket_of(p->all, p->pid);

    ASSERT(!is_busy(p));
    while (*at != p)
        at = &(*at)->next;
    *at = p->next;
    p->all->n_proxies--;
    metric_add(p->all->m_proxies, -1);
    p->is_retired = true;
    waker_call(&p->waker);
}

static void end_thread_locked(struct delegations *d)
{
    d->n_threads--;
    pthread_cond_broadcast(&d->ended);
}

/* Returns false once the proxy is retired. */
static bool await_batch(struct proxy *p)
{
    for (;;) {
        bool has_batch, is_retired;

        pthread_mutex_lock(&p->all->mu);
        has_batch = is_busy(p);
        is_retired = p->is_retired;
        pthread_mutex_unlock(&p->all->mu);
        if (has_batch || is_retired)
            return has_batch;
        waker_wait(&p->waker, -1);
    }
}

static void send_result(struct proxy *p)
{
    if (!FAULT(p->all->faults, "proxy.lose_result"))
        rpc_send(p->all->rpc, p->gateway, RPC_CONSENSUS, DELEGATION_RPC, buf_bytes(&p->result));
}

static void *proxy_main(void *proxy_take)
{
    struct proxy *p = proxy_take;
    struct delegations *d = p->all;

    conn_attach_thread(&p->conn);
    (void)pthread_setname_np(pthread_self(), "pg-proxy"); /* for display */
    while (await_batch(p)) {
        struct buf result = {0};

        delegation_begin_message(&result, DELEGATION_RESULT, p->batch, p->pid);
        proxy_run_batch(p, &result);
        pthread_mutex_lock(&d->mu); /* it is idle before the gateway can send the next batch */
        p->answered = p->batch;
        p->batch.start = 0;
        p->heard_mono = mono_now();
        buf_fini(&p->request);
        buf_fini(&p->result);
        p->result = result;
        pthread_mutex_unlock(&d->mu);
        send_result(p); /* only this thread changes it */
    }
    buf_fini(&p->result);
    proxy_close_session(p);
    arena_fini(&p->conn.msg_mem);
    arena_fini(&p->conn.row_mem);
    memory_pool_attach(NULL);
    pthread_mutex_lock(&d->mu);
    free(p);
    end_thread_locked(d);
    pthread_mutex_unlock(&d->mu);
    return NULL;
}

/* A connection may also be missing because it is being made. */
static bool is_orphan(struct proxy *p, int64_t silent_ns)
{
    return silent_ns > delegation_wait_ns(p->all, p->gateway, 2 * DELEGATION_POKE_MS) &&
           (!delegation_is_connected(p->all, p->gateway) ||
            silent_ns > delegation_wait_ns(p->all, p->gateway, DELEGATION_SILENCE_MS)) &&
           !FAULT(p->all->faults, "proxy.late_recall");
}

/* F22: a proxy does not outlive its gateway's interest, or its node's frontend. */
static void watch_locked(struct delegations *d, int64_t now)
{
    for (size_t i = 0; i < DELEGATION_BUCKETS; i++) {
        for (struct proxy *p = d->proxies[i], *next; p != NULL; p = next) {
            const int64_t silent_ns = now - p->heard_mono;

            next = p->next;
            if (!is_busy(p) && (d->frontend == NULL || silent_ns > IDLE_MS * (int64_t)NS_PER_MS))
                retire_locked(p);
            else if (is_busy(p) && (d->frontend == NULL || is_orphan(p, silent_ns)))
                recall_locked(p);
            else if (is_busy(p) && p->is_cancelled)
                cancel_locked(p);
        }
    }
}

static void *watcher_main(void *arg)
{
    struct delegations *d = arg;

    (void)pthread_setname_np(pthread_self(), "pg-proxies"); /* for display */
    pthread_mutex_lock(&d->mu);
    while (d->n_proxies > 0) {
        pthread_mutex_unlock(&d->mu);
        waker_wait(&d->watcher, WATCH_MS * (int64_t)NS_PER_MS);
        pthread_mutex_lock(&d->mu);
        watch_locked(d, mono_now());
    }
    d->has_watcher = false;
    end_thread_locked(d);
    pthread_mutex_unlock(&d->mu);
    return NULL;
}

static bool start_thread_locked(struct delegations *d, void *(*body)(void *arg), void *arg)
{
    bool has_started = frontend_spawn(d->frontend, body, arg);

    d->n_threads += has_started;
    return has_started;
}

/* An idle proxy gives way if it has been idle for long enough to have seen no duplicate (F24). */
static bool make_room_locked(struct delegations *d, int64_t now)
{
    for (size_t i = 0; d->n_proxies >= d->frontend->opts.max_connections; i++) {
        struct proxy *p;

        if (i == DELEGATION_BUCKETS)
            return false;
        p = d->proxies[i];
        while (p != NULL &&
               (is_busy(p) || now - p->heard_mono < FULL_PAUSE_MS * (int64_t)NS_PER_MS))
            p = p->next;
        if (p != NULL)
            retire_locked(p);
    }
    return true;
}

/* F24: nothing remembers a batch that is refused here, so its duplicate must be refused as well. */
static struct proxy *start_proxy_locked(struct delegations *d, const struct delegation_msg *msg)
{
    const int64_t now = mono_now();
    struct proxy *p;

    if (d->frontend == NULL || now < d->full_until_mono)
        return NULL;
    d->has_watcher = d->has_watcher || start_thread_locked(d, watcher_main, d);
    p = xcalloc(1, sizeof *p);
    *p = (struct proxy){d, msg->from, msg->incarnation, msg->pid, .heard_mono = now};
    p->conn = (struct conn){.f = d->frontend, .proxy = p, .pid = p->pid, .wake_fd = -1};
    if (!d->has_watcher || !make_room_locked(d, now) || !start_thread_locked(d, proxy_main, p)) {
        d->full_until_mono = now + FULL_PAUSE_MS * (int64_t)NS_PER_MS;
        free(p);
        return NULL;
    }
    p->next = *bucket_of(d, p->pid);
    *bucket_of(d, p->pid) = p;
    d->n_proxies++;
    metric_add(d->m_proxies, 1);
    return p;
}

static void answer(struct delegations *d, const struct delegation_msg *msg,
                   enum delegation_message kind)
{
    struct buf out = {0};

    delegation_begin_message(&out, kind, msg->batch, msg->pid);
    if (kind == DELEGATION_RESULT)
        proxy_put_refusal(&out);
    delegation_send(d, msg->from, &out);
}

static void take_batch_locked(struct delegations *d, struct proxy *p, struct delegation_msg *msg)
{
    if (p == NULL)
        p = start_proxy_locked(d, msg);
    if (p != NULL && !MUTATED(duplicate_batch_runs) && msg->batch.start <= p->newest.start &&
        (int32_t)(msg->batch.counter - p->newest.counter) <= 0)
        return; /* F24: a duplicate */
    if (p != NULL)
        p->newest = msg->batch;
    if (p != NULL && is_busy(p)) /* the gateway has given that batch up */
        recall_locked(p);
    if (p == NULL || is_busy(p) || d->frontend == NULL || d->frontend->closing) {
        answer(d, msg, DELEGATION_RESULT);
        return;
    }
    p->batch = msg->batch;
    buf_assign(&p->request, rd_raw(&msg->rest, rd_left(&msg->rest)));
    p->heard_mono = mono_now();
    p->n_approved = 0;
    p->is_cancelled = p->is_recalled = false;
    p->answered_mono = 0;
    waker_call(&p->waker);
}

/* F25: what a transaction waits for may itself wait for the replies of those before it. One that
 * computes gets longer, since its work would be lost. */
static bool holds_back_replies(const struct proxy *p)
{
    const int64_t answered = p->answered_mono;

    return answered != 0 &&
           p->heard_mono - answered >=
               (delegation_waits_for_lock(p->conn.s) ? BLOCKED_MS : DELEGATION_HOLD_MS) *
                   (int64_t)NS_PER_MS;
}

static void take_poke_locked(struct proxy *p, struct delegation_msg *msg)
{
    const uint8_t wish = rd_u8(&msg->rest);
    const uint64_t n_approved = rd_varint(&msg->rest);

    p->heard_mono = mono_now();
    if (wish == WISH_CANCEL)
        cancel_locked(p);
    else if (wish == WISH_RECALL || holds_back_replies(p))
        recall_locked(p);
    if (n_approved > p->n_approved) {
        p->n_approved = (unsigned)n_approved;
        waker_call(&p->waker);
    }
    answer(p->all, msg, DELEGATION_ALIVE);
}

void proxies_receive_locked(struct delegations *d, struct delegation_msg *msg)
{
    struct proxy *p = *bucket_of(d, msg->pid);

    while (p != NULL &&
           (p->pid != msg->pid || p->gateway != msg->from || p->incarnation != msg->incarnation))
        p = p->next;
    if (msg->kind == DELEGATION_RUN)
        take_batch_locked(d, p, msg);
    else if (p != NULL && txn_id_eq(p->answered, msg->batch))
        send_result(p);
    else if (p == NULL || !txn_id_eq(p->batch, msg->batch))
        answer(d, msg, DELEGATION_ABSENT);
    else if (!p->is_mute)
        take_poke_locked(p, msg);
}

void delegations_stop(struct delegations *d)
{
    pthread_mutex_lock(&d->mu);
    d->frontend = NULL;
    watch_locked(d, mono_now());
    waker_call(&d->watcher);
    pthread_mutex_unlock(&d->mu);
}

void delegations_join(struct delegations *d)
{
    pthread_mutex_lock(&d->mu);
    ASSERT(d->frontend == NULL);
    while (d->n_threads > 0)
        pthread_cond_wait(&d->ended, &d->mu);
    pthread_mutex_unlock(&d->mu);
}

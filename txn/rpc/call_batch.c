#include "txn/rpc/call_batch.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/rpc/wire.h"
#include "txn/space_int.h"

enum { MESSAGE_BYTES_MAX = 1024 * 1024 };

struct call {
    node_id node;
    uint64_t number; /* keeps the order of a node's requests */
    bool alone;
    bool large_answer;
    struct buf request;
    int64_t deadline_mono_ns;
    struct rpc_done done;
};

struct calls {
    ARRAY_OF(struct call)
};

struct call_batch {
    struct task task; /* first */
    struct txn_space *s;
    enum call_batch_kind kind;
    _Atomic int refs;
    pthread_mutex_t mu; /* lock 5; guards what follows */
    struct calls unsent;
    uint64_t n_added;
    unsigned n_holds;
    bool scheduled; /* the task is queued, and has a reference */
};

struct message {
    struct call_batch *batch; /* a reference */
    size_t n;
    struct call calls[];
};

static bool run_flush(struct task *j);

struct call_batch *call_batch_new(struct txn_space *s, enum call_batch_kind kind)
{
    struct call_batch *b = xcalloc(1, sizeof *b);

    b->s = s;
    b->kind = kind;
    atomic_init(&b->refs, 1);
    pthread_mutex_init(&b->mu, NULL);
    return b;
}

struct call_batch *call_batch_ref(struct call_batch *b)
{
    atomic_fetch_add(&b->refs, 1);
    return b;
}

void call_batch_unref(struct call_batch *b)
{
    if (b == NULL || atomic_fetch_sub(&b->refs, 1) > 1)
        return;
    ASSERT(b->unsent.n == 0); /* a hold or the task would have a reference */
    ARRAY_FINI(&b->unsent);
    pthread_mutex_destroy(&b->mu);
    free(b);
}

static void schedule_locked(struct call_batch *b)
{
    if (b->scheduled || b->n_holds > 0)
        return;
    b->scheduled = true;
    task_init(&call_batch_ref(b)->task, b->s->pool, run_flush);
    task_kick(&b->task);
}

static void enqueue(struct call_batch *b, struct call call)
{
    pthread_mutex_lock(&b->mu);
    call.number = b->n_added++;
    *ARRAY_PUSH(&b->unsent) = call;
    schedule_locked(b);
    pthread_mutex_unlock(&b->mu);
}

void call_batch_add(struct call_batch *b, node_id node, struct bytes request, bool large_answer,
                    int64_t deadline_mono_ns, struct rpc_done done)
{
    struct call call = {.node = node,
                        .alone = request.len > CALL_SMALL_BYTES,
                        .large_answer = large_answer,
                        .deadline_mono_ns = deadline_mono_ns,
                        .done = done};

    buf_assign(&call.request, request);
    enqueue(b, call);
}

void call_batch_hold(struct call_batch *b)
{
    pthread_mutex_lock(&b->mu);
    b->n_holds++;
    pthread_mutex_unlock(&b->mu);
}

void call_batch_release_later(struct call_batch *b)
{
    pthread_mutex_lock(&b->mu);
    ASSERT(b->n_holds > 0);
    b->n_holds--;
    schedule_locked(b);
    pthread_mutex_unlock(&b->mu);
}

static void end_call(struct call *c, enum status st, struct bytes answer, const struct err *err)
{
    c->done.fn(c->done.arg, st, answer, err);
    buf_fini(&c->request);
}

/* The requests that follow from the answers leave together, because the operations that the answers
 * wake hold the batch (op_hold_batch). */
static void on_reply(void *arg, enum status st, struct bytes reply, const struct err *err)
{
    struct message *m = arg;
    struct call_batch *b = m->batch;
    struct rd r = rd_of(st == ST_OK ? reply : bytes_of(NULL, 0));
    bool refused = st == ST_REJECT; /* by an earlier release, which has run none of them */

    call_batch_hold(b);
    for (size_t i = 0; i < m->n; i++) {
        struct call *c = &m->calls[i];
        struct bytes answer = rd_bytes(&r);

        c->alone = refused || (!r.bad && answer.len == 0);
        if (c->alone) {
            c->deadline_mono_ns += space_word_ns(b->s, c->node);
            enqueue(b, *c);
        } else if (st == ST_OK && r.bad) {
            end_call(c, ST_UNKNOWN, bytes_of(NULL, 0), NULL);
        } else {
            end_call(c, st, answer, err);
        }
    }
    call_batch_release_later(b);
    call_batch_unref(b);
    free(m);
}

/* The reply returns on the channel of the call, and a large one must not delay consensus. */
static void send_call(struct txn_space *s, node_id node, struct bytes payload, bool large_reply,
                      int64_t deadline_mono_ns, struct rpc_done done)
{
    bool is_large = large_reply || payload.len > CALL_SMALL_BYTES;

    metric_add(s->m_remote, 1);
    space_call(s, node, is_large ? RPC_BULK : RPC_CONSENSUS, WIRE_CALL, payload, deadline_mono_ns,
               done);
}

void call_send(struct txn_space *s, node_id node, struct bytes payload, int64_t deadline_mono_ns,
               struct rpc_done done)
{
    metric_add(s->m_change_calls, wire_is_kind(payload, REQUEST_CHANGES));
    send_call(s, node, payload, false, deadline_mono_ns, done);
}

static void send_message(struct call_batch *b, const struct call *calls, size_t n)
{
    struct message *m = xmalloc(sizeof *m + n * sizeof *calls);
    struct buf payload = {0};
    int64_t deadline = 0;
    bool large_reply = false;

    ASSERT(n > 1 && n <= CALL_BATCH_MAX);
    m->batch = call_batch_ref(b);
    m->n = n;
    buf_put_u8(&payload, WIRE_VERSION_BATCH);
    buf_put_u8(&payload, (uint8_t)b->kind);
    for (size_t i = 0; i < n; i++) {
        m->calls[i] = calls[i];
        buf_put_bytes(&payload, buf_bytes(&calls[i].request));
        large_reply |= calls[i].large_answer;
        if (calls[i].deadline_mono_ns > deadline)
            deadline = calls[i].deadline_mono_ns;
    }
    metric_add(b->s->m_change_calls, wire_is_kind(buf_bytes(&calls[0].request), REQUEST_CHANGES));
    send_call(b->s, calls[0].node, buf_bytes(&payload), large_reply,
              deadline + CALL_BATCH_START_MS * (int64_t)NS_PER_MS, (struct rpc_done){on_reply, m});
    buf_fini(&payload);
}

static int by_node(const void *a, const void *b)
{
    const struct call *x = a, *y = b;

    if (x->node != y->node)
        return x->node < y->node ? -1 : 1;
    if (x->alone != y->alone)
        return x->alone - y->alone;
    return (x->number > y->number) - (x->number < y->number);
}

/* Returns how many of the sorted calls go into the next message. */
static size_t count_message(const struct call *calls, size_t n)
{
    size_t count = 1, bytes = calls[0].request.len;

    while (count < n && count < CALL_BATCH_MAX && bytes < MESSAGE_BYTES_MAX &&
           calls[count].node == calls[0].node && !calls[count].alone)
        bytes += calls[count++].request.len;
    return count;
}

static void send_all(struct call_batch *b, struct calls *calls)
{
    struct err err;

    if (calls->n > 1)
        qsort(calls->items, calls->n, sizeof *calls->items, by_node);
    for (size_t at = 0, n; at < calls->n; at += n) {
        struct call *c = &calls->items[at];

        n = 1;
        if (atomic_load(&b->s->stopped)) { /* rpc may be closed */
            end_call(c,
                     err_set(&err, ST_RETRY, SQLSTATE_ADMIN_SHUTDOWN, "the node is shutting down"),
                     bytes_of(NULL, 0), &err);
            continue;
        }
        n = count_message(c, calls->n - at);
        if (n > 1) {
            send_message(b, c, n);
            continue;
        }
        call_send(b->s, c->node, buf_bytes(&c->request), c->deadline_mono_ns, c->done);
        buf_fini(&c->request);
    }
    ARRAY_FINI(calls);
}

/* Unlocks the mutex, and sends the requests unless another thread is going to. */
static void flush_and_unlock(struct call_batch *b)
{
    struct calls calls = {0};

    if (b->n_holds == 0 && !b->scheduled) {
        calls = b->unsent;
        b->unsent = (struct calls){0};
    }
    pthread_mutex_unlock(&b->mu);
    send_all(b, &calls);
}

void call_batch_release(struct call_batch *b)
{
    pthread_mutex_lock(&b->mu);
    ASSERT(b->n_holds > 0);
    b->n_holds--;
    flush_and_unlock(b);
}

static bool run_flush(struct task *j)
{
    struct call_batch *b = (struct call_batch *)j;

    pthread_mutex_lock(&b->mu);
    b->scheduled = false;
    flush_and_unlock(b);
    call_batch_unref(b);
    return true;
}

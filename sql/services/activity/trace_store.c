#include "sql/services/activity/trace_store.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/rpc.h"
#include "sql/services/activity/activity_int.h"
#include "sql/services/activity/lock_holders.h"

/* The first byte of the question and of its answer. Older releases answer with nothing. */
enum { QUESTION_TRACES = 70 };

struct stored_trace {
    struct stored_trace *next; /* the next newer one */
    size_t len;
    uint8_t bytes[];
};

struct trace_queue {
    struct stored_trace *oldest, *newest;
    size_t n, bytes;
};

struct trace_store {
    struct activities *activities;
    pthread_mutex_t mu; /* guards what follows */
    pthread_cond_t wake;
    struct trace_queue slow, others;
    struct buf held_back;
    enum { NAMING_NOT_STARTED, NAMING_RUNS, NAMING_STOPPED } naming;
    struct trace_sink sink;
};

struct trace_store *trace_store_new(struct activities *activities)
{
    struct trace_store *ts = xcalloc(1, sizeof *ts);

    ts->activities = activities;
    pthread_mutex_init(&ts->mu, NULL);
    pthread_cond_init(&ts->wake, NULL);
    return ts;
}

static void drop_oldest(struct trace_queue *q)
{
    struct stored_trace *oldest = q->oldest;

    q->oldest = oldest->next;
    q->n--;
    q->bytes -= oldest->len;
    free(oldest);
}

void trace_store_free(struct trace_store *ts)
{
    while (ts->slow.oldest != NULL)
        drop_oldest(&ts->slow);
    while (ts->others.oldest != NULL)
        drop_oldest(&ts->others);
    buf_fini(&ts->held_back);
    pthread_cond_destroy(&ts->wake);
    pthread_mutex_destroy(&ts->mu);
    free(ts);
}

void trace_store_set_sink(struct trace_store *ts, struct trace_sink sink)
{
    pthread_mutex_lock(&ts->mu);
    ts->sink = sink;
    pthread_mutex_unlock(&ts->mu);
}

static void store_locked(struct trace_store *ts, enum trace_reason reason, struct bytes encoded)
{
    struct trace_queue *q = reason == TRACE_SLOW ? &ts->slow : &ts->others;
    struct stored_trace *entry = xmalloc(sizeof *entry + encoded.len);

    while (q->oldest != NULL && (q->n == TRACES_MAX || q->bytes + encoded.len > TRACES_BYTES_MAX))
        drop_oldest(q);
    entry->next = NULL;
    entry->len = encoded.len;
    memcpy(entry->bytes, encoded.ptr, encoded.len);
    *(q->oldest == NULL ? &q->oldest : &q->newest->next) = entry;
    q->newest = entry;
    q->n++;
    q->bytes += encoded.len;
    if (ts->sink.fn != NULL)
        ts->sink.fn(ts->sink.arg, encoded);
}

static void add(struct trace_store *ts, const struct trace *t, bool lacks_holders)
{
    struct buf encoded = {0};

    (void)buf_reserve(&encoded, 512); /* most traces then need one allocation */
    trace_encode(t, &encoded);
    pthread_mutex_lock(&ts->mu);
    if (lacks_holders && ts->naming == NAMING_RUNS &&
        ts->held_back.len + encoded.len <= TRACES_BYTES_MAX) {
        buf_put(&ts->held_back, encoded.ptr, encoded.len);
        pthread_cond_signal(&ts->wake);
    } else {
        store_locked(ts, t->reason, buf_bytes(&encoded));
    }
    pthread_mutex_unlock(&ts->mu);
    buf_fini(&encoded);
}

void trace_store_add(struct trace_store *ts, const struct trace *t)
{
    add(ts, t, lock_holders_are_wanted(t));
}

static struct buf await_held_back(struct trace_store *ts)
{
    struct buf held_back;

    pthread_mutex_lock(&ts->mu);
    if (ts->naming == NAMING_NOT_STARTED)
        ts->naming = NAMING_RUNS;
    while (ts->held_back.len == 0 && ts->naming == NAMING_RUNS)
        pthread_cond_wait(&ts->wake, &ts->mu);
    held_back = ts->held_back;
    ts->held_back = (struct buf){0};
    pthread_mutex_unlock(&ts->mu);
    return held_back;
}

void trace_store_round(struct trace_store *ts)
{
    struct buf held_back = await_held_back(ts);
    struct trace_list traces = {0};
    struct arena mem;

    arena_init(&mem, 0);
    (void)trace_decode_all(buf_bytes(&held_back), &mem, &traces); /* this node has encoded them */
    lock_holders_name(ts->activities, &traces);
    for (size_t i = 0; i < traces.n; i++)
        add(ts, &traces.items[i], false);
    ARRAY_FINI(&traces);
    arena_fini(&mem);
    buf_fini(&held_back);
}

void trace_store_stop(struct trace_store *ts)
{
    pthread_mutex_lock(&ts->mu);
    ts->naming = NAMING_STOPPED;
    pthread_cond_signal(&ts->wake);
    pthread_mutex_unlock(&ts->mu);
}

static void put_queue(const struct trace_queue *q, struct buf *out)
{
    for (const struct stored_trace *t = q->oldest; t != NULL; t = t->next)
        buf_put(out, t->bytes, t->len);
}

bool trace_store_serve(struct trace_store *ts, struct bytes question, struct buf *out)
{
    if (question.len == 0 || question.ptr[0] != QUESTION_TRACES)
        return lock_holders_serve(ts->activities, question, out);
    buf_put_u8(out, QUESTION_TRACES);
    pthread_mutex_lock(&ts->mu);
    put_queue(&ts->slow, out);
    put_queue(&ts->others, out);
    pthread_mutex_unlock(&ts->mu);
    return true;
}

struct gathering {
    struct trace_report *report;
    struct arena *mem;
};

static void take_answer(void *arg, node_id node, struct bytes answer)
{
    struct gathering *g = arg;

    if (answer.len == 0 || answer.ptr[0] != QUESTION_TRACES ||
        !trace_decode_all(bytes_of(answer.ptr + 1, answer.len - 1), g->mem, &g->report->traces))
        g->report->silent[g->report->n_silent++] = node;
}

static int newest_first(const void *a, const void *b)
{
    const struct trace *x = a, *y = b;

    return (x->start < y->start) - (x->start > y->start);
}

void trace_store_report(struct trace_store *ts, struct arena *mem, struct trace_report *out)
{
    const struct activity_peers *peers = ts->activities->peers;
    const uint8_t question = QUESTION_TRACES;
    struct gathering g = {out, mem};
    node_id nodes[RPC_PEERS_MAX];
    struct buf own = {0};

    *out = (struct trace_report){0};
    (void)trace_store_serve(ts, bytes_of(&question, 1), &own); /* it knows the question */
    take_answer(&g, 0, buf_bytes(&own));
    buf_fini(&own);
    if (peers != NULL)
        peers->ask(peers->arg, nodes, peers->nodes(peers->arg, nodes, RPC_PEERS_MAX),
                   bytes_of(&question, 1), TRACES_WAIT_MS * (int64_t)NS_PER_MS, take_answer, &g);
    if (out->traces.n > 1)
        qsort(out->traces.items, out->traces.n, sizeof *out->traces.items, newest_first);
}

#include "base/trace_recorder.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/check.h"
#include "base/clock.h"

enum {
    KEPT_MAX = TRACE_SPANS_MAX - 1, /* leaves room for the series */
    IDLE_SPANS_MAX = 32,            /* room that is kept for the next statement */
    MERGE_GAP_NS = 5 * NS_PER_MS,   /* a wait that polls resumes within this time */
};

struct trace_recorder {
    _Atomic unsigned refs;
    pthread_mutex_t mu; /* guards what follows */
    uint64_t statement; /* that the spans belong to */
    struct {
        ARRAY_OF(struct trace_span)
    } spans;
    uint64_t n_dropped;
    struct trace_span series; /* stands for the dropped requests, once it has a duration */
    int64_t series_end_ns;    /* of the last of them */
};

_Thread_local struct trace_ref thread_trace;

struct trace_recorder *trace_recorder_new(void)
{
    struct trace_recorder *r = xcalloc(1, sizeof *r);

    atomic_init(&r->refs, 1);
    pthread_mutex_init(&r->mu, NULL);
    return r;
}

void trace_recorder_ref(struct trace_recorder *r)
{
    if (r != NULL)
        atomic_fetch_add(&r->refs, 1);
}

void trace_recorder_unref(struct trace_recorder *r)
{
    if (r == NULL || atomic_fetch_sub(&r->refs, 1) > 1)
        return;
    ARRAY_FINI(&r->spans);
    pthread_mutex_destroy(&r->mu);
    free(r);
}

static void begin_statement_locked(struct trace_recorder *r, uint64_t statement)
{
    if (r->spans.cap > IDLE_SPANS_MAX)
        ARRAY_FINI(&r->spans);
    r->statement = statement;
    r->spans.n = 0;
    r->n_dropped = 0;
    r->series.duration_ns = 0;
}

static int by_value(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

    return (x > y) - (x < y);
}

/* The series starts with its first request and lasts as long as all of them together, so that a
 * statement that is slow because it makes hundreds of requests still shows where its time went.
 * Time before `*io_counted_ns` has been counted for a request that ran in parallel. */
static void add_to_series_locked(struct trace_recorder *r, const struct trace_span *request,
                                 int64_t *io_counted_ns)
{
    struct trace_span *series = &r->series;
    int64_t from_ns = request->start_ns > *io_counted_ns ? request->start_ns : *io_counted_ns;
    int64_t end_ns = request->start_ns + request->duration_ns;

    if (end_ns <= from_ns)
        return;
    if (series->duration_ns == 0) {
        *series = (struct trace_span){
            .start_ns = from_ns, .kind = SPAN_REQUEST, .request = request->request};
        r->series_end_ns = end_ns;
    }
    if (series->request != request->request)
        series->request = 0;
    if (from_ns < series->start_ns)
        series->start_ns = from_ns;
    if (end_ns > r->series_end_ns)
        r->series_end_ns = end_ns;
    series->duration_ns += end_ns - from_ns;
    /* Parallel requests may make room at different times. */
    if (series->duration_ns > r->series_end_ns - series->start_ns)
        series->duration_ns = r->series_end_ns - series->start_ns;
    *io_counted_ns = end_ns;
}

/* A child is never longer than its parent, so no span loses its parent. */
static void drop_shorter_half_locked(struct trace_recorder *r)
{
    int64_t durations[TRACE_SPANS_MAX], counted_ns = INT64_MIN;
    size_t n = r->spans.n;

    for (size_t i = 0; i < n; i++)
        durations[i] = r->spans.items[i].duration_ns;
    qsort(durations, n, sizeof *durations, by_value);
    r->spans.n = 0;
    for (size_t i = 0; i < n; i++) {
        const struct trace_span *span = &r->spans.items[i];

        if (span->duration_ns > durations[n / 2])
            r->spans.items[r->spans.n++] = *span;
        else if (span->kind == SPAN_REQUEST && span->depth == 0)
            add_to_series_locked(r, span, &counted_ns);
    }
    r->n_dropped += n - r->spans.n;
}

/* Such a wait is interrupted now and then to look again. One at another node is a series of
 * requests that each end with a lock wait. */
static bool polls(const struct trace_span *spans, size_t n)
{
    const struct trace_span *last = &spans[n - 1];

    return last->kind == SPAN_LOCK_WAIT ||
           (n == 1 && (last->kind == SPAN_LEADER_WAIT || last->kind == SPAN_LEADER_SEARCH ||
                       (last->kind == SPAN_REPLICATION && last->tablet == 0)));
}

static bool is_alike(const struct trace_span *a, const struct trace_span *b)
{
    return a->kind == b->kind && a->depth == b->depth && a->request == b->request &&
           a->tablet == b->tablet && a->peer == b->peer && a->sqlstate[0] == '\0' &&
           memcmp(&a->holder, &b->holder, sizeof a->holder) == 0;
}

/* Extends the n spans at `previous` if the new ones continue them. */
static bool extend(struct trace_span *previous, const struct trace_span *spans, size_t n)
{
    int64_t gap_ns = spans->start_ns - (previous->start_ns + previous->duration_ns);

    if (!polls(spans, n) || gap_ns < 0 || gap_ns > MERGE_GAP_NS)
        return false;
    for (size_t i = 0; i < n; i++)
        if (!is_alike(&previous[i], &spans[i]))
            return false;
    for (size_t i = 0; i < n; i++) {
        previous[i].duration_ns = spans[i].start_ns + spans[i].duration_ns - previous[i].start_ns;
        memcpy(previous[i].sqlstate, spans[i].sqlstate, sizeof spans[i].sqlstate);
    }
    return true;
}

static void add_locked(struct trace_recorder *r, const struct trace_span *spans, size_t n)
{
    if (r->spans.n >= n && extend(&r->spans.items[r->spans.n - n], spans, n))
        return;
    while (r->spans.n + n > KEPT_MAX)
        drop_shorter_half_locked(r);
    for (size_t i = 0; i < n; i++)
        *ARRAY_PUSH(&r->spans) = spans[i];
}

void trace_add(struct trace_ref to, const struct trace_span *spans, size_t n)
{
    struct trace_recorder *r = to.recorder;

    if (r == NULL)
        return;
    ASSERT(n > 0 && n <= TRACE_SPANS_MAX / 2);
    pthread_mutex_lock(&r->mu);
    if (to.statement > r->statement)
        begin_statement_locked(r, to.statement);
    if (to.statement == r->statement)
        add_locked(r, spans, n);
    pthread_mutex_unlock(&r->mu);
}

void trace_add_wait(enum span_kind kind, int64_t start_mono, struct lock_holder holder)
{
    struct trace_span span = {.start_ns = start_mono, .holder = holder, .kind = (uint8_t)kind};

    if (thread_trace.recorder == NULL)
        return;
    span.duration_ns = mono_now() - start_mono;
    trace_add(thread_trace, &span, 1);
}

static void cover_polls_locked(struct trace_recorder *r, int64_t start_mono)
{
    struct trace_span wait = r->spans.items[r->spans.n - 1];
    size_t n = 0;
    bool is_covered = false;

    if (wait.kind != SPAN_LOCK_WAIT || wait.depth != 0 || wait.start_ns < start_mono)
        return;
    for (size_t i = 0; i < r->spans.n; i++) {
        if (r->spans.items[i].depth == 0)
            is_covered = r->spans.items[i].start_ns >= start_mono;
        if (!is_covered)
            r->spans.items[n++] = r->spans.items[i];
    }
    wait.duration_ns += wait.start_ns - start_mono;
    wait.start_ns = start_mono;
    r->spans.items[n] = wait;
    r->spans.n = n + 1;
}

void trace_cover_polls(int64_t start_mono)
{
    struct trace_recorder *r = thread_trace.recorder;

    if (r == NULL)
        return;
    pthread_mutex_lock(&r->mu);
    if (thread_trace.statement == r->statement && r->spans.n > 0)
        cover_polls_locked(r, start_mono);
    pthread_mutex_unlock(&r->mu);
}

struct sort_key {
    int64_t start_ns; /* of the topmost ancestor */
    size_t index;
};

static int by_start(const void *a, const void *b)
{
    const struct sort_key *x = a, *y = b;

    if (x->start_ns != y->start_ns)
        return x->start_ns < y->start_ns ? -1 : 1;
    return (x->index > y->index) - (x->index < y->index);
}

size_t trace_collect(struct trace_ref from, struct trace_span out[static TRACE_SPANS_MAX],
                     uint64_t *out_n_dropped)
{
    struct trace_recorder *r = from.recorder;
    struct sort_key keys[TRACE_SPANS_MAX];
    int64_t start_ns = 0;
    size_t n;

    pthread_mutex_lock(&r->mu);
    if (from.statement > r->statement)
        begin_statement_locked(r, from.statement);
    n = r->spans.n;
    for (size_t i = 0; i < n; i++) {
        if (r->spans.items[i].depth == 0)
            start_ns = r->spans.items[i].start_ns;
        keys[i] = (struct sort_key){start_ns, i};
    }
    *out_n_dropped = r->n_dropped;
    if (r->series.duration_ns > 0) {
        keys[n++] = (struct sort_key){r->series.start_ns, r->spans.n};
        --*out_n_dropped; /* the series takes the place of its first request */
    }
    qsort(keys, n, sizeof *keys, by_start);
    for (size_t i = 0; i < n; i++)
        out[i] = keys[i].index < r->spans.n ? r->spans.items[keys[i].index] : r->series;
    pthread_mutex_unlock(&r->mu);
    return n;
}

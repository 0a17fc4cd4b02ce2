#include "txn/rpc/op_trace.h"

#include "base/clock.h"
#include "txn/rpc/op_reply.h"

static struct trace_ref trace_of(const struct op *op)
{
    return task_is_own(&op->task) ? thread_trace : op->trace.to;
}

bool op_is_traced(const struct op *op)
{
    return trace_of(op).recorder != NULL;
}

void op_trace_start(struct op *op)
{
    if (op->trace.to.recorder == NULL)
        op->trace.to = thread_trace;
    trace_recorder_ref(op->trace.to.recorder);
}

void op_trace_finish(struct op *op)
{
    trace_recorder_unref(op->trace.to.recorder);
    op->trace.to.recorder = NULL;
}

void op_trace_park(struct op *op)
{
    if (op_is_traced(op))
        op->trace.wait = request_wait_begin(op->leader, &op->wait, op->rq.kind, mono_now());
}

void op_trace_pause(struct op *op)
{
    if (op_is_traced(op))
        op->trace.wait =
            (struct request_wait){.start_mono = mono_now(), .kind = SPAN_LEADER_SEARCH};
}

void op_trace_resume(struct op *op)
{
    struct request_wait *wait = &op->trace.wait;

    if (wait->start_mono == 0)
        return;
    trace_add(trace_of(op),
              &(struct trace_span){.start_ns = wait->start_mono,
                                   .duration_ns = mono_now() - wait->start_mono,
                                   .tablet = op->rq.group,
                                   .holder.txn = wait->holder,
                                   .kind = (uint8_t)wait->kind},
              1);
    wait->start_mono = 0;
}

static struct trace_span request_span(const struct op *op, const struct op_reply *r,
                                      int64_t end_mono, const char *sqlstate)
{
    struct trace_span span = {.start_ns = r->started_mono,
                              .duration_ns = end_mono - r->started_mono,
                              .tablet = op->rq.group,
                              .peer = op->called,
                              .kind = SPAN_REQUEST,
                              .request = (uint8_t)r->request};

    if (sqlstate != NULL)
        memcpy(span.sqlstate, sqlstate, sizeof span.sqlstate - 1);
    return span;
}

/* Returns NULL unless the reply has made the operation fail, or look for another leader. */
static const char *failure_of_reply(const struct op *op)
{
    bool has_failed =
        op->phase == OP_OVER && !op->handed_back && op->st != ST_OK && op->st != ST_NOTFOUND;
    bool is_repeated = op->trace.wait.start_mono != 0;

    return (has_failed || is_repeated) && op->err.st != ST_OK ? op->err.sqlstate : NULL;
}

/* The other node reports only durations. As in NTP, both directions are taken to be equally long,
 * so the spans nest whatever the two clocks say. */
static void add_request(const struct op *op, const struct op_reply *r)
{
    struct trace_span spans[1 + LEADER_SPANS_MAX], *remote = &spans[1];
    size_t n;

    spans[0] = request_span(op, r, r->ended_mono, failure_of_reply(op));
    n = leader_times_get(buf_bytes(&r->payload), spans[0].duration_ns, remote);
    for (size_t i = 0; i < n; i++) {
        remote[i].start_ns += r->started_mono + (spans[0].duration_ns - remote[0].duration_ns) / 2;
        remote[i].tablet = spans[0].tablet;
        remote[i].node = op->called;
        remote[i].request = i == 0 ? spans[0].request : 0;
        remote[i].depth = i == 0 ? 1 : 2;
        if (op->repeated && remote[i].kind == SPAN_LEADER_WAIT) /* for the commit's first copy */
            remote[i].kind = SPAN_REPLICATION;
    }
    trace_add(trace_of(op), spans, 1 + n);
}

static void add_local_commit(const struct op *op, const struct op_reply *r)
{
    const struct commit_times times = {r->started_mono, r->commit_wait_ns};
    struct trace_span spans[2];
    size_t n = commit_spans(&times, r->ended_mono, spans);

    for (size_t i = 0; i < n; i++)
        spans[i].tablet = op->rq.group;
    if (n > 0)
        trace_add(trace_of(op), spans, n);
}

static void add_failure(const struct op *op, const struct op_reply *r, int64_t end_mono,
                        const char *sqlstate)
{
    /* A call that the statement's timeout has cut short says nothing about the cluster. */
    bool timed_out = !r->here && op->call_until == op->deadline_mono_ns &&
                     end_mono + NS_PER_MS >= op->deadline_mono_ns;
    struct trace_span span =
        request_span(op, r, end_mono, timed_out ? SQLSTATE_QUERY_CANCELED : sqlstate);

    if (r->here) {
        span.kind = SPAN_REPLICATION;
        span.peer = span.request = 0;
    }
    trace_add(trace_of(op), &span, 1);
}

void op_trace_reply(const struct op *op, const struct op_reply *r)
{
    if (r->started_mono == 0)
        return;
    if (r->st != ST_OK)
        add_failure(op, r, r->ended_mono, r->err.sqlstate);
    else if (r->here)
        add_local_commit(op, r);
    else
        add_request(op, r);
}

void op_trace_abandon(const struct op *op, const char *sqlstate)
{
    const struct op_reply *r = op->reply;

    if (r != NULL && r->started_mono != 0 && !atomic_load(&r->finished))
        add_failure(op, r, mono_now(), sqlstate);
}

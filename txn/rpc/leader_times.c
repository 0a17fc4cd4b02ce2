#include "txn/rpc/leader_times.h"

#include "txn/rpc/wire.h"

enum { HEAD_BYTES = 1 + 8 + 1, WAIT_BYTES = 1 + 8 + 8 + 16 };

/* These requests wait for their own log entry by being parked. */
static bool parks_for_log(enum request_kind request)
{
    return request == REQUEST_INTENTS || request == REQUEST_STAGE || request == REQUEST_DECIDE;
}

struct request_wait request_wait_begin(struct leader *l, const struct leader_wait *w,
                                       enum request_kind request, int64_t now_mono)
{
    struct request_wait wait = {.start_mono = now_mono, .end_mono = now_mono};
    struct conflict cause;

    leader_cause(l, w, &cause);
    if (cause.len > 0) {
        wait.kind = SPAN_LOCK_WAIT;
        wait.holder = cause.by;
    } else {
        wait.kind = parks_for_log(request) ? SPAN_REPLICATION : SPAN_LEADER_WAIT;
    }
    return wait;
}

size_t commit_spans(const struct commit_times *c, int64_t end_mono, struct trace_span out[static 2])
{
    int64_t all_ns = end_mono - c->proposed_mono;
    int64_t wait_ns = c->commit_wait_ns < all_ns ? c->commit_wait_ns : all_ns;

    if (c->proposed_mono == 0 || wait_ns < 0)
        return 0;
    out[0] = (struct trace_span){
        .kind = SPAN_REPLICATION, .start_ns = c->proposed_mono, .duration_ns = all_ns - wait_ns};
    out[1] = (struct trace_span){
        .kind = SPAN_COMMIT_WAIT, .start_ns = end_mono - wait_ns, .duration_ns = wait_ns};
    return wait_ns > 0 ? 2 : 1;
}

void leader_times_park(struct leader_times *t, struct request_wait wait)
{
    if (t->n_waits < LEADER_WAITS_MAX)
        t->waits[t->n_waits++] = wait;
}

void leader_times_resume(struct leader_times *t, int64_t now_mono)
{
    t->waits[t->n_waits - 1].end_mono = now_mono;
}

static void put_wait(struct buf *out, const struct leader_times *t, struct request_wait wait)
{
    buf_put_u8(out, (uint8_t)wait.kind);
    buf_put_u64(out, (uint64_t)(wait.start_mono - t->received_mono));
    buf_put_u64(out, (uint64_t)(wait.end_mono - wait.start_mono));
    wire_put_id(out, wait.holder);
}

void leader_times_put(const struct leader_times *t, int64_t now_mono, struct buf *out)
{
    struct trace_span commit[2];
    size_t n_commit = commit_spans(&t->commit, now_mono, commit);

    buf_put_u8(out, WIRE_VERSION_TIMES);
    buf_put_u64(out, (uint64_t)(now_mono - t->received_mono));
    buf_put_u8(out, (uint8_t)(t->n_waits + n_commit));
    for (size_t i = 0; i < t->n_waits; i++)
        put_wait(out, t, t->waits[i]);
    for (size_t i = 0; i < n_commit; i++)
        put_wait(out, t,
                 (struct request_wait){.kind = commit[i].kind,
                                       .start_mono = commit[i].start_ns,
                                       .end_mono = commit[i].start_ns + commit[i].duration_ns});
}

/* A message that is cut short is returned whole, so that the answer's reader rejects it. */
struct bytes leader_times_skip(struct bytes message)
{
    size_t len;

    if (!wire_has_version(message, WIRE_VERSION_TIMES) || message.len < HEAD_BYTES)
        return message;
    len = HEAD_BYTES + (size_t)message.ptr[HEAD_BYTES - 1] * WAIT_BYTES;
    return len > message.len ? message : bytes_of(message.ptr + len, message.len - len);
}

static int64_t get_duration(struct rd *rd, int64_t max_ns)
{
    uint64_t ns = rd_u64(rd);

    return ns < (uint64_t)max_ns ? (int64_t)ns : max_ns;
}

size_t leader_times_get(struct bytes message, int64_t max_ns,
                        struct trace_span out[static LEADER_SPANS_MAX])
{
    struct rd rd;
    size_t n = 1;

    if (!wire_has_version(message, WIRE_VERSION_TIMES))
        return 0;
    rd = rd_of(message);
    (void)rd_u8(&rd); /* the version */
    out[0] = (struct trace_span){.kind = SPAN_SERVE, .duration_ns = get_duration(&rd, max_ns)};
    for (size_t left = rd_u8(&rd); left > 0 && n < LEADER_SPANS_MAX; left--) {
        struct trace_span *span = &out[n];

        *span = (struct trace_span){.kind = rd_u8(&rd)};
        span->start_ns = get_duration(&rd, out[0].duration_ns);
        span->duration_ns = get_duration(&rd, out[0].duration_ns - span->start_ns);
        span->holder.txn = wire_get_id(&rd);
        n += span->kind < SPAN_KINDS; /* a later release may know more kinds */
    }
    return rd.bad ? 0 : n;
}

#include "base/time_account.h"

#include "base/clock.h"
#include "base/trace_recorder.h"
#include "base/wait_state.h"

_Thread_local struct time_account thread_time;

struct time_span time_span_begin(void)
{
    return (struct time_span){mono_now(), thread_time.total_ns};
}

/* Returns the span's whole duration. */
static int64_t account(struct time_span span, enum time_kind kind)
{
    int64_t inner_ns = thread_time.total_ns - span.accounted_ns;
    int64_t ns = mono_now() - span.start_mono;

    time_account_add(kind, ns - inner_ns);
    wait_state_set(WAIT_RUNNING);
    return ns;
}

static void trace(struct time_span span, int64_t ns, enum span_kind kind, uint32_t holder_session)
{
    trace_add(thread_trace,
              &(struct trace_span){.start_ns = span.start_mono,
                                   .duration_ns = ns,
                                   .holder.session = holder_session,
                                   .kind = (uint8_t)kind},
              1);
}

void time_span_end(struct time_span span, enum time_kind kind)
{
    static const enum span_kind traced_as[TIME_KINDS] = {[TIME_PLANNING] = SPAN_PLANNING,
                                                         [TIME_ADMISSION] = SPAN_ADMISSION,
                                                         [TIME_LOCK] = SPAN_LOCK_WAIT,
                                                         [TIME_REPLICATION] = SPAN_REPLICATION,
                                                         [TIME_COMMIT_WAIT] = SPAN_COMMIT_WAIT};
    int64_t ns = account(span, kind);

    if (kind != TIME_REMOTE) /* each request adds its own span */
        trace(span, ns, traced_as[kind], 0);
}

void time_span_end_lock_wait(struct time_span span, uint32_t holder_session)
{
    trace(span, account(span, TIME_LOCK), SPAN_LOCK_WAIT, holder_session);
}

void time_account_since(const struct time_account *before, struct time_account *io)
{
    io->total_ns += thread_time.total_ns - before->total_ns;
    for (int i = 0; i < TIME_KINDS; i++)
        io->ns[i] += thread_time.ns[i] - before->ns[i];
}

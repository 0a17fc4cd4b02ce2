#include "base/time_account.h"

#include "base/clock.h"

_Thread_local struct time_account thread_time;

struct time_span time_span_begin(void)
{
    return (struct time_span){mono_now(), thread_time.total_ns};
}

void time_span_end(struct time_span span, enum time_kind kind)
{
    int64_t inner_ns = thread_time.total_ns - span.accounted_ns;

    time_account_add(kind, mono_now() - span.start_mono - inner_ns);
}

void time_account_since(const struct time_account *before, struct time_account *io)
{
    io->total_ns += thread_time.total_ns - before->total_ns;
    for (int i = 0; i < TIME_KINDS; i++)
        io->ns[i] += thread_time.ns[i] - before->ns[i];
}

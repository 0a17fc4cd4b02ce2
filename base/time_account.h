/*
 * time_account.h - where a thread's time has gone, other than into execution.
 *
 * Code that waits adds the duration to the calling thread's account. A session compares the account
 * before and after a statement. The clock is read only around waits, so a statement that never
 * waits pays nothing. Thread: every call acts on the calling thread's account.
 */
#ifndef MRD_BASE_TIME_ACCOUNT_H
#define MRD_BASE_TIME_ACCOUNT_H

#include <stdint.h>

/* The order is part of the message format of statement statistics. */
enum time_kind {
    TIME_PLANNING,
    TIME_ADMISSION,
    TIME_LOCK,
    TIME_REMOTE,
    TIME_REPLICATION,
    TIME_COMMIT_WAIT,
    TIME_KINDS
};

/* Sums since the thread started. */
struct time_account {
    int64_t total_ns;
    int64_t ns[TIME_KINDS];
};
extern _Thread_local struct time_account thread_time;

static inline void time_account_add(enum time_kind kind, int64_t ns)
{
    thread_time.ns[kind] += ns;
    thread_time.total_ns += ns;
}

/* Spans can nest: time that was accounted inside a span is not added again at its end.
 * A span is also added to the trace of the thread's statement (base/trace_recorder.h). */
struct time_span {
    int64_t start_mono, accounted_ns;
};
struct time_span time_span_begin(void);
void time_span_end(struct time_span span, enum time_kind kind);
/* Ends a span of TIME_LOCK in which that session had the lock; 0: it is not known which. */
void time_span_end_lock_wait(struct time_span span, uint32_t holder_session);

/* Adds to *io what the thread has accounted since `before` was copied from thread_time. */
void time_account_since(const struct time_account *before, struct time_account *io);

#endif

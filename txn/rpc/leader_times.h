/*
 * leader_times.h - how a node has spent the time in which it served a request, for traces.
 *
 * Under FEATURE_LEADER_TIMES every answer begins with these times, because a gateway cannot know in
 * advance that a statement will be slow. They are WIRE_VERSION_TIMES, the whole duration, the
 * number of waits, and for each its kind, offset, duration and holder. Thread: the request's.
 */
#ifndef MRD_TXN_RPC_LEADER_TIMES_H
#define MRD_TXN_RPC_LEADER_TIMES_H

#include "base/bytes.h"
#include "base/trace_recorder.h"
#include "txn/rpc/request_kinds.h"

struct leader;
struct leader_wait;

enum {
    LEADER_WAITS_MAX = 3,                       /* further waits extend the last one */
    LEADER_SPANS_MAX = 1 + LEADER_WAITS_MAX + 2 /* serving, the waits, and those of a commit */
};

/* A time in which a request was parked at a leader, or waited for one. */
struct request_wait {
    int64_t start_mono, end_mono;
    struct txn_id holder;
    enum span_kind kind;
};

/* Describes the wait of a request that has just been parked. */
struct request_wait request_wait_begin(struct leader *l, const struct leader_wait *w,
                                       enum request_kind request, int64_t now_mono);

/* A commit or a prepare record on its way through the log. */
struct commit_times {
    int64_t proposed_mono; /* 0: the request is no commit */
    /* The time from being chosen until its timestamp had passed; negative if it was not chosen. */
    int64_t commit_wait_ns;
};

/* Returns the spans of replication and commit wait, as far as there were any. */
size_t commit_spans(const struct commit_times *c, int64_t end_mono,
                    struct trace_span out[static 2]);

struct leader_times {
    int64_t received_mono;
    struct commit_times commit;
    size_t n_waits;
    struct request_wait waits[LEADER_WAITS_MAX];
};

void leader_times_park(struct leader_times *t, struct request_wait wait);
void leader_times_resume(struct leader_times *t, int64_t now_mono);
void leader_times_put(const struct leader_times *t, int64_t now_mono, struct buf *out);

/* Returns the answer that follows the times, if the message has any. */
struct bytes leader_times_skip(struct bytes message);
/* Returns SPAN_SERVE and its children, which start relative to it; or 0 if there are no times.
 * They are cut to max_ns. Only kind, start, duration and holder are set. */
size_t leader_times_get(struct bytes message, int64_t max_ns,
                        struct trace_span out[static LEADER_SPANS_MAX]);

#endif

/*
 * trace_recorder.h - collects the spans of a session's running statement.
 *
 * Only code that waits adds spans, so a statement that never waits pays nothing. That is why every
 * statement can be recorded, and the session can decide at its end whether to keep the trace.
 * A span has no field that could hold a key, a value or a message.
 *
 * Threads: any. The mutex is a leaf.
 */
#ifndef MRD_BASE_TRACE_RECORDER_H
#define MRD_BASE_TRACE_RECORDER_H

#include <stddef.h>
#include <stdint.h>

#include "base/ids.h"

enum { TRACE_SPANS_MAX = 256 }; /* of one statement; beyond that the shortest are dropped */

/* The numbers are sent to other nodes: add new kinds at the end. */
enum span_kind {
    SPAN_PLANNING,
    SPAN_ADMISSION,
    SPAN_REQUEST, /* to another node, as the gateway saw it */
    SPAN_SERVE,   /* the same, as that node saw it */
    SPAN_LOCK_WAIT,
    SPAN_LEADER_WAIT, /* at a leader, for anything but a lock */
    SPAN_REPLICATION,
    SPAN_COMMIT_WAIT,
    SPAN_LEADER_SEARCH,
    SPAN_RETRY,
    SPAN_KINDS
};

/* A lock's holder is first known by its transaction or by its session. Unknown fields are zero. */
struct lock_holder {
    struct txn_id txn;
    uint32_t session, role;
};

/* In a list of spans, a parent is directly followed by its descendants, and none outlasts it. */
struct trace_span {
    int64_t start_ns; /* monotonic in a recorder; since the statement's start in a trace */
    int64_t duration_ns;
    group_id tablet; /* 0: none */
    struct lock_holder holder;
    node_id node;     /* where it happened; 0: at the gateway */
    node_id peer;     /* of a request: the node that was asked */
    uint8_t kind;     /* enum span_kind */
    uint8_t request;  /* enum request_kind; 0: none */
    uint8_t depth;    /* 0: a child of the statement */
    char sqlstate[6]; /* empty unless it failed */
};

struct trace_recorder;

/* Names one statement. Spans that arrive after a later statement's are ignored. */
struct trace_ref {
    struct trace_recorder *recorder; /* NULL: nothing is recorded */
    uint64_t statement;              /* increases */
};

/* The statement for which this thread works. Whoever sets it keeps the recorder alive. */
extern _Thread_local struct trace_ref thread_trace;

struct trace_recorder *trace_recorder_new(void);
/* Work that may outlive its session takes a reference. Both accept NULL. */
void trace_recorder_ref(struct trace_recorder *r);
void trace_recorder_unref(struct trace_recorder *r);

/* Adds a span and its descendants. A wait that continues the previous one extends it. */
void trace_add(struct trace_ref to, const struct trace_span *spans, size_t n);
/* Adds a span of the thread's statement, if there is one, that ends now. */
void trace_add_wait(enum span_kind kind, int64_t start_mono, struct lock_holder holder);
/* If the thread's last span is a lock wait, moves its start back to start_mono, and drops the spans
 * that it then covers. That is for a wait whose polls are requests of their own. */
void trace_cover_polls(int64_t start_mono);

/* Copies the statement's spans, ordered by their start, and returns their number. */
size_t trace_collect(struct trace_ref from, struct trace_span out[static TRACE_SPANS_MAX],
                     uint64_t *out_n_dropped);

#endif

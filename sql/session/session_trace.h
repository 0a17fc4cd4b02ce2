/*
 * session_trace.h - decides which of a session's statements are traced, and completes their traces.
 *
 * Every statement is recorded while slow ones are wanted, so the inline functions here are on the
 * path of each. The statements of a session that runs inside another one's statement add their
 * spans to that. Thread: the session's.
 */
#ifndef MRD_SQL_SESSION_SESSION_TRACE_H
#define MRD_SQL_SESSION_SESSION_TRACE_H

#include "base/bytes.h"
#include "base/rng.h"
#include "base/status.h"
#include "base/trace_recorder.h"
#include "sql/session/trace_protocol.h"
#include "sql/settings/settings.h"

struct session;

struct session_trace {
    struct trace_ref ref; /* owns the recorder */
    struct rng rng;       /* for ids and sampling; the session's own can be seeded by the client */
    bool is_attached;     /* thread_trace is `ref` */

    /* The running statement, or the last one. */
    int64_t start_mono, planning_ns;
    int64_t keep_from_ns; /* the trace is kept if it takes this long; INT64_MAX: not recorded */
    uint64_t last_kept;   /* the number of a statement */
    /* What only some statements have. It is stale unless `statement` is the running one. */
    struct trace_extras {
        uint64_t statement;
        struct traceparent parent;
        bool is_sampled;
        int64_t earlier_ns, earlier_retries; /* of attempts that the frontend has repeated */
    } extras;

    /* What is known of the next statement. */
    struct traceparent next_parent;
    bool is_repetition;
    int64_t pause_start_mono, pause_end_mono; /* before a repetition */
};

void session_trace_open(struct session_trace *t);
void session_trace_close(struct session_trace *t);

void session_trace_scan_comments(struct session_trace *t, const char *text, size_t begin,
                                 size_t end);
/* Looks for the next statement's traceparent before and after text[begin, end). Only blanks,
 * semicolons and comments stand there. */
static inline void session_trace_read_comments(struct session_trace *t, const char *text,
                                               size_t begin, size_t end)
{
    if (begin != 0 || (text[end] != '\0' && text[end + 1] != '\0'))
        session_trace_scan_comments(t, text, begin, end);
}

static inline void session_trace_attach(struct session_trace *t)
{
    t->is_attached = t->keep_from_ns != INT64_MAX && thread_trace.recorder == NULL;
    if (t->is_attached)
        thread_trace = t->ref;
}

static inline void session_trace_detach(struct session_trace *t)
{
    if (t->is_attached)
        thread_trace.recorder = NULL;
    t->is_attached = false;
}

void session_trace_add_extras(struct session *s, int64_t previous_start_mono);

/* The statement began at start_mono, with the planning that was done when it was prepared. */
static inline void session_trace_begin(struct session *s, struct session_trace *t,
                                       const struct log_settings *settings, int64_t start_mono,
                                       int64_t planning_ns)
{
    int64_t previous_start_mono = t->start_mono;

    t->ref.statement++;
    t->start_mono = start_mono;
    t->planning_ns = planning_ns;
    t->keep_from_ns = settings->trace_min_duration_ns;
    if (t->next_parent.span_id != 0 || t->is_repetition || settings->trace_sample_rate > 0)
        session_trace_add_extras(s, previous_start_mono);
    session_trace_attach(t);
    if (!t->is_attached)
        t->keep_from_ns = INT64_MAX;
}

/* Records a pause before another attempt, which began at start_mono and has just ended. */
void session_trace_pause(struct session_trace *t, int64_t start_mono);

/* Stores the trace of the statement that the statistics have just counted. It has taken ns, which
 * is at least keep_from_ns. err is NULL if it succeeded. */
void session_trace_keep(struct session *s, int64_t ns, const struct err *err);

#endif

/*
 * trace_store.h - the recent traces of one node's sessions, and their collection from all nodes.
 *
 * Slow statements have their own list, so that sampling cannot displace them. A trace with a lock
 * wait is held back until the holder's node has said which session that was; the session that has
 * waited does not wait for this too.
 *
 * Threads: any, except where noted. Lock order: the store, then the sink's.
 */
#ifndef MRD_SQL_SERVICES_ACTIVITY_TRACE_STORE_H
#define MRD_SQL_SERVICES_ACTIVITY_TRACE_STORE_H

#include "sql/services/activity/trace.h"

enum {
    TRACES_MAX = 500,               /* in each list; the oldest make room */
    TRACES_BYTES_MAX = 1024 * 1024, /* likewise, and of the traces that are held back */
    TRACES_WAIT_MS = 1000           /* for the answer of another node */
};

struct activities;
struct trace_store;

/* `activities` is borrowed. */
struct trace_store *trace_store_new(struct activities *activities);
void trace_store_free(struct trace_store *ts);

/* Gets the encoding of each trace that is stored, under the store's lock. It must not block. */
struct trace_sink {
    void (*fn)(void *arg, struct bytes trace); /* NULL: none */
    void *arg;
};
void trace_store_set_sink(struct trace_store *ts, struct trace_sink sink);

void trace_store_add(struct trace_store *ts, const struct trace *t);

/* Waits for traces that are held back, names their holders and stores them. One thread calls it
 * repeatedly, until trace_store_stop(). Before its first call and after that, none is held back. */
void trace_store_round(struct trace_store *ts);
void trace_store_stop(struct trace_store *ts);

struct trace_report {
    struct trace_list traces; /* newest first; the caller frees it with ARRAY_FINI */
    node_id silent[CLUSTER_SIZE_MAX];
    size_t n_silent;
};
/* Collects the traces of all nodes and all roles. What they point to is in `mem`. */
void trace_store_report(struct trace_store *ts, struct arena *mem, struct trace_report *out);

/* Answers another node. Returns false if the question is about something else. */
bool trace_store_serve(struct trace_store *ts, struct bytes question, struct buf *out);

#endif

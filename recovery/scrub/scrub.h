/*
 * scrub.h - finds replicas whose rows differ from the others', and repairs them.
 *
 * A scrub is a job. It compares digests of all replicas, span by span. Each node runs a thread that
 * computes them, and compares the tablets that it leads. docs/internals/recovery.md has the
 * invariants (C1 to C8).
 *
 * Threads: open, stop and close belong to the thread that wires the node; scrub_round() to any one
 * thread; the rest to any.
 */
#ifndef MRD_PLACEMENT_SCRUB_H
#define MRD_PLACEMENT_SCRUB_H

#include "base/metrics.h"
#include "base/rpc.h"
#include "txn/jobs/jobs.h"

enum {
    SCRUB_SPAN_BYTES = 16 << 20,  /* of keys and values that are compared at one timestamp */
    SCRUB_BYTES_PER_S = 32 << 20, /* read on each node */
    SCRUB_INTERVAL_S = 7 * 86400, /* the default */
    SCRUB_FIRST_AFTER_S = 3600    /* of uptime, before a cluster's first automatic scrub */
};

struct scrub;

struct scrub_options {
    struct store *store; /* borrowed, as all below */
    struct txn_space *space;
    struct rpc *rpc;
    struct jobs *jobs;
    struct logger *log;
    struct metrics *metrics;
    const char *data_dir; /* the rows of repaired replicas are saved in its subdirectory "scrub" */
    int64_t interval_ns;  /* between automatic scrubs; 0: there are none */
    size_t span_bytes;    /* 0: SCRUB_SPAN_BYTES */
    uint64_t bytes_per_s; /* 0: SCRUB_BYTES_PER_S */
};

/* Registers the job kind and the message type: call it before jobs run, and before rpc_start(). */
enum status scrub_open(const struct scrub_options *opts, struct scrub **out,
                       struct err *err) MRD_CHECKED;
/* Ends the thread. Call it before rpc_close(), and scrub_close() after. Both accept NULL. */
void scrub_stop(struct scrub *s);
void scrub_close(struct scrub *s);

/* Starts a scrub when one is due, and updates the gauges. Call it every few seconds. */
void scrub_round(struct scrub *s, const struct txn_patience *how);

/* Creates a scrub job. 55006 if one is running or paused. */
enum status scrub_begin(struct txn_space *space, struct jobs *jobs, const struct txn_patience *how,
                        uint64_t *out_job, struct err *err) MRD_CHECKED;

struct scrub_summary {
    uint64_t n_tablets, n_rows, n_bytes; /* that were compared */
    uint64_t n_repaired;                 /* replicas */
    uint64_t n_unresolved;               /* tablets whose replicas still differ */
    group_id first_unresolved, last_unresolved;
};
/* The result of a scrub job that is done. 42704 if the job is no longer listed. */
enum status scrub_result(struct txn_space *space, uint64_t job, struct scrub_summary *out,
                         struct err *err) MRD_CHECKED;

#endif

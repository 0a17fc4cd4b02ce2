/*
 * mix.h - runs a weighted mix of operations in a closed loop, with a thread for each client.
 */
#ifndef MRD_TOOLS_BENCH_MIX_H
#define MRD_TOOLS_BENCH_MIX_H

#include "base/rng.h"
#include "meridian.h"
#include "tools/bench/bench_int.h"

enum { MIX_OPS_MAX = 5 };

struct mix_client {
    int64_t number;    /* from 0 */
    struct rng rng;    /* an operation that is repeated draws the same numbers again */
    int64_t n_retries; /* of the operation, which adds those that it makes by itself */
    const char *flaw;  /* of its result; NULL: `error` says why it has failed */
    struct mrd_error error;
};

struct mix_op {
    const char *name;
    unsigned percent;
};

struct mix {
    const struct mix_op *ops;
    unsigned n_ops;
    int64_t n_clients, run_ns, warmup_ns;
    const pid_t *pids; /* of the servers, whose child processes count too */
    size_t n_pids;
    /* Runs on the client's thread, and again after MRD_RETRY. */
    enum mrd_status (*operate)(void *arg, struct mix_client *client, unsigned op);
    void (*on_measuring)(void *arg); /* the warm-up is over; may be NULL */
    void *arg;
};

struct mix_result {
    struct hist latency[MIX_OPS_MAX]; /* of the operations that were measured */
    int64_t n_ops[MIX_OPS_MAX];       /* likewise */
    int64_t n_measured, n_retries;    /* likewise, of all kinds */
    int64_t n_errors;                 /* of the whole run, with its warm-up */
    char first_error[512];
    double elapsed_s, server_cpu_s;
};

/* `out` must be zeroed. False: it has been said why not. */
bool mix_run(const struct mix *m, struct mix_result *out);
/* Prints a line for each kind of operation. Returns false if one has no figure. */
bool mix_print_latencies(const struct mix *m, const struct mix_result *r);
/* Prints the servers' CPU and the first error, as far as there are any. */
void mix_print_costs(const struct mix *m, const struct mix_result *r);

#endif

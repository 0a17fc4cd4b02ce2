/*
 * bench_int.h - what the files of the bench share: first what every bench uses (bench.c), then the parts of `bench kv`:
 * kv_plan.c (flags, order of runs), kv.c (the clients of one run), report.c (what a run has shown).
 */
#ifndef MRD_TOOLS_BENCH_BENCH_INT_H
#define MRD_TOOLS_BENCH_BENCH_INT_H

#include <stdbool.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "tools/bench/flags.h"
#include "tools/bench/zipf.h"
#include "tools/local/proc_stat.h"

enum { BENCH_USAGE = 64 };
#define BENCH_TIME_MAX (86400 * (int64_t)NS_PER_S) /* of a run */

/* Each returns an exit code; argv[0] is its name. */
int bench_kv(int argc, char **argv);
int bench_metadata(int argc, char **argv);
int bench_tpcc(int argc, char **argv);
int bench_failover(int argc, char **argv);
int bench_groups(int argc, char **argv);
int bench_tablets(int argc, char **argv);
int bench_cache(int argc, char **argv);
int bench_changes(int argc, char **argv);
int bench_catch_up(int argc, char **argv);
int bench_watches(int argc, char **argv);
int bench_readers(int argc, char **argv);

/* Says what went wrong; returns false. */
bool bench_failed(const char *fmt, ...) MRD_PRINTF(1, 2);
struct mrd_conn;
/* Says what the connection's last error was; returns false. */
bool bench_sql_failed(struct mrd_conn *c);
/* Runs a statement, for up to a minute while it may be retried. False: it has been said why not. */
bool bench_sql(struct mrd_conn *c, const char *format, ...) MRD_PRINTF(2, 3);
void bench_usage(const pid_t *pids, size_t n, bool with_children, struct proc_usage *out);
/* A cluster that takes writes; NULL: it has been said why not. */
struct local_cluster *bench_start(const struct local_options *opts);
/* Says where it lies if data and logs are kept. NULL is fine. */
void bench_stop(struct local_cluster *lc, bool keep);
/* Replicas, clock, bound and lease, for a report's head: `where` is asked. */
void bench_describe(const char *where, int n_nodes, const char *lease, const char *place, char *out,
                    size_t size);
/* Opens a pool with room for so many clients at each node. NULL: it has been said why not. */
struct mrd_pool *bench_open_pool(const char *where, int n_clients);
/* Sorts the figures, and returns the middle one, or the mean of the two in the middle. */
double bench_median(double *figures, size_t n);

/* ---- bench kv ---- */

enum bench_op { BENCH_UPSERT, BENCH_GET, BENCH_COUNT, BENCH_OPS };
enum bench_keys { BENCH_UNIFORM, BENCH_ZIPFIAN, BENCH_DISTRIBUTIONS };
enum {
    BENCH_NODES_MAX = 9,
    BENCH_WHERE_MAX = 512,
    BENCH_CLIENTS_MAX = 1024,
    BENCH_LIST_MAX = 16,
    BENCH_TABLETS_MAX = 10000,
    BENCH_PIDS_MAX = 64
};
enum { BENCH_STAMP_MARK = '@', BENCH_STAMP_LEN = 20 };

struct bench {
    char where[BENCH_NODES_MAX]
              [BENCH_WHERE_MAX]; /* client i connects to the i-th, round and round */
    size_t n_where;
    char pool_where[BENCH_WHERE_MAX]; /* if set, clients share a pool with this URL instead */
    int64_t read_batch;               /* MRD_POOL_READ_BATCH of that pool; 0: its default */
    int64_t write_batch;              /* likewise MRD_POOL_WRITE_BATCH */
    int64_t n_keys;
    int value_len; /* bytes */
    int64_t run_ns, warmup_ns;
    int64_t n_tablets; /* that the table is cut into */
    int64_t n_idle;    /* tablets of another table, which nobody asks */
    /* The cluster is the benchmark's own, with nodes 1 to n_where, so it may move leaders. */
    bool assigns_leaders;
    struct zipf zipf;
    pid_t pids[BENCH_PIDS_MAX];
    size_t n_pids;
    bool counts_children;  /* the CPU of their child processes counts too */
    const char *disk_path; /* on the disk whose flushes count; NULL: not known */
    char setting[256];     /* clock, bound, lease, replicas: stands in every report */
    FILE *tsv;             /* NULL: none */
};

/* What the nodes that clients are connected to have counted; -1: not known. */
enum bench_count { BENCH_SYNCS, BENCH_SLOTS, BENCH_FRAMES, BENCH_ROUNDS, BENCH_COUNTS };

/* One run. */
struct bench_run {
    enum bench_op op;
    enum bench_keys keys;
    int clients;
    int64_t rate; /* operations per second of all clients together; 0: a closed loop */
    /* A value begins with BENCH_STAMP_MARK and 19 digits: mono_now() at the start of its upsert, or
     * 0 outside the measurement. */
    bool stamps;
    /* measured */
    double elapsed_s, client_cpu_s;
    int64_t ops, errors, retries;
    int64_t n_stamped;    /* acknowledged operations that began during the measurement */
    struct hist *latency; /* heap, the run's */
    struct proc_usage used;
    struct disk_usage disk;
    int64_t counts[BENCH_COUNTS];
    char first_error[512];
};

/* Makes the table and fills it with every key. False: it has been said why not. */
bool kv_load(const struct bench *b);
/* Creates an empty table of n tablets, and waits until the nodes share their leaders. */
bool kv_add_idle_tablets(struct mrd_conn *c, int64_t n, size_t n_nodes);
/* False: no client could connect; first_error says why. */
bool kv_run(const struct bench *b, struct bench_run *run);

void report_head(const struct bench *b);
void report_run(const struct bench *b, const struct bench_run *run);
void report_budget(const struct bench_run *run);

/* Reads the value of --pids, which may be NULL. False: it has been said what is wrong. */
bool bench_parse_pids(const char *list, pid_t out[BENCH_PIDS_MAX], size_t *out_n);
const char *bench_op_name(enum bench_op op);
const char *bench_keys_name(enum bench_keys keys);

#endif

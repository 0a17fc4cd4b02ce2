#include "tools/bench/bench.h"
#include "base/check.h"

#include <signal.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>

#include "base/sort.h"
#include "meridian.h"
#include "tools/bench/bench_int.h"

static const struct {
    const char *name, *summary;
    int (*run)(int argc, char **argv); /* argv[0] is the name; returns an exit code */
} benches[] = {
    {"kv", "Measure throughput, latency and CPU of upserts and reads by key.", bench_kv},
    {"metadata", "Measure the operations of a file-metadata service.", bench_metadata},
    {"tpcc", "Measure a workload derived from TPC-C, also on PostgreSQL.", bench_tpcc},
    {"failover", "Measure how long writes pause when the leader is killed.", bench_failover},
    {"groups", "Measure the cost of idle Paxos groups.", bench_groups},
    {"tablets", "Measure the cost of transactions that span several tablets.", bench_tablets},
    {"cache", "Measure hits, misses and writers' waits of the client cache.", bench_cache},
    {"changes", "Measure the CPU and the latency of change streams.", bench_changes},
    {"catchup", "Measure how fast a reader of changes catches up.", bench_catch_up},
    {"watches", "Measure the memory, idle CPU and latency of many watches.", bench_watches},
    {"readers", "Measure readers of changes in a failover, far behind, or idle.", bench_readers},
};
enum { READY_MS = 30000, RETRY_S = 60, RETRY_PAUSE_MS = 100 };
enum { PROCESSES_MAX = 2 * BENCH_CLIENTS_MAX };
enum { N_BENCHES = sizeof benches / sizeof benches[0] };

static void help(FILE *to)
{
    (void)fputs("usage: meridian bench NAME [flags]\n\nBenchmarks:\n", to);
    for (size_t i = 0; i < N_BENCHES; i++)
        (void)fprintf(to, "  %-10s %s\n", benches[i].name, benches[i].summary);
    (void)fputs("\nmeridian bench NAME --help describes a benchmark and its flags.\n", to);
}

int cmd_bench(int argc, char **argv)
{
    const char *name = argc > 1 ? argv[1] : "";

    (void)signal(SIGPIPE, SIG_IGN);
    for (size_t i = 0; i < N_BENCHES; i++)
        if (strcmp(name, benches[i].name) == 0)
            return benches[i].run(argc - 1, argv + 1);
    if (strcmp(name, "--help") == 0) {
        help(stdout);
        return EXIT_SUCCESS;
    }
    if (*name != '\0')
        (void)fprintf(stderr,
                      "bench: unknown benchmark \"%s\"\n"
                      "\n",
                      name);
    help(stderr);
    return BENCH_USAGE;
}

/* ---- what they share ---- */

bool bench_failed(const char *fmt, ...)
{
    va_list ap;

    (void)fputs("bench: ", stderr);
    va_start(ap, fmt);
    (void)vfprintf(stderr, fmt, ap);
    va_end(ap);
    (void)fputc('\n', stderr);
    return false;
}

bool bench_sql_failed(struct mrd_conn *c)
{
    return bench_failed("%s: %s", mrd_error(c)->sqlstate, mrd_error(c)->message);
}

bool bench_sql(struct mrd_conn *c, const char *format, ...)
{
    int64_t until = mono_now() + RETRY_S * (int64_t)NS_PER_S;
    enum mrd_status st;
    char *sql;
    int length;
    va_list ap;

    va_start(ap, format);
    length = vasprintf(&sql, format, ap);
    va_end(ap);
    ASSERT(length >= 0);
    while ((st = mrd_run(c, sql, NULL)) == MRD_RETRY && mono_now() < until)
        mono_sleep_until(mono_now() + RETRY_PAUSE_MS * (int64_t)NS_PER_MS);
    free(sql);
    return st == MRD_OK || bench_sql_failed(c);
}

void bench_usage(const pid_t *pids, size_t n, bool with_children, struct proc_usage *out)
{
    pid_t all[PROCESSES_MAX];
    size_t n_all = n;

    memcpy(all, pids, n * sizeof *all);
    for (size_t i = 0; with_children && i < n; i++)
        n_all += proc_children_of(pids[i], all + n_all, PROCESSES_MAX - n_all);
    proc_usage_of(all, n_all, out);
}

double bench_median(double *figures, size_t n)
{
    qsort(figures, n, sizeof *figures, sort_double);
    return (figures[(n - 1) / 2] + figures[n / 2]) / 2;
}

struct local_cluster *bench_start(const struct local_options *opts)
{
    struct local_cluster *lc = NULL;
    struct err err;
    enum status st;

    TRY(local_cluster_new(opts, &lc, &err));
    for (int i = 1; i <= opts->n_nodes; i++)
        TRY(local_cluster_start(lc, i, &err));
    TRY(local_cluster_wait_writable(lc, READY_MS, &err));
    return lc;
out:
    (void)bench_failed("%s", err.msg);
    bench_stop(lc, true);
    return NULL;
}

void bench_stop(struct local_cluster *lc, bool keep)
{
    if (lc != NULL && keep)
        (void)fprintf(stderr, "bench: data and logs are kept in %s\n", local_cluster_dir(lc));
    local_cluster_free(lc, keep);
}

struct mrd_pool *bench_open_pool(const char *where, int n_clients)
{
    struct mrd_pool *pool = NULL;
    struct mrd_error err = {0};

    if (mrd_pool_open(where, &pool, &err) != MRD_OK)
        (void)bench_failed("%s", err.message);
    else
        (void)mrd_pool_set(pool, MRD_POOL_MAX_CONNECTIONS, n_clients); /* it is in range */
    return pool;
}

void bench_describe(const char *where, int n_nodes, const char *lease, const char *place, char *out,
                    size_t size)
{
    char source[64], bound[32], replicas[32] = "";

    if (n_nodes > 0)
        (void)snprintf(replicas, sizeof replicas, "%d replicas, ", n_nodes);
    local_cluster_info(where, "TIME", "source", source, sizeof source);
    local_cluster_info(where, "TIME", "bound", bound, sizeof bound);
    if (*source == '\0') /* another server: what it promises is not ours to say */
        (void)snprintf(out, size,
                       "the server reports no clock; durability depends on its configuration");
    else
        (void)snprintf(out, size,
                       "%severy commit synced by a majority; clock %s, bound %s; lease %s; "
                       "clients on %s",
                       replicas, source, *bound == '\0' ? "?" : bound, lease, place);
}

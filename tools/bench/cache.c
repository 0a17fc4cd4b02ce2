/*
 * bench cache: what the cache in libmeridian saves readers and servers, and what it costs writers.
 *
 * Two tables have the same rows, one with cache_lease and one without. Client i uses node i.
 */
#include <inttypes.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/check.h"
#include "base/rng.h"
#include "meridian.h"
#include "tools/bench/bench_int.h"

enum {
    NODES = 3,
    CACHES_MAX = 64,
    LOAD_ROWS = 1000, /* of one INSERT */
    HITS = 1000000,   /* that are timed */
    WRITES = 200,     /* likewise, each of another key */
    STOPPED_WRITES = 3,
    HIT_PATIENCE_S = 10
};
enum table { PLAIN, CACHED, TABLES };

static const char *const table_names[TABLES] = {"plain", "cached"};
static const char *const reads[TABLES] = {"SELECT v FROM plain WHERE k = $1",
                                          "SELECT v FROM cached WHERE k = $1"};
static const char *const writes[TABLES] = {"UPDATE plain SET v = v + 1 WHERE k = $1",
                                           "UPDATE cached SET v = v + 1 WHERE k = $1"};

static const char about[] =
    "usage: meridian bench cache [flags]\n"
    "\n"
    "Measures the cache in libmeridian on three local nodes: hits and misses, the servers' CPU\n"
    "under a mixed load with and without it, and how long writers wait for its leases.\n";

struct cache_bench;

struct client {
    struct cache_bench *bench;
    char where[BENCH_WHERE_MAX];
    struct mrd_conn *conn;
    struct mrd_stmt *read, *write[TABLES]; /* `read` is of the plain table */
    struct mrd_cache *cache;
    struct rng rng;
    pthread_t thread;
    int64_t n_ops, n_errors;
};

struct cache_bench {
    struct bench_nodes nodes;
    int64_t n_keys, n_caches, write_percent, cache_lease_ms, run_ns;
    struct local_cluster *cluster;
    struct client clients[CACHES_MAX];
    enum table table; /* of the mixed load */
    atomic_bool ends;
};

/* Operations. */

static bool read_key(struct client *c, enum table table, int64_t key)
{
    struct mrd_value k = mrd_int64(key);
    struct mrd_rows *rows = NULL;
    enum mrd_status st = table == CACHED
                             ? mrd_cache_query(c->cache, reads[CACHED], &k, 1, &rows, NULL)
                             : mrd_stmt_query(c->read, &k, 1, &rows);
    bool found = st == MRD_OK && mrd_next(rows) == MRD_OK && !mrd_is_null(rows, 0);

    mrd_rows_close(rows);
    c->n_errors += !found;
    return found;
}

static bool write_key(struct client *c, enum table table, int64_t key)
{
    struct mrd_value k = mrd_int64(key);
    bool written = mrd_stmt_run(c->write[table], &k, 1, NULL) == MRD_OK;

    c->n_errors += !written;
    return written;
}

static bool read_until_hit(struct client *c, int64_t key)
{
    int64_t hits = mrd_cache_stat(c->cache, MRD_CACHE_HITS);
    int64_t until = mono_now() + HIT_PATIENCE_S * (int64_t)NS_PER_S;

    while (read_key(c, CACHED, key) && mono_now() < until)
        if (mrd_cache_stat(c->cache, MRD_CACHE_HITS) > hits)
            return true;
    return bench_failed("key %" PRId64 " could not be read from the cache", key);
}

/* Setup. */

static bool load(const struct cache_bench *b, struct mrd_conn *conn)
{
    char sql[256];
    bool ok;

    (void)snprintf(sql, sizeof sql,
                   "CREATE TABLE plain (k BIGINT PRIMARY KEY, v BIGINT); "
                   "CREATE TABLE cached (k BIGINT PRIMARY KEY, v BIGINT) "
                   "WITH (cache_lease = '%" PRId64 "ms')",
                   b->cache_lease_ms);
    ok = mrd_run(conn, sql, NULL) == MRD_OK;
    for (int table = 0; table < TABLES; table++) {
        for (int64_t from = 0; ok && from < b->n_keys; from += LOAD_ROWS) {
            int64_t end = from + LOAD_ROWS < b->n_keys ? from + LOAD_ROWS : b->n_keys;

            (void)snprintf(sql, sizeof sql,
                           "INSERT INTO %s SELECT g, 0 FROM generate_series(%" PRId64 ", %" PRId64
                           ") g",
                           table_names[table], from, end - 1);
            ok = mrd_run(conn, sql, NULL) == MRD_OK;
        }
    }
    return ok || bench_failed("loading the tables: %s", mrd_error(conn)->message);
}

static bool open_client(struct cache_bench *b, int i)
{
    struct client *c = &b->clients[i];
    struct mrd_error err;

    c->bench = b;
    rng_seed(&c->rng, (uint64_t)i + 1);
    local_cluster_where_node(b->cluster, i % NODES + 1, c->where, sizeof c->where);
    if (mrd_connect(c->where, &c->conn, &err) != MRD_OK ||
        mrd_cache_open(c->where, &c->cache, &err) != MRD_OK)
        return bench_failed("client %d: %s", i + 1, err.message);
    if (i == 0 && !load(b, c->conn))
        return false;
    return (mrd_prepare(c->conn, reads[PLAIN], &c->read) == MRD_OK &&
            mrd_prepare(c->conn, writes[PLAIN], &c->write[PLAIN]) == MRD_OK &&
            mrd_prepare(c->conn, writes[CACHED], &c->write[CACHED]) == MRD_OK) ||
           bench_failed("client %d: %s", i + 1, mrd_error(c->conn)->message);
}

static void close_caches(struct cache_bench *b)
{
    for (int i = 0; i < b->n_caches; i++) {
        mrd_cache_close(b->clients[i].cache);
        b->clients[i].cache = NULL;
    }
}

static void close_clients(struct cache_bench *b)
{
    close_caches(b);
    for (int i = 0; i < b->n_caches; i++) {
        mrd_stmt_close(b->clients[i].read);
        mrd_stmt_close(b->clients[i].write[PLAIN]);
        mrd_stmt_close(b->clients[i].write[CACHED]);
        mrd_close(b->clients[i].conn);
    }
}

/* Measurements. */

static double median_us(const struct hist *h)
{
    return (double)hist_quantile(h, 0.5) / NS_PER_US;
}

static int64_t sum_stat(const struct cache_bench *b, enum mrd_cache_statistic stat)
{
    int64_t sum = 0;

    for (int i = 0; i < b->n_caches; i++)
        sum += mrd_cache_stat(b->clients[i].cache, stat);
    return sum;
}

/* Reads every key once through every cache, which fills them. */
static void measure_misses(struct cache_bench *b, struct hist *latency)
{
    for (int64_t key = 0; key < b->n_keys; key++) {
        for (int i = 0; i < b->n_caches; i++) {
            for (enum table table = 0; table < TABLES; table++) {
                int64_t began = mono_now();

                if (read_key(&b->clients[i], table, key))
                    hist_add(&latency[table], mono_now() - began);
            }
        }
    }
    (void)printf("plain read, median   %10.1f us\n"
                 "miss, median         %10.1f us  %.2f times a plain read\n",
                 median_us(&latency[PLAIN]), median_us(&latency[CACHED]),
                 median_us(&latency[CACHED]) / median_us(&latency[PLAIN]));
}

static void measure_hits(struct cache_bench *b)
{
    struct client *c = &b->clients[0];
    int64_t began, misses;

    for (int64_t key = 0; key < b->n_keys; key++)
        (void)read_key(c, CACHED, key); /* counts its errors */
    misses = sum_stat(b, MRD_CACHE_MISSES);
    began = mono_now();
    for (int i = 0; i < HITS; i++)
        (void)read_key(c, CACHED, (int64_t)rng_below(&c->rng, (uint64_t)b->n_keys));
    (void)printf("hit, mean            %10.3f us  of %d reads, %" PRId64 " of which missed\n",
                 (double)(mono_now() - began) / NS_PER_US / HITS, HITS,
                 sum_stat(b, MRD_CACHE_MISSES) - misses);
}

static void *run_mixed(void *arg)
{
    struct client *c = arg;
    const struct cache_bench *b = c->bench;

    for (c->n_ops = 0; !atomic_load_explicit(&b->ends, memory_order_relaxed);) {
        int64_t key = (int64_t)rng_below(&c->rng, (uint64_t)b->n_keys);

        c->n_ops += (int64_t)rng_below(&c->rng, 100) < b->write_percent
                        ? write_key(c, b->table, key)
                        : read_key(c, b->table, key);
    }
    return NULL;
}

/* Returns the servers' CPU for each operation, in microseconds. */
static double measure_mixed(struct cache_bench *b, enum table table)
{
    int64_t hits = sum_stat(b, MRD_CACHE_HITS), misses = sum_stat(b, MRD_CACHE_MISSES);
    int64_t began = mono_now(), n_ops = 0;
    struct proc_usage before, after;
    pid_t pids[NODES];
    double cpu_us;

    for (int i = 0; i < NODES; i++)
        pids[i] = local_cluster_pid(b->cluster, i + 1);
    b->table = table;
    b->ends = false;
    proc_usage_of(pids, NODES, &before);
    for (int i = 0; i < b->n_caches; i++) {
        int rc = pthread_create(&b->clients[i].thread, NULL, run_mixed, &b->clients[i]);

        ASSERT(rc == 0);
    }
    mono_sleep_until(began + b->run_ns);
    b->ends = true;
    for (int i = 0; i < b->n_caches; i++) {
        pthread_join(b->clients[i].thread, NULL);
        n_ops += b->clients[i].n_ops;
    }
    proc_usage_of(pids, NODES, &after);
    cpu_us = (after.cpu_s - before.cpu_s) * 1e6 / (double)(n_ops > 0 ? n_ops : 1);
    hits = sum_stat(b, MRD_CACHE_HITS) - hits;
    misses = sum_stat(b, MRD_CACHE_MISSES) - misses;
    (void)printf("mixed load, %-8s %10.2f us  of server CPU per operation; %.0f per second",
                 table_names[table], cpu_us,
                 (double)n_ops * NS_PER_S / (double)(mono_now() - began));
    if (hits + misses > 0)
        (void)printf("; %.1f%% hits", 100.0 * (double)hits / (double)(hits + misses));
    (void)putchar('\n');
    return cpu_us;
}

static bool measure_writes(struct cache_bench *b, struct hist *latency)
{
    for (int64_t n = 0; n < WRITES; n++) {
        for (int i = 0; i < b->n_caches; i++)
            if (!read_until_hit(&b->clients[i], n % b->n_keys))
                return false;
        for (enum table table = 0; table < TABLES; table++) {
            int64_t began = mono_now();

            if (write_key(&b->clients[0], table, n % b->n_keys))
                hist_add(&latency[table], mono_now() - began);
        }
    }
    (void)printf("write, median        %10.1f us\n"
                 "  of a cached key    %10.1f us  in all caches\n",
                 median_us(&latency[PLAIN]), median_us(&latency[CACHED]));
    return true;
}

/* In a child process: takes a lease and stops at once, when the lease has longest to run. */
static _Noreturn void lease_and_stop(struct client *c)
{
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    if (mrd_cache_open(c->where, &c->cache, NULL) == MRD_OK && read_until_hit(c, 0))
        (void)raise(SIGSTOP);
    _exit(EXIT_FAILURE);
}

static bool measure_stopped(struct cache_bench *b)
{
    int64_t longest = 0;

    close_caches(b); /* their threads must not be running during fork() */
    for (int i = 0; i < STOPPED_WRITES; i++) {
        pid_t child = fork();
        int64_t began;
        int status;

        if (child == 0)
            lease_and_stop(&b->clients[0]);
        if (child < 0 || waitpid(child, &status, WUNTRACED) != child || !WIFSTOPPED(status))
            return bench_failed("could not start a client that stops");
        began = mono_now();
        (void)write_key(&b->clients[0], CACHED, 0); /* counts its errors */
        if (mono_now() - began > longest)
            longest = mono_now() - began;
        (void)kill(child, SIGKILL);
        (void)waitpid(child, NULL, 0);
    }
    (void)printf("  cache stopped      %10.1f ms  at most; the lease is %" PRId64 " ms\n",
                 (double)longest / NS_PER_MS, b->cache_lease_ms);
    return true;
}

static bool measure(struct cache_bench *b)
{
    struct hist *latency = xcalloc(2 * TABLES, sizeof *latency);
    int64_t n_errors = 0;
    double cached_us;
    char setting[256];
    bool ok;

    (void)printf("%" PRId64 " keys, %" PRId64
                 " clients with a cache each; the mixed load has %" PRId64 "%% writes\n\n",
                 b->n_keys, b->n_caches, b->write_percent);
    measure_misses(b, latency);
    cached_us = measure_mixed(b, CACHED);
    (void)printf("  cached / plain     %10.2f\n", cached_us / measure_mixed(b, PLAIN));
    measure_hits(b);
    ok = measure_writes(b, latency + TABLES) && fflush(stdout) == 0 && measure_stopped(b);
    free(latency);
    bench_describe(b->clients[0].where, NODES, b->nodes.opts.lease, "all nodes", setting,
                   sizeof setting);
    (void)printf("\n%s\n", setting);
    for (int i = 0; i < b->n_caches; i++)
        n_errors += b->clients[i].n_errors;
    return ok && (n_errors == 0 || bench_failed("%" PRId64 " operations failed", n_errors));
}

static bool run(struct cache_bench *b)
{
    bool ok = true;

    b->cluster = bench_start(&b->nodes.opts);
    if (b->cluster == NULL)
        return false;
    for (int i = 0; ok && i < b->n_caches; i++)
        ok = open_client(b, i);
    ok = ok && measure(b);
    close_clients(b);
    bench_stop(b->cluster, b->nodes.keep || !ok);
    return ok;
}

int bench_cache(int argc, char **argv)
{
    struct cache_bench b = {
        .nodes = {.opts = {.n_nodes = NODES, .time = "fixed:200us", .lease = "2s"}},
        .n_keys = 10000,
        .n_caches = 4,
        .write_percent = 1,
        .cache_lease_ms = 1000,
        .run_ns = 10 * (int64_t)NS_PER_S};
    const struct bench_flag flags[] = {
        {"keys", "N", "Number of rows (default 10000).", FLAG_NUMBER, &b.n_keys, 1, 10000000},
        {"caches", "N", "Number of clients, each with its own cache (default 4).", FLAG_NUMBER,
         &b.n_caches, 1, CACHES_MAX},
        {"write-percent", "N", "Percentage of writes in the mixed load (default 1).", FLAG_NUMBER,
         &b.write_percent, 0, 100},
        {"cache-lease-ms", "N", "The table's cache_lease, in milliseconds (default 1000).",
         FLAG_NUMBER, &b.cache_lease_ms, 100, 10000},
        {"seconds", "N", "Duration of each mixed load, in seconds (default 10).", FLAG_SECONDS,
         &b.run_ns, NS_PER_S / 10, BENCH_TIME_MAX},
        {0},
    };
    int code;

    if (!bench_flags(about, flags, &b.nodes, argc, argv, &code))
        return code;
    return run(&b) ? EXIT_SUCCESS : EXIT_FAILURE;
}

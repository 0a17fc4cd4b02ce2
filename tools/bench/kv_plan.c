/*
 * bench kv: its flags, and the runs that they ask for, one after the other.
 */
#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "tools/bench/bench_int.h"

struct kv_flags {
    const char *where, *pids, *tsv, *ops, *keys, *clients;
    bool start, no_load, spread, pool;
    struct bench_nodes nodes;
    int64_t n_nodes, n_keys, n_tablets, n_idle, read_batch, write_batch, value_len, run_ns,
        warmup_ns;
};

/* The three lists that a bench goes through, one run for each combination. */
struct plan {
    enum bench_op op[BENCH_OPS];
    enum bench_keys keys[BENCH_DISTRIBUTIONS];
    int clients[BENCH_LIST_MAX];
    size_t n_ops, n_keys, n_clients;
};

static const char about[] =
    "usage: meridian bench kv (--start | --where URL) [flags]\n"
    "\n"
    "Measures throughput, latency and CPU of durable upserts, strong reads by key, and increments\n"
    "of one row (count). --nodes, --lease, --time, --dir and --keep apply only with --start.\n";

enum { VALUE_MIN = 8, VALUE_MAX = 4096 }; /* bytes */

/* The next word of a list with commas; false at its end. */
static bool next_word(const char **list, char *out, size_t size)
{
    size_t n = strcspn(*list, ",");

    if (**list == '\0')
        return false;
    (void)snprintf(out, size, "%.*s", (int)n, *list);
    *list += n + ((*list)[n] == ',');
    return true;
}

static bool plan_ops(struct plan *p, const char *list)
{
    char word[32];

    while (next_word(&list, word, sizeof word)) {
        enum bench_op op = BENCH_UPSERT;

        while (op < BENCH_OPS && strcmp(word, bench_op_name(op)) != 0)
            op++;
        if (p->n_ops == BENCH_OPS || op == BENCH_OPS)
            return false;
        p->op[p->n_ops++] = op;
    }
    return p->n_ops != 0;
}

static bool plan_keys(struct plan *p, const char *list)
{
    char word[32];

    while (next_word(&list, word, sizeof word)) {
        enum bench_keys k = strcmp(word, "zipfian") == 0 ? BENCH_ZIPFIAN : BENCH_UNIFORM;

        if (p->n_keys == BENCH_DISTRIBUTIONS || strcmp(word, bench_keys_name(k)) != 0)
            return false;
        p->keys[p->n_keys++] = k;
    }
    return p->n_keys != 0;
}

static bool plan_clients(struct plan *p, const char *list)
{
    char word[32];
    int64_t n;

    while (next_word(&list, word, sizeof word)) {
        if (p->n_clients == BENCH_LIST_MAX)
            return bench_failed("--clients: more than %d numbers", BENCH_LIST_MAX);
        if (!bench_number("--clients", word, 1, BENCH_CLIENTS_MAX, &n))
            return false;
        p->clients[p->n_clients++] = (int)n;
    }
    return p->n_clients != 0 || bench_failed("--clients: no number");
}

/* False: it has been said what is wrong. */
static bool make_plan(const struct kv_flags *f, struct plan *p)
{
    *p = (struct plan){0};
    if (f->start == (f->where != NULL))
        return bench_failed("specify either --start or --where URL");
    if (f->read_batch != 0 && !f->pool)
        return bench_failed("--read-batch needs --pool");
    if (f->write_batch != 0 && !f->pool)
        return bench_failed("--write-batch needs --pool");
    if (!plan_ops(p, f->ops))
        return bench_failed("--op must be a list of upsert, get and count, not \"%s\"", f->ops);
    if (!plan_keys(p, f->keys))
        return bench_failed("--keys must be uniform, zipfian or both, not \"%s\"", f->keys);
    return plan_clients(p, f->clients);
}

/* The last and largest run of each operation shows where the CPU went. */
static int run_plan(const struct bench *b, const struct plan *p)
{
    int rc = EXIT_SUCCESS;

    report_head(b);
    for (size_t i = 0; i < p->n_ops; i++) {
        struct bench_run last = {0};

        for (size_t j = 0; j < p->n_keys; j++)
            for (size_t k = 0; k < p->n_clients; k++) {
                struct bench_run run = {
                    .op = p->op[i], .keys = p->keys[j], .clients = p->clients[k]};

                free(last.latency);
                if (!kv_run(b, &run)) {
                    (void)fprintf(stderr, "bench: %s\n", run.first_error);
                    free(run.latency);
                    return EXIT_FAILURE;
                }
                report_run(b, &run);
                rc = run.errors != 0 || run.ops == 0 ? EXIT_FAILURE : rc;
                last = run;
            }
        report_budget(&last);
        free(last.latency);
        (void)putchar('\n');
    }
    return rc;
}

static int bench_cluster(struct bench *b, const struct plan *p, bool load)
{
    if (load && !kv_load(b))
        return EXIT_FAILURE;
    zipf_init(&b->zipf, b->n_keys);
    return run_plan(b, p);
}

bool bench_parse_pids(const char *list, pid_t out[BENCH_PIDS_MAX], size_t *out_n)
{
    char word[32];
    int64_t pid;

    *out_n = 0;
    while (list != NULL && *out_n < BENCH_PIDS_MAX && next_word(&list, word, sizeof word)) {
        if (!bench_number("--pids", word, 1, INT32_MAX, &pid))
            return false;
        if (kill((pid_t)pid, 0) != 0 && errno == ESRCH)
            return bench_failed("--pids: there is no process %s", word);
        out[(*out_n)++] = (pid_t)pid;
    }
    return true;
}

static int bench_where(struct bench *b, const struct kv_flags *f, const struct plan *p)
{
    (void)snprintf(b->where[0], sizeof b->where[0], "%s", f->where);
    b->n_where = 1;
    if (!bench_parse_pids(f->pids, b->pids, &b->n_pids))
        return BENCH_USAGE;
    if (f->pool)
        (void)snprintf(b->pool_where, sizeof b->pool_where, "%s", f->where);
    if (b->n_pids == 0)
        (void)fprintf(stderr, "bench: without --pids the servers' CPU and memory show as 0\n");
    bench_describe(b->where[0], 0, "as configured on the servers",
                   f->pool ? "the URL's nodes, routed by a pool" : "the URL's node", b->setting,
                   sizeof b->setting);
    return bench_cluster(b, p, !f->no_load);
}

static int bench_started(struct bench *b, const struct kv_flags *f, const struct plan *p)
{
    struct local_options opts = f->nodes.opts;
    struct local_cluster *lc;
    int rc, leader;

    opts.n_nodes = (int)f->n_nodes;
    lc = bench_start(&opts);
    if (lc == NULL)
        return EXIT_FAILURE;
    for (int i = 1; i <= opts.n_nodes; i++)
        b->pids[b->n_pids++] = local_cluster_pid(lc, i);
    leader = local_cluster_leader(lc);
    b->n_where = f->spread || f->pool || leader == 0 ? (size_t)opts.n_nodes : 1;
    for (size_t i = 0; i < b->n_where; i++)
        local_cluster_where_node(lc, b->n_where == 1 ? leader : (int)i + 1, b->where[i],
                                 sizeof b->where[i]);
    if (f->pool)
        local_cluster_where(lc, 1, b->pool_where, sizeof b->pool_where);
    b->disk_path = local_cluster_dir(lc);
    bench_describe(b->where[0], opts.n_nodes, opts.lease,
                   f->pool           ? "all nodes, routed by a pool"
                   : b->n_where == 1 ? "the leader's node"
                                     : "all nodes",
                   b->setting, sizeof b->setting);
    rc = bench_cluster(b, p, !f->no_load);
    bench_stop(lc, f->nodes.keep || rc != EXIT_SUCCESS);
    return rc;
}

/* False: *out_code is the exit code. */
static bool parse_flags(struct kv_flags *f, int argc, char **argv, int *out_code)
{
    const struct bench_flag flags[] = {
        {"start", NULL, "Start nodes on this machine, and stop them at the end.", FLAG_SWITCH,
         &f->start, 0, 0},
        {"nodes", "N", "Number of nodes to start (default 3).", FLAG_NUMBER, &f->n_nodes, 1,
         LOCAL_NODES_MAX},
        {"where", "URL", "Use the running cluster at this URL.", FLAG_TEXT, &f->where, 0, 0},
        {"pids", "PID[,PID]",
         "Process ids of that cluster's nodes, to measure their CPU and memory.", FLAG_TEXT,
         &f->pids, 0, 0},
        {"op", "LIST", "Operations to measure (default upsert,get).", FLAG_TEXT, &f->ops, 0, 0},
        {"keys", "LIST", "Key distributions to measure (default uniform,zipfian).", FLAG_TEXT,
         &f->keys, 0, 0},
        {"clients", "LIST", "Numbers of concurrent clients to measure (default 1,8,32,64).",
         FLAG_TEXT, &f->clients, 0, 0},
        {"seconds", "N", "Duration of each run, in seconds (default 10).", FLAG_SECONDS, &f->run_ns,
         NS_PER_MS, BENCH_TIME_MAX},
        {"warmup", "N", "Warm-up before each run, in seconds (default 1).", FLAG_SECONDS,
         &f->warmup_ns, 0, BENCH_TIME_MAX},
        {"rows", "N", "Number of rows in the table (default 100000).", FLAG_NUMBER, &f->n_keys, 1,
         INT64_MAX},
        {"tablets", "N",
         "Tablets that hold the rows; with --spread all nodes lead some (default 1).", FLAG_NUMBER,
         &f->n_tablets, 1, BENCH_TABLETS_MAX},
        {"idle", "N", "Number of additional idle tablets (default 0).", FLAG_NUMBER, &f->n_idle, 0,
         BENCH_TABLETS_MAX},
        {"value", "N", "Size of a value, in bytes (default 100).", FLAG_NUMBER, &f->value_len,
         VALUE_MIN, VALUE_MAX},
        {"tsv", "FILE", "Append one tab-separated line per run to FILE.", FLAG_TEXT, &f->tsv, 0, 0},
        {"no-load", NULL, "Use the existing table and do not load it.", FLAG_SWITCH, &f->no_load, 0,
         0},
        {"spread", NULL, "Connect clients to all nodes (default: only to the leader's node).",
         FLAG_SWITCH, &f->spread, 0, 0},
        {"pool", NULL,
         "Share one pool, which sends each operation to the leader of its key. It uses all nodes, "
         "as --spread does.",
         FLAG_SWITCH, &f->pool, 0, 0},
        {"read-batch", "N", "With --pool: reads that may share one exchange (default 1).",
         FLAG_NUMBER, &f->read_batch, 1, 64},
        {"write-batch", "N", "With --pool: writes that may share one exchange (default 1).",
         FLAG_NUMBER, &f->write_batch, 1, 64},
        {0},
    };

    return bench_flags(about, flags, &f->nodes, argc, argv, out_code);
}

int bench_kv(int argc, char **argv)
{
    struct kv_flags f = {.ops = "upsert,get",
                         .keys = "uniform,zipfian",
                         .clients = "1,8,32,64",
                         .nodes = {.opts = {.time = "fixed:200us", .lease = "2s"}},
                         .n_nodes = 3,
                         .n_keys = 100000,
                         .n_tablets = 1,
                         .value_len = 100,
                         .run_ns = 10 * (int64_t)NS_PER_S,
                         .warmup_ns = NS_PER_S};
    struct bench b = {0};
    struct plan plan;
    int rc;

    if (!parse_flags(&f, argc, argv, &rc))
        return rc;
    if (!make_plan(&f, &plan))
        return BENCH_USAGE;
    b.n_keys = f.n_keys;
    b.n_tablets = f.n_tablets;
    b.n_idle = f.n_idle;
    b.read_batch = f.read_batch;
    b.write_batch = f.write_batch;
    b.value_len = (int)f.value_len;
    b.run_ns = f.run_ns;
    b.warmup_ns = f.warmup_ns;
    if (f.tsv != NULL && (b.tsv = fopen(f.tsv, "ae")) == NULL) {
        perror(f.tsv);
        return EXIT_FAILURE;
    }
    rc = f.start ? bench_started(&b, &f, &plan) : bench_where(&b, &f, &plan);
    if (b.tsv != NULL)
        (void)fclose(b.tsv);
    return rc;
}

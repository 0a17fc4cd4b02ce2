/* bench metadata: its flags, and its nodes with the distances between them. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "tools/bench/metadata_int.h"

enum { REGIONS = 3, ROUND_TRIP_MAX_MS = 500, NAMESPACES_MAX = 10000000, FILES_MAX = 100000 };

static const char about[] =
    "usage: meridian bench metadata (--start | --where URL) [flags]\n"
    "\n"
    "Measures the operations of a file-metadata service: 20% commits of a file, 40% listings of a\n"
    "directory, 30% reads of a file and 10% reads of a journal's end. It replaces the tables\n"
    "meta_namespaces, meta_files and meta_journal. --nodes, --round-trip, --lease, --time, --dir\n"
    "and --keep apply only with --start.\n";

struct metadata_flags {
    const char *where, *pids, *users;
    bool start, no_load;
    int64_t n_nodes, round_trip_ms;
    struct bench_nodes nodes;
};

static bool check_commits(int64_t n_commits, int64_t n_added)
{
    if (n_added != n_commits)
        return bench_failed("%" PRId64 " commits were acknowledged, but the journals have %" PRId64
                            " new entries",
                            n_commits, n_added);
    (void)printf("all %" PRId64 " acknowledged commits are in the journals\n", n_commits);
    return true;
}

static void print_setting(const struct metadata_bench *b, const struct metadata_flags *f)
{
    char setting[256];

    bench_describe(b->where, f->where != NULL ? 0 : (int)b->n_pids,
                   f->start ? f->nodes.opts.lease : "as configured on the servers",
                   b->no_routing ? "all nodes in turn" : "all nodes, routed by a pool", setting,
                   sizeof setting);
    (void)printf("%s\n%" PRId64 " namespaces of %" PRId64 " files in %" PRId64 " ranges, %s users, "
                 "%" PRId64 " clients, closed loop",
                 setting, b->n_namespaces, b->n_files, b->n_tablets, bench_keys_name(b->users),
                 b->n_clients);
    if (f->round_trip_ms > 0)
        (void)printf(", %" PRId64 " ms round trips between regions", f->round_trip_ms);
    (void)printf("\n\n");
    (void)fflush(stdout);
}

/* Each of two nodes adds half of their round trip. */
static bool delay_messages(const struct local_cluster *lc, int64_t round_trip_ms)
{
    for (int from = 1; from <= local_cluster_nodes(lc); from++) {
        struct buf text = {0};
        struct err err;
        enum status st;

        for (int to = 1; to <= local_cluster_nodes(lc); to++)
            if (to % REGIONS != from % REGIONS)
                buf_printf(&text, "%d delay=%" PRId64 "us\n", to, 500 * round_trip_ms);
        buf_put_u8(&text, '\0');
        st = local_cluster_set_network(lc, from, (const char *)text.ptr, &err);
        buf_fini(&text);
        if (st != ST_OK)
            return bench_failed("%s", err.msg);
    }
    return true;
}

/* lc is NULL with --where. The delays begin after the load. */
static bool load_and_run(const struct metadata_bench *b, const struct metadata_flags *f,
                         const struct local_cluster *lc)
{
    struct mrd_conn *c = NULL;
    struct mrd_error err = {0};
    int64_t before = 0, after = 0, n_commits = 0;
    bool ok;

    if (mrd_connect(b->where, &c, &err) != MRD_OK)
        return bench_failed("%s", err.message);
    print_setting(b, f);
    ok = (f->no_load || metadata_load(b, c)) && metadata_count_journal(c, &before) &&
         (f->round_trip_ms == 0 || delay_messages(lc, f->round_trip_ms)) &&
         metadata_run(b, &n_commits) && metadata_count_journal(c, &after) &&
         check_commits(n_commits, after - before);
    mrd_close(c);
    return ok;
}

static bool start_and_run(struct metadata_bench *b, const struct metadata_flags *f)
{
    struct local_options opts = f->nodes.opts;
    char texts[LOCAL_NODES_MAX][48];
    const char *localities[LOCAL_NODES_MAX];
    struct local_cluster *lc;
    bool ok;

    opts.n_nodes = (int)f->n_nodes;
    for (int i = 0; i < opts.n_nodes; i++) {
        (void)snprintf(texts[i], sizeof texts[i], "region=r%d,zone=z%d", 1 + i % REGIONS, 1 + i);
        localities[i] = texts[i];
    }
    opts.net_faults = f->round_trip_ms > 0;
    opts.localities = f->round_trip_ms > 0 ? localities : NULL;
    lc = bench_start(&opts);
    if (lc == NULL)
        return false;
    for (int i = 1; i <= opts.n_nodes; i++)
        b->pids[b->n_pids++] = local_cluster_pid(lc, i);
    local_cluster_where(lc, 1, b->where, sizeof b->where);
    ok = load_and_run(b, f, lc);
    bench_stop(lc, f->nodes.keep || !ok);
    return ok;
}

/* False: *out_code is the exit code. */
static bool parse_flags(struct metadata_bench *b, struct metadata_flags *f, int argc, char **argv,
                        int *out_code)
{
    const struct bench_flag flags[] = {
        {"start", NULL, "Start nodes on this machine, and stop them at the end.", FLAG_SWITCH,
         &f->start, 0, 0},
        {"nodes", "N", "Number of nodes to start (default 3).", FLAG_NUMBER, &f->n_nodes, 1,
         LOCAL_NODES_MAX},
        {"where", "URL", "Use the running cluster at this URL, which should list all nodes.",
         FLAG_TEXT, &f->where, 0, 0},
        {"pids", "PID[,PID]", "Process ids of that cluster's nodes, to measure their CPU.",
         FLAG_TEXT, &f->pids, 0, 0},
        {"namespaces", "N", "Number of namespaces (default 1000).", FLAG_NUMBER, &b->n_namespaces,
         1, NAMESPACES_MAX},
        {"files", "N", "Files in each namespace (default 200).", FLAG_NUMBER, &b->n_files,
         METADATA_DIRECTORIES, FILES_MAX},
        {"tablets", "N", "Ranges of namespaces, each in a tablet; 1 splits nothing (default 9).",
         FLAG_NUMBER, &b->n_tablets, 1, BENCH_TABLETS_MAX},
        {"users", "NAME", "How namespaces are chosen: zipfian or uniform (default zipfian).",
         FLAG_TEXT, &f->users, 0, 0},
        {"round-trip", "MS",
         "Put the nodes into three regions, with this round-trip time between them (default 0).",
         FLAG_NUMBER, &f->round_trip_ms, 0, ROUND_TRIP_MAX_MS},
        {"clients", "N", "Number of concurrent clients (default 32).", FLAG_NUMBER, &b->n_clients,
         1, BENCH_CLIENTS_MAX},
        {"seconds", "N", "Duration of the run, in seconds (default 10).", FLAG_SECONDS, &b->run_ns,
         NS_PER_MS, BENCH_TIME_MAX},
        {"warmup", "N", "Warm-up before it, in seconds (default 10).", FLAG_SECONDS, &b->warmup_ns,
         0, BENCH_TIME_MAX},
        {"no-routing", NULL, "Send operations to the nodes in turn, and not to their leaders.",
         FLAG_SWITCH, &b->no_routing, 0, 0},
        {"no-load", NULL, "Use the existing tables and do not load them.", FLAG_SWITCH, &f->no_load,
         0, 0},
        {0},
    };

    return bench_flags(about, flags, &f->nodes, argc, argv, out_code);
}

static bool check_flags(struct metadata_bench *b, const struct metadata_flags *f)
{
    b->users = strcmp(f->users, "uniform") == 0 ? BENCH_UNIFORM : BENCH_ZIPFIAN;
    if (strcmp(f->users, bench_keys_name(b->users)) != 0)
        return bench_failed("--users must be zipfian or uniform, not \"%s\"", f->users);
    if (f->start == (f->where != NULL))
        return bench_failed("specify either --start or --where URL");
    if (b->n_tablets > b->n_namespaces)
        return bench_failed("--namespaces must be at least --tablets");
    if (f->start)
        return true;
    if (f->round_trip_ms > 0)
        return bench_failed("--round-trip needs --start");
    if (snprintf(b->where, sizeof b->where, "%s", f->where) >= (int)sizeof b->where)
        return bench_failed("--where must be shorter than %d bytes", BENCH_WHERE_MAX);
    return bench_parse_pids(f->pids, b->pids, &b->n_pids);
}

int bench_metadata(int argc, char **argv)
{
    struct metadata_flags f = {.users = "zipfian",
                               .n_nodes = 3,
                               .nodes = {.opts = {.time = "fixed:200us", .lease = "2s"}}};
    struct metadata_bench b = {.n_namespaces = 1000,
                               .n_files = 200,
                               .n_tablets = 9,
                               .n_clients = 32,
                               .run_ns = 10 * (int64_t)NS_PER_S,
                               .warmup_ns = 10 * (int64_t)NS_PER_S};
    int rc;

    if (!parse_flags(&b, &f, argc, argv, &rc))
        return rc;
    if (!check_flags(&b, &f))
        return BENCH_USAGE;
    return (f.start ? start_and_run(&b, &f) : load_and_run(&b, &f, NULL)) ? EXIT_SUCCESS
                                                                          : EXIT_FAILURE;
}

/* bench tpcc: its flags, its nodes and the order of its steps. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "tools/bench/tpcc_int.h"

enum { WAREHOUSES_MAX = 100000, SHRINK_MAX = 100 };

static const char about[] =
    "usage: meridian bench tpcc (--start | --where URL) [flags]\n"
    "\n"
    "Runs a workload derived from TPC-C, without think times, on Meridian or PostgreSQL, and then\n"
    "checks its consistency conditions. It replaces the tables and functions whose names begin\n"
    "with tpcc_. --nodes, --lease, --time, --dir and --keep apply only with --start.\n";

struct tpcc_flags {
    const char *where, *pids, *isolation;
    bool start, no_load;
    int64_t n_nodes, shrink;
    struct bench_nodes nodes;
};

static void print_setting(const struct tpcc_bench *b, const struct tpcc_flags *f)
{
    char setting[256];

    bench_describe(b->where, f->start ? (int)b->n_pids : 0,
                   f->start ? f->nodes.opts.lease : "as configured on the servers",
                   f->start ? "the leader's node" : "the first node that answers", setting,
                   sizeof setting);
    (void)printf("%s\n%" PRId64 " warehouses of %" PRId64 " items, %s, %" PRId64
                 " clients, closed loop\n\n",
                 setting, b->n_warehouses, b->n_items, b->isolation, b->n_clients);
    (void)fflush(stdout);
}

static bool check_orders(struct tpcc_orders orders, int64_t n_added)
{
    if (n_added < orders.n_acknowledged || n_added > orders.n_acknowledged + orders.n_in_doubt)
        return bench_failed("%" PRId64 " orders were acknowledged and %" PRId64
                            " are in doubt, but %" PRId64 " are new",
                            orders.n_acknowledged, orders.n_in_doubt, n_added);
    (void)printf("all %" PRId64 " acknowledged orders are stored\n", orders.n_acknowledged);
    return true;
}

static bool connect_anew(const struct tpcc_bench *b, struct mrd_conn **io_conn)
{
    struct mrd_error err = {0};

    mrd_close(*io_conn);
    *io_conn = NULL;
    return mrd_connect(b->where, io_conn, &err) == MRD_OK || bench_failed("%s", err.message);
}

/* The tables are checked after errors too, even if the first connection's node has failed. */
static bool run_and_check(const struct tpcc_bench *b, struct mrd_conn **io_conn)
{
    struct tpcc_orders orders;
    int64_t before = 0, after = 0;
    bool has_run;

    if (!tpcc_count_orders(*io_conn, &before))
        return false;
    has_run = tpcc_run(b, &orders);
    return connect_anew(b, io_conn) && tpcc_count_orders(*io_conn, &after) &&
           check_orders(orders, after - before) && tpcc_check(b, *io_conn) && has_run;
}

static bool load_and_run(const struct tpcc_bench *b, const struct tpcc_flags *f)
{
    struct mrd_conn *c = NULL;
    bool ok;

    if (!connect_anew(b, &c))
        return false;
    print_setting(b, f);
    ok = (f->no_load ? tpcc_check_size(b, c) : tpcc_create(c) && tpcc_load(b, c)) &&
         run_and_check(b, &c);
    mrd_close(c);
    return ok;
}

static bool start_and_run(struct tpcc_bench *b, const struct tpcc_flags *f)
{
    struct local_options opts = f->nodes.opts;
    struct local_cluster *lc;
    bool ok;

    opts.n_nodes = (int)f->n_nodes;
    lc = bench_start(&opts);
    if (lc == NULL)
        return false;
    for (int i = 1; i <= opts.n_nodes; i++)
        b->pids[b->n_pids++] = local_cluster_pid(lc, i);
    local_cluster_where(lc, local_cluster_leader(lc), b->where, sizeof b->where);
    ok = load_and_run(b, f);
    bench_stop(lc, f->nodes.keep || !ok);
    return ok;
}

/* False: *out_code is the exit code. */
static bool parse_flags(struct tpcc_bench *b, struct tpcc_flags *f, int argc, char **argv,
                        int *out_code)
{
    const struct bench_flag flags[] = {
        {"start", NULL, "Start nodes on this machine, and stop them at the end.", FLAG_SWITCH,
         &f->start, 0, 0},
        {"nodes", "N", "Number of nodes to start (default 3).", FLAG_NUMBER, &f->n_nodes, 1,
         LOCAL_NODES_MAX},
        {"where", "URL", "Use the running server at this URL.", FLAG_TEXT, &f->where, 0, 0},
        {"pids", "PID[,PID]",
         "Process ids of its servers, to measure their and their children's CPU.", FLAG_TEXT,
         &f->pids, 0, 0},
        {"warehouses", "N", "Number of warehouses (default 2).", FLAG_NUMBER, &b->n_warehouses, 1,
         WAREHOUSES_MAX},
        {"shrink", "N",
         "Divide the numbers of items and customers by N, for a quick try (default 1).",
         FLAG_NUMBER, &f->shrink, 1, SHRINK_MAX},
        {"isolation", "LEVEL", "serializable or read-committed (default serializable).", FLAG_TEXT,
         &f->isolation, 0, 0},
        {"clients", "N", "Number of concurrent clients (default 8).", FLAG_NUMBER, &b->n_clients, 1,
         BENCH_CLIENTS_MAX},
        {"seconds", "N", "Duration of the run, in seconds (default 30).", FLAG_SECONDS, &b->run_ns,
         NS_PER_MS, BENCH_TIME_MAX},
        {"warmup", "N", "Warm-up before it, in seconds (default 10).", FLAG_SECONDS, &b->warmup_ns,
         0, BENCH_TIME_MAX},
        {"no-load", NULL, "Use the existing tables and do not load them.", FLAG_SWITCH, &f->no_load,
         0, 0},
        {0},
    };

    return bench_flags(about, flags, &f->nodes, argc, argv, out_code);
}

static bool check_flags(struct tpcc_bench *b, const struct tpcc_flags *f)
{
    const bool is_weak = strcmp(f->isolation, "read-committed") == 0;

    if (!is_weak && strcmp(f->isolation, "serializable") != 0)
        return bench_failed("--isolation must be serializable or read-committed, not \"%s\"",
                            f->isolation);
    b->isolation = is_weak ? "read committed" : "serializable";
    b->n_items = TPCC_ITEMS / f->shrink;
    b->n_customers = TPCC_CUSTOMERS / f->shrink;
    if (f->start == (f->where != NULL))
        return bench_failed("specify either --start or --where URL");
    if (f->start)
        return true;
    if (snprintf(b->where, sizeof b->where, "%s", f->where) >= (int)sizeof b->where)
        return bench_failed("--where must be shorter than %d bytes", BENCH_WHERE_MAX);
    return bench_parse_pids(f->pids, b->pids, &b->n_pids);
}

int bench_tpcc(int argc, char **argv)
{
    struct tpcc_flags f = {.isolation = "serializable",
                           .n_nodes = 3,
                           .shrink = 1,
                           .nodes = {.opts = {.time = "fixed:200us", .lease = "2s"}}};
    struct tpcc_bench b = {.n_warehouses = 2,
                           .n_clients = 8,
                           .run_ns = 30 * (int64_t)NS_PER_S,
                           .warmup_ns = 10 * (int64_t)NS_PER_S};
    int rc;

    if (!parse_flags(&b, &f, argc, argv, &rc))
        return rc;
    if (!check_flags(&b, &f))
        return BENCH_USAGE;
    return (f.start ? start_and_run(&b, &f) : load_and_run(&b, &f)) ? EXIT_SUCCESS : EXIT_FAILURE;
}

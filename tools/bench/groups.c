/*
 * bench groups: what consensus groups cost while nothing happens in them.
 *
 * Two clusters, one after the other: one with the group of SQL, which never rests, and one with many more beside it.
 * What the second uses more is the idle groups'.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/clock.h"
#include "meridian.h"
#include "tools/bench/bench_int.h"

enum { NODES = 3, GROUPS_MAX = 100000, POLL_MS = 50, REST_MS = 120000, QUIET_S = 12 };
enum { DIR_MAX = 256 };

struct groups_flags {
    struct bench_nodes nodes;
    int64_t groups, tablets, watch_ns;
};

/* One cluster, seen for a while. */
struct idle {
    int64_t groups;       /* idle ones, beside that of SQL */
    int64_t tablets;      /* of an empty table */
    double led_s, rest_s; /* from its start until they were */
    double cpu_percent;   /* of one core, all nodes together */
    double pss_mib;       /* of all nodes */
    char setting[256];
};

static const char about[] =
    "usage: meridian bench groups [flags]\n"
    "\n"
    "Measures the cost of idle Paxos groups, by running three local nodes without them and then\n"
    "with them. Those groups have no keys. With --tablets it also measures the tablets of an "
    "empty\n"
    "table, which are sized and placed, and log an empty command every few seconds.\n";

/* A cluster and a connection to each node, held throughout: a new one would be work for the node that is watched. */
struct watched {
    struct local_cluster *lc;
    struct mrd_conn *conn[NODES];
    pid_t pid[NODES];
};

/* ---- asking ---- */

static bool watch(struct watched *w)
{
    for (int i = 0; i < NODES; i++) {
        char where[BENCH_WHERE_MAX];
        struct mrd_error err;

        local_cluster_where_node(w->lc, i + 1, where, sizeof where);
        w->pid[i] = local_cluster_pid(w->lc, i + 1);
        if (mrd_connect(where, &w->conn[i], &err) != MRD_OK)
            return bench_failed("node %d: %s", i + 1, err.message);
    }
    return true;
}

/* Of all nodes together; a node that does not answer adds nothing. */
static int64_t sum_metric(const struct watched *w, const char *name)
{
    int64_t sum = 0;

    for (int i = 0; i < NODES; i++) {
        struct mrd_rows *rows = NULL;

        if (mrd_query(w->conn[i], "SHOW CLUSTER METRICS", &rows) != MRD_OK)
            continue;
        while (mrd_next(rows) == MRD_OK)
            if (strcmp(mrd_get_text(rows, 0), name) == 0)
                sum += strtoll(mrd_get_text(rows, 1), NULL, 10);
        mrd_rows_close(rows);
    }
    return sum;
}

/* Returns the last slot that the node has applied in the group of SQL, or 0 if it does not say. */
static int64_t applied_slot(struct mrd_conn *conn)
{
    enum { GROUP_COLUMN = 0, APPLIED_COLUMN = 7 };
    struct mrd_rows *rows = NULL;
    int64_t slot = 0;

    if (mrd_query(conn, "SHOW CLUSTER GROUPS", &rows) != MRD_OK)
        return 0;
    while (mrd_next(rows) == MRD_OK)
        if (strcmp(mrd_get_text(rows, GROUP_COLUMN), "1") == 0)
            slot = strtoll(mrd_get_text(rows, APPLIED_COLUMN), NULL, 10);
    mrd_rows_close(rows);
    return slot;
}

/* Counts the nodes that have applied as much as the first. One that started late still has to
 * apply the writes that set the cluster up. */
static int64_t count_caught_up(const struct watched *w)
{
    int64_t first = applied_slot(w->conn[0]), n = 1;

    for (int i = 1; i < NODES; i++)
        n += first > 0 && applied_slot(w->conn[i]) == first;
    return n;
}

/* Groups that some node says it leads. */
static int64_t count_led(const struct watched *w)
{
    int64_t n = 0;

    for (int i = 0; i < NODES; i++) {
        struct mrd_rows *rows = NULL;

        if (mrd_query(w->conn[i], "SHOW CLUSTER GROUPS", &rows) != MRD_OK)
            continue;
        while (mrd_next(rows) == MRD_OK)
            n += strcmp(mrd_get_text(rows, 1), "leader") == 0;
        mrd_rows_close(rows);
    }
    return n;
}

/* Once for each node. */
static int64_t count_resting(const struct watched *w)
{
    return sum_metric(w, "meridian_groups_resting");
}

static bool await_count(const struct watched *w, int64_t (*count)(const struct watched *w),
                        int64_t goal, const char *what)
{
    int64_t until = mono_now() + REST_MS * (int64_t)NS_PER_MS, n;

    while ((n = count(w)) != goal) {
        if (mono_now() > until)
            return bench_failed("%s: %" PRId64 " of %" PRId64 " after %d s", what, n, goal,
                                REST_MS / 1000);
        mono_sleep_until(mono_now() + POLL_MS * NS_PER_MS);
    }
    return true;
}

/* ---- measuring ---- */

static double seconds_since(int64_t mono)
{
    return (double)(mono_now() - mono) / NS_PER_S;
}

/* Splits and leader transfers are recorded in the tablet map some time after they happen. */
static bool await_no_writes(const struct watched *w)
{
    int64_t until = mono_now() + REST_MS * (int64_t)NS_PER_MS, before, after;

    after = sum_metric(w, "meridian_writes_applied_total");
    do {
        before = after;
        mono_sleep_until(mono_now() + QUIET_S * (int64_t)NS_PER_S);
        after = sum_metric(w, "meridian_writes_applied_total");
    } while (after != before && mono_now() < until);
    return after == before || bench_failed("the cluster did not stop writing");
}

/* What the nodes use while nothing happens; a figure during which something did is none. */
static bool measure_rest(const struct watched *w, int64_t watch_ns, struct idle *out)
{
    int64_t writes = sum_metric(w, "meridian_writes_applied_total"), start;
    struct proc_usage before, after;

    start = mono_now();
    proc_usage_of(w->pid, NODES, &before);
    mono_sleep_until(start + watch_ns);
    proc_usage_of(w->pid, NODES, &after);
    out->cpu_percent = 100 * (after.cpu_s - before.cpu_s) / seconds_since(start);
    out->pss_mib = after.pss_mib;
    return ((out->tablets > 0 || count_resting(w) == NODES * out->groups) &&
            sum_metric(w, "meridian_writes_applied_total") == writes) ||
           bench_failed("the groups did not stay quiescent: a client wrote, or a leader changed");
}

/* Each cluster has a directory of its own. Returns NULL without --dir. */
static const char *cluster_dir(const struct groups_flags *f, const struct idle *of, char *dir)
{
    if (f->nodes.opts.dir == NULL)
        return NULL;
    (void)snprintf(dir, DIR_MAX, "%s-%" PRId64 "%s", f->nodes.opts.dir, of->groups + of->tablets,
                   of->tablets > 0 ? "-tablets" : "");
    return dir;
}

static bool measure(const struct groups_flags *f, struct idle *out)
{
    char flag[48], where[BENCH_WHERE_MAX], dir[DIR_MAX];
    const char *const more[] = {flag, NULL};
    struct local_options opts = f->nodes.opts;
    struct watched w = {0};
    int64_t start = mono_now();
    bool ok;

    (void)snprintf(flag, sizeof flag, "--bench-groups=%" PRId64, out->groups);
    opts.more = more;
    opts.dir = cluster_dir(f, out, dir);
    w.lc = bench_start(&opts);
    if (w.lc == NULL)
        return false;
    local_cluster_where_node(w.lc, 1, where, sizeof where);
    bench_describe(where, NODES, f->nodes.opts.lease, "no node", out->setting, sizeof out->setting);
    ok = watch(&w) && await_count(&w, count_led, 1 + out->groups, "groups with a leader");
    out->led_s = seconds_since(start);
    ok = ok && await_count(&w, count_resting, NODES * out->groups, "quiescent replicas");
    out->rest_s = seconds_since(start);
    ok = ok && await_count(&w, count_caught_up, NODES, "nodes that have caught up");
    if (out->tablets > 0)
        ok = ok && kv_add_idle_tablets(w.conn[0], out->tablets, NODES) && await_no_writes(&w);
    ok = ok && measure_rest(&w, f->watch_ns, out);
    for (int i = 0; i < NODES; i++)
        mrd_close(w.conn[i]);
    bench_stop(w.lc, f->nodes.keep || !ok);
    return ok;
}

static bool run_tablets(const struct groups_flags *f)
{
    struct idle idle = {.tablets = f->tablets};

    (void)fflush(stdout);
    if (!measure(f, &idle))
        return false;
    (void)printf("\nWith %" PRId64 " idle tablets the nodes use %.2f%% of a core and %.1f MiB.\n",
                 idle.tablets, idle.cpu_percent, idle.pss_mib);
    return true;
}

static bool run(const struct groups_flags *f)
{
    struct idle idle[2] = {{.groups = 0}, {.groups = f->groups}};
    char dir[DIR_MAX];

    if (f->tablets > 0 && cluster_dir(f, &(struct idle){.tablets = f->tablets}, dir) != NULL &&
        access(dir, F_OK) == 0 && rmdir(dir) != 0)
        return bench_failed("%s is not empty, and its tablets would be measured too; remove it",
                            dir);
    (void)printf("%d nodes, without and with idle groups: seconds from startup until all groups "
                 "had a leader, and were quiescent;\n"
                 "then CPU (%% of one core) and memory of all nodes, while idle for %g s\n"
                 "\n"
                 "%11s %8s %8s %8s %9s\n",
                 NODES, (double)f->watch_ns / NS_PER_S, "idle groups", "led", "at rest", "CPU %",
                 "PSS MiB");
    for (size_t i = 0; i < 2; i++) {
        (void)fflush(stdout);
        if (!measure(f, &idle[i]))
            return false;
        (void)printf("%11" PRId64 " %8.2f %8.2f %8.2f %9.1f\n", idle[i].groups, idle[i].led_s,
                     idle[i].rest_s, idle[i].cpu_percent, idle[i].pss_mib);
    }
    (void)printf("\nAn idle group takes %.1f KiB of memory on each node.\n%s\n",
                 (idle[1].pss_mib - idle[0].pss_mib) * 1024 / NODES / (double)f->groups,
                 idle[1].setting);
    return f->tablets == 0 || run_tablets(f);
}

int bench_groups(int argc, char **argv)
{
    struct groups_flags f = {
        .nodes = {.opts = {.n_nodes = NODES, .time = "fixed:200us", .lease = "2s"}},
        .groups = 2000,
        .watch_ns = 20 * (int64_t)NS_PER_S};
    const struct bench_flag flags[] = {
        {"groups", "N", "Number of idle groups (default 2000).", FLAG_NUMBER, &f.groups, 1,
         GROUPS_MAX},
        {"tablets", "N", "Number of idle tablets for a third cluster (default: none).", FLAG_NUMBER,
         &f.tablets, 1, GROUPS_MAX},
        {"seconds", "N", "Time to observe each idle cluster, in seconds (default 20).",
         FLAG_SECONDS, &f.watch_ns, NS_PER_S, BENCH_TIME_MAX},
        {0},
    };
    int code;

    if (!bench_flags(about, flags, &f.nodes, argc, argv, &code))
        return code;
    return run(&f) ? EXIT_SUCCESS : EXIT_FAILURE;
}

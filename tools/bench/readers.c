/*
 * bench readers: readers of changes after a leader's death, far behind other rows' changes, and on
 * many idle tablets. The readers use node 1.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "meridian.h"
#include "tools/bench/consumer.h"

enum { PATIENCE_S = 60, POLL_MS = 20, PREFIX_ROWS = 100, PREFIX_CALLS = 21, LOAD_ROWS = 5000 };

static const char about[] =
    "usage: meridian bench readers [flags]\n"
    "\n"
    "Measures readers of changes on three local nodes, in one of three cases. failover: the time\n"
    "from a leader's kill until a reader has a later change. prefix: the time to catch up on 100\n"
    "rows behind the changes of other rows. idle: the nodes' CPU with a reader of idle tablets.\n";

struct readers_bench {
    struct bench_source source;
    int64_t n_kills, n_others, n_idle_tablets, run_ns;
};

static bool open_table(struct bench_source *s)
{
    return bench_source_open(s) && bench_source_load(s, s->n_tablets) &&
           bench_source_publish(s, true);
}

/* Failover. */

/* Returns the node, other than the readers', that leads most of the table; or 0. */
static int await_victim(struct bench_source *s)
{
    static const char sql[] = "SELECT leader FROM meridian.tablets WHERE start_key LIKE 'kv%' "
                              "AND leader > 1 GROUP BY 1 ORDER BY count(*) DESC LIMIT 1";
    int64_t until = mono_now() + PATIENCE_S * (int64_t)NS_PER_S;
    int node = 0;

    while (node == 0 && mono_now() < until) {
        struct mrd_rows *rows = NULL;

        if (mrd_query(s->conn, sql, &rows) == MRD_OK && mrd_next(rows) == MRD_OK)
            node = (int)mrd_get_int64(rows, 0);
        mrd_rows_close(rows);
        mono_sleep_until(mono_now() + POLL_MS * NS_PER_MS);
    }
    return node;
}

/* Makes exactly one stamped change, however often the statement is repeated. */
static bool change_one_row(struct bench_source *s)
{
    int64_t stamp = mono_now(), until = stamp + PATIENCE_S * (int64_t)NS_PER_S;
    enum mrd_status st;
    char sql[160];

    (void)snprintf(sql, sizeof sql,
                   "UPDATE kv SET v = '%c%" PRId64 "' WHERE k = 1 AND v <> '%c%" PRId64 "'",
                   BENCH_STAMP_MARK, stamp, BENCH_STAMP_MARK, stamp);
    do
        st = mrd_run(s->conn, sql, NULL);
    while (st != MRD_OK && st != MRD_ERROR && mono_now() < until);
    return st == MRD_OK || bench_failed("an update failed: %s", mrd_error(s->conn)->message);
}

static bool deliver_one_change(struct bench_source *s, struct consumer *const *readers,
                               int64_t *io_changes)
{
    bool ok = change_one_row(s);

    ++*io_changes;
    for (int kind = 0; ok && kind < CONSUMER_KINDS; kind++)
        ok = consumers_await(&readers[kind], 1, *io_changes);
    return ok;
}

/* A reader delivers a change only once all its tablets have a leader, whichever row it is of. */
static bool kill_leaders(struct readers_bench *b, struct consumer *const *readers)
{
    struct bench_source *s = &b->source;
    double ms[CONSUMER_KINDS][SOURCE_TURNS_MAX];
    size_t n = (size_t)b->n_kills;
    int64_t n_changes = 0;
    struct err err;

    for (size_t i = 0; i < n; i++) {
        int node = await_victim(s);
        int64_t killed;

        if (node == 0)
            return bench_failed("no node other than the readers' leads a tablet");
        if (!deliver_one_change(s, readers, &n_changes))
            return false;
        killed = mono_now();
        local_cluster_kill(s->cluster, node);
        if (!deliver_one_change(s, readers, &n_changes))
            return false;
        for (int kind = 0; kind < CONSUMER_KINDS; kind++)
            ms[kind][i] = (double)(consumer_last_arrival(readers[kind]) - killed) / NS_PER_MS;
        if (local_cluster_start(s->cluster, node, &err) != ST_OK ||
            local_cluster_wait_caught_up(s->cluster, node, PATIENCE_S * 1000, &err) != ST_OK)
            return bench_failed("%s", err.msg);
    }
    (void)printf("%zu kills, %" PRId64 " tablets\n\n%-22s %9s %9s\n", n, s->n_tablets,
                 "ms without changes", "median", "most");
    for (enum consumer_kind kind = 0; kind < CONSUMER_KINDS; kind++) {
        double median = bench_median(ms[kind], n);

        (void)printf("%-22s %9.0f %9.0f\n", consumer_kind_name(kind), median, ms[kind][n - 1]);
    }
    return true;
}

static bool measure_failover(struct readers_bench *b)
{
    struct hist *ignored = xcalloc(1, sizeof *ignored);
    struct consumer *readers[CONSUMER_KINDS] = {0};
    bool ok = open_table(&b->source);

    for (enum consumer_kind kind = 0; ok && kind < CONSUMER_KINDS; kind++) {
        ok = (readers[kind] = consumer_open(&b->source, kind, 0, ignored)) != NULL;
        if (ok)
            consumer_start(readers[kind]);
    }
    ok = ok && kill_leaders(b, readers);
    for (int kind = 0; kind < CONSUMER_KINDS; kind++)
        consumer_close(readers[kind]);
    free(ignored);
    return ok;
}

/* A prefix. */

static bool insert_files(struct bench_source *s, int ns, int64_t n_rows)
{
    bool ok = true;
    char sql[160];

    for (int64_t first = 1; ok && first <= n_rows; first += LOAD_ROWS) {
        (void)snprintf(sql, sizeof sql,
                       "INSERT INTO files SELECT %d, id, 'v' FROM generate_series(%" PRId64
                       ", %" PRId64 ") id",
                       ns, first, n_rows - first < LOAD_ROWS ? n_rows : first + LOAD_ROWS - 1);
        ok = bench_source_run(s, sql);
    }
    return ok;
}

/* Calls meridian.changes() on the prefix. `after` may be NULL. */
static bool read_prefix(struct bench_source *s, const char *after, int64_t n_changes,
                        char *out_token, size_t size)
{
    struct mrd_rows *rows = NULL;
    int64_t n_rows = 0;
    enum mrd_status st;
    char sql[256];

    (void)snprintf(sql, sizeof sql,
                   "SELECT token, key, old, new FROM meridian.changes('{files}', '%s', '[2]')",
                   after != NULL ? after : "now");
    st = mrd_query(s->conn, sql, &rows);
    for (; st == MRD_OK && (st = mrd_next(rows)) == MRD_OK; n_rows++)
        if (!mrd_is_null(rows, 0))
            (void)snprintf(out_token, size, "%s", mrd_get_text(rows, 0));
    mrd_rows_close(rows);
    if (st != MRD_DONE)
        return bench_failed("meridian.changes(): %s", mrd_error(s->conn)->message);
    return n_rows == n_changes + 1 ||
           bench_failed("meridian.changes() returned %" PRId64 " changes instead of %" PRId64,
                        n_rows - 1, n_changes);
}

static bool measure_prefix(struct readers_bench *b)
{
    struct bench_source *s = &b->source;
    char start[64], token[64];
    double ms[PREFIX_CALLS], first_ms;
    bool ok = bench_source_open(s) &&
              bench_source_run(s, "CREATE TABLE files (ns INT, id BIGINT, v TEXT, "
                                  "PRIMARY KEY (ns, id)) WITH (changes = on)") &&
              insert_files(s, 2, PREFIX_ROWS) && read_prefix(s, NULL, 0, start, sizeof start) &&
              insert_files(s, 1, b->n_others / 2) &&
              insert_files(s, 3, b->n_others - b->n_others / 2) &&
              bench_source_run(s, "UPDATE files SET v = 'w' WHERE ns = 2");

    for (int i = 0; ok && i < PREFIX_CALLS; i++) {
        int64_t began = mono_now();

        ok = read_prefix(s, start, PREFIX_ROWS, token, sizeof token);
        ms[i] = (double)(mono_now() - began) / NS_PER_MS;
    }
    if (!ok)
        return false;
    first_ms = ms[0];
    (void)printf("%d changes behind %" PRId64 " others\n\n%-22s %9s %9s\n%-22s %9.2f %9.2f\n",
                 PREFIX_ROWS, b->n_others, "ms to catch up", "first", "median",
                 consumer_kind_name(CONSUMER_STREAM), first_ms, bench_median(ms, PREFIX_CALLS));
    return true;
}

/* Idle tablets. */

static void print_idle(const struct readers_bench *b, const char *reader)
{
    (void)printf("%-22s %9.1f\n", reader, bench_source_idle(&b->source, b->run_ns).cpu_percent);
    (void)fflush(stdout);
}

static bool measure_idle(struct readers_bench *b)
{
    struct hist *ignored = xcalloc(1, sizeof *ignored);
    struct bench_source *s = &b->source;
    bool ok;

    s->n_tablets = b->n_idle_tablets;
    ok = open_table(s);
    if (ok) {
        (void)printf("%" PRId64 " idle tablets\n\n%-22s %9s\n", s->n_tablets, "reader",
                     "% of core");
        print_idle(b, "none");
    }
    for (enum consumer_kind kind = 0; ok && kind < CONSUMER_KINDS; kind++) {
        struct consumer *c = consumer_open(s, kind, 0, ignored);

        if ((ok = c != NULL)) {
            consumer_set_poll_wait(c, 3 * b->run_ns); /* one call outlasts the measurement */
            consumer_start(c);
            print_idle(b, consumer_kind_name(kind));
            ok = consumers_await(&c, 1, 0);
        }
        consumer_close(c);
    }
    free(ignored);
    return ok;
}

/* The command. */

static const struct {
    const char *name;
    bool (*measure)(struct readers_bench *b);
} cases[] = {{"failover", measure_failover}, {"prefix", measure_prefix}, {"idle", measure_idle}};

int bench_readers(int argc, char **argv)
{
    struct readers_bench b = {
        .n_kills = 3, .n_others = 1000000, .n_idle_tablets = 1000, .run_ns = 5 * (int64_t)NS_PER_S};
    struct bench_source *s = &b.source;
    const char *name = cases[0].name;
    const struct bench_flag flags[] = {
        {"case", "NAME", "failover, prefix or idle (default failover).", FLAG_TEXT, &name, 0, 0},
        {"kills", "N", "failover: number of kills (default 3).", FLAG_NUMBER, &b.n_kills, 1,
         SOURCE_TURNS_MAX},
        {"others", "N", "prefix: number of changes of other rows (default 1000000).", FLAG_NUMBER,
         &b.n_others, 0, 1000000000},
        {"tablets", "N", "idle: number of tablets (default 1000).", FLAG_NUMBER, &b.n_idle_tablets,
         1, BENCH_TABLETS_MAX},
        {"seconds", "N", "idle: duration of a measurement, and of the pause before it (default 5).",
         FLAG_SECONDS, &b.run_ns, NS_PER_MS, 1200 * (int64_t)NS_PER_S},
        {0},
    };
    int code;

    bench_source_init(s);
    if (!bench_flags(about, flags, &s->nodes, argc, argv, &code))
        return code;
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++)
        if (strcmp(name, cases[i].name) == 0)
            return bench_source_close(s, cases[i].measure(&b));
    (void)bench_failed("--case must be failover, prefix or idle, not \"%s\"", name);
    return BENCH_USAGE;
}

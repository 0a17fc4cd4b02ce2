/*
 * bench tablets: what it costs one client that its rows lie in several tablets.
 *
 * All tablets are led by the client's node, so that a statement over several of them has no more journeys to make than one in a single
 * tablet: what it takes longer is the price of the commit. The cases take turns; a case's figure is the median of its turns' medians.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/rng.h"
#include "base/sort.h"
#include "meridian.h"
#include "tools/bench/bench_int.h"

enum { NODES = 3, TABLETS = 8, TABLET_ROWS = 125, TURNS_MAX = 101, LED_MS = 60000, POLL_MS = 200 };

struct tablets_flags {
    struct bench_nodes nodes;
    int64_t turns, turn_ns;
};

/* Statements see $1 to $8: keys in so many tablets; those after the last one are not used. */
static const struct span_case {
    const char *what, *first,
        *then; /* then: in one transaction with `first`; NULL: first is alone */
    int n_rows, n_tablets;
    int against; /* the case to compare with */
} cases[] = {
    {"2 rows written, 1 tablet", "UPDATE span SET n = n + 1 WHERE id IN ($1, $2)", NULL, 2, 1, 0},
    {"2 rows written, 2 tablets", "UPDATE span SET n = n + 1 WHERE id IN ($1, $2)", NULL, 2, 2, 0},
    {"8 rows written, 1 tablet",
     "UPDATE span SET n = n + 1 WHERE id IN ($1, $2, $3, $4, $5, $6, $7, $8)", NULL, 8, 1, 2},
    {"8 rows written, 8 tablets",
     "UPDATE span SET n = n + 1 WHERE id IN ($1, $2, $3, $4, $5, $6, $7, $8)", NULL, 8, 8, 2},
    {"1 read, 1 written, 1 tablet", "SELECT n FROM span WHERE id = $1",
     "UPDATE span SET n = n + 1 WHERE id = $1", 2, 1, 4},
    {"1 read, 1 written, 2 tablets", "SELECT n FROM span WHERE id = $1",
     "UPDATE span SET n = n + 1 WHERE id = $1", 2, 2, 4},
};
enum { N_CASES = sizeof cases / sizeof cases[0] };

static const char about[] =
    "usage: meridian bench tablets [flags]\n"
    "\n"
    "Measures one client's statements and transactions on rows in one tablet and in several.\n";

struct spanner {
    struct mrd_conn *conn;
    struct mrd_stmt *first[N_CASES], *then[N_CASES];
    struct rng rng;
};

static bool said(struct mrd_conn *c)
{
    return bench_failed("%s", mrd_error(c)->message);
}

/* A number from the first row. -1: none. */
static int64_t ask(struct mrd_conn *c, const char *sql)
{
    struct mrd_rows *rows = NULL;
    int64_t n = -1;

    if (mrd_query(c, sql, &rows) != MRD_OK)
        return -1;
    if (mrd_next(rows) == MRD_OK)
        n = mrd_get_int64(rows, 0);
    mrd_rows_close(rows);
    return n;
}

static bool make_table(struct mrd_conn *c, int node)
{
    int64_t until = mono_now() + LED_MS * (int64_t)NS_PER_MS;
    char sql[512];
    int len = snprintf(sql, sizeof sql, "ALTER TABLE span SPLIT AT VALUES ");

    for (int i = 1; i < TABLETS; i++)
        len += snprintf(sql + len, sizeof sql - (size_t)len, "%s(%d)", i == 1 ? "" : ", ",
                        i * TABLET_ROWS);
    if (mrd_run(c, "CREATE TABLE span (id BIGINT PRIMARY KEY, n BIGINT NOT NULL)", NULL) !=
            MRD_OK ||
        mrd_run(c, "INSERT INTO span SELECT i, 0 FROM generate_series(0, 999) i", NULL) != MRD_OK ||
        mrd_run(c, sql, NULL) != MRD_OK)
        return said(c);
    (void)snprintf(sql, sizeof sql, "ALTER CLUSTER PREFER NODE %d", node);
    if (mrd_run(c, sql, NULL) != MRD_OK)
        return said(c);
    (void)snprintf(sql, sizeof sql, "SELECT count(*) FROM meridian.tablets WHERE leader <> %d",
                   node);
    while (ask(c, sql) != 0) {
        if (mono_now() > until)
            return bench_failed("node %d did not become the leader of all tablets", node);
        mono_sleep_until(mono_now() + POLL_MS * NS_PER_MS);
    }
    return true;
}

static bool prepare(struct spanner *s, const char *sql, struct mrd_stmt **out)
{
    return sql == NULL || mrd_prepare(s->conn, sql, out) == MRD_OK || said(s->conn);
}

/* Keys that ascend, the same distance apart: in one tablet, or each in its own. */
static void draw(struct spanner *s, const struct span_case *c,
                 struct mrd_value keys[static TABLETS])
{
    int64_t step = c->n_tablets == 1 ? 1 : TABLET_ROWS;
    int64_t at = (int64_t)rng_below(&s->rng, TABLET_ROWS - TABLETS);

    for (int i = 0; i < c->n_rows; i++)
        keys[i] = mrd_int64(at + i * step);
}

static enum mrd_status run_once(struct spanner *s, size_t i)
{
    const struct span_case *c = &cases[i];
    struct mrd_value keys[TABLETS];
    struct mrd_rows *rows = NULL;
    enum mrd_status st;

    draw(s, c, keys);
    if (c->then == NULL)
        return mrd_stmt_run(s->first[i], keys, (size_t)c->n_rows, NULL);
    st = mrd_run(s->conn, "BEGIN", NULL);
    if (st == MRD_OK)
        st = mrd_stmt_query(s->first[i], keys, 1, &rows);
    mrd_rows_close(rows);
    if (st == MRD_OK)
        st = mrd_stmt_run(s->then[i], keys + 1, 1, NULL);
    return st == MRD_OK ? mrd_run(s->conn, "COMMIT", NULL) : st;
}

/* The median of one turn, ms; below 0: it has been said what went wrong. */
static double take_turn(struct spanner *s, size_t i, int64_t turn_ns)
{
    struct hist *h = xcalloc(1, sizeof *h);
    int64_t end = mono_now() + turn_ns, start;
    double ms;

    while ((start = mono_now()) < end) {
        if (run_once(s, i) != MRD_OK) {
            (void)said(s->conn);
            free(h);
            return -1;
        }
        hist_add(h, mono_now() - start);
    }
    ms = (double)hist_quantile(h, 0.5) / NS_PER_MS;
    free(h);
    return ms;
}

static bool measure(struct spanner *s, const struct tablets_flags *f)
{
    double took[N_CASES][TURNS_MAX], median[N_CASES];

    for (size_t i = 0; i < N_CASES; i++)
        if (!prepare(s, cases[i].first, &s->first[i]) || !prepare(s, cases[i].then, &s->then[i]))
            return false;
    for (int64_t t = 0; t < f->turns; t++)
        for (size_t i = 0; i < N_CASES; i++)
            if ((took[i][t] = take_turn(s, i, f->turn_ns)) < 0)
                return false;
    (void)printf("%-30s %8s %8s\n", "", "p50 ms", "times");
    for (size_t i = 0; i < N_CASES; i++) {
        qsort(took[i], (size_t)f->turns, sizeof took[i][0], sort_double);
        median[i] = took[i][f->turns / 2];
        (void)printf("%-30s %8.2f %8.2f\n", cases[i].what, median[i],
                     median[i] / median[cases[i].against]);
    }
    return true;
}

static bool run(struct local_cluster *lc, const struct tablets_flags *f)
{
    char where[BENCH_WHERE_MAX], setting[256];
    struct spanner s = {0};
    struct mrd_error err;
    int node = local_cluster_leader(lc);
    bool ok;

    local_cluster_where_node(lc, node, where, sizeof where);
    bench_describe(where, NODES, f->nodes.opts.lease, "the node that leads", setting,
                   sizeof setting);
    if (mrd_connect(where, &s.conn, &err) != MRD_OK)
        return bench_failed("%s", err.message);
    rng_seed(&s.rng, 1);
    ok = make_table(s.conn, node) && measure(&s, f);
    if (ok)
        (void)printf("%s\n", setting);
    mrd_close(s.conn);
    return ok;
}

int bench_tablets(int argc, char **argv)
{
    struct tablets_flags f = {
        .nodes = {.opts = {.n_nodes = NODES, .time = "fixed:200us", .lease = "2s"}},
        .turns = 9,
        .turn_ns = NS_PER_S / 2};
    const struct bench_flag flags[] = {
        {"turns", "N", "Number of rounds for each case (default 9).", FLAG_NUMBER, &f.turns, 1,
         TURNS_MAX},
        {"seconds", "N", "Duration of each round, in seconds (default 0.5).", FLAG_SECONDS,
         &f.turn_ns, NS_PER_MS, BENCH_TIME_MAX},
        {0},
    };
    struct local_cluster *lc;
    bool ok;
    int code;

    if (!bench_flags(about, flags, &f.nodes, argc, argv, &code))
        return code;
    lc = bench_start(&f.nodes.opts);
    if (lc == NULL)
        return EXIT_FAILURE;
    ok = run(lc, &f);
    bench_stop(lc, f.nodes.keep || !ok);
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}

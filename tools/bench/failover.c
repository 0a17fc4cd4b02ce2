/*
 * bench failover: how long writes pause when the leader is killed, many times over, and whether any write was lost.
 *
 * A pause lasts from the signal to the first acknowledgement of a write that was begun after the process was gone, so
 * that nothing which the dead leader had still answered counts. A write is a row of its own, numbered by its client:
 * at the end rows 1..acked of each client must be there.
 */
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/rng.h"
#include "base/sort.h"
#include "meridian.h"
#include "tools/bench/bench_int.h"

enum {
    NODES = 3,
    KILLS_MAX = 10000,
    CLIENTS_MAX = 256,
    BACK_LEASES = 10, /* writes that are away for so long, and for BACK_MS more, stay away */
    BACK_MS = 20000,
    CATCH_UP_MS = 60000,
    READ_TRIES = 20,
    POLL_MS = 20
};

struct failover_flags {
    struct bench_nodes nodes;
    int64_t kills, clients;
};

struct failover {
    const struct failover_flags *f;
    struct local_cluster *lc;
    struct writer *writers; /* f->clients of them, n_writers run */
    int64_t n_writers;
    int64_t *pauses; /* ns, of the kills so far */
    struct rng rng;
    _Atomic bool stop;
    pthread_mutex_t mu; /* guards the rest */
    int64_t gone_mono;  /* when the last killed process was gone */
    int64_t back_mono;  /* when a write that was begun after that was acknowledged; 0: not yet */
    char error[640];    /* of the first client that had to give up */
};

struct writer {
    struct failover *fo;
    int64_t number;
    pthread_t thread;
    _Atomic int64_t acked; /* rows 1..acked were acknowledged */
    _Atomic int64_t retries;
    char where[BENCH_WHERE_MAX]; /* all nodes, each client's first another one */
};

static const char about[] =
    "usage: meridian bench failover [flags]\n"
    "\n"
    "Starts three local nodes, writes continuously and repeatedly kills the leader with SIGKILL.\n"
    "Exits with code 1 if an acknowledged write was lost.\n";

static double ms(int64_t ns)
{
    return (double)ns / NS_PER_MS;
}

static double leases(const struct failover *fo, int64_t ns)
{
    return (double)ns / (double)fo->f->nodes.lease_ns;
}

/* ---- clients ---- */

static void give_up(struct failover *fo, const struct mrd_error *e)
{
    pthread_mutex_lock(&fo->mu);
    if (fo->error[0] == '\0')
        (void)snprintf(fo->error, sizeof fo->error, "a client gave up: %s %s", e->sqlstate,
                       e->message);
    pthread_mutex_unlock(&fo->mu);
}

/* True: some client gave up, which is said here. */
static bool client_failed(struct failover *fo)
{
    bool failed;

    pthread_mutex_lock(&fo->mu);
    failed = fo->error[0] != '\0';
    pthread_mutex_unlock(&fo->mu);
    return failed && !bench_failed("%s", fo->error); /* written once, and that was before */
}

static void note_ack(struct failover *fo, int64_t begun)
{
    pthread_mutex_lock(&fo->mu);
    if (fo->back_mono == 0 && begun >= fo->gone_mono)
        fo->back_mono = mono_now();
    pthread_mutex_unlock(&fo->mu);
}

/* One row after the other. One that is not acknowledged is sent again: that does nothing twice. */
static void write_rows(struct writer *w, struct mrd_conn *c, struct mrd_stmt *stmt)
{
    while (!w->fo->stop) {
        const struct mrd_value row[] = {mrd_int64(w->number), mrd_int64(w->acked + 1)};
        int64_t begun = mono_now();
        enum mrd_status st = mrd_stmt_run(stmt, row, 2, NULL);

        if (st == MRD_OK) {
            w->acked++;
            note_ack(w->fo, begun);
        } else if (st == MRD_ERROR || st == MRD_MISUSE) {
            give_up(w->fo, mrd_error(c));
            return;
        } else {
            w->retries++;
            mono_sleep_until(mono_now() + NS_PER_MS);
        }
    }
}

static void *writer_main(void *arg)
{
    struct writer *w = arg;
    struct mrd_conn *c = NULL;
    struct mrd_stmt *stmt = NULL;
    struct mrd_error err;

    if (mrd_connect(w->where, &c, &err) != MRD_OK) {
        give_up(w->fo, &err);
        return NULL;
    }
    if (mrd_prepare(c, "INSERT INTO failover VALUES ($1, $2) ON CONFLICT DO NOTHING", &stmt) ==
        MRD_OK)
        write_rows(w, c, stmt);
    else
        give_up(w->fo, mrd_error(c));
    mrd_stmt_close(stmt);
    mrd_close(c);
    return NULL;
}

static bool start_writers(struct failover *fo)
{
    for (int64_t i = 0; i < fo->f->clients; i++) {
        struct writer *w = &fo->writers[i];

        w->fo = fo;
        w->number = i + 1;
        local_cluster_where(fo->lc, 1 + (int)(i % NODES), w->where, sizeof w->where);
        if (pthread_create(&w->thread, NULL, writer_main, w) != 0)
            return bench_failed("cannot start %" PRId64 " clients", fo->f->clients);
        fo->n_writers++;
    }
    return true;
}

static void stop_writers(struct failover *fo)
{
    fo->stop = true;
    for (int64_t i = 0; i < fo->n_writers; i++)
        (void)pthread_join(fo->writers[i].thread, NULL); /* joinable, and joined once */
}

/* Each client has begun: nobody connects or prepares while a leader dies. */
static bool await_writers(struct failover *fo)
{
    int64_t until = mono_now() + (int64_t)BACK_MS * NS_PER_MS;

    for (int64_t i = 0; i < fo->n_writers; i++) {
        while (fo->writers[i].acked == 0) {
            if (client_failed(fo))
                return false;
            if (mono_now() > until)
                return bench_failed("client %" PRId64 " has written nothing for %d ms", i + 1,
                                    BACK_MS);
            mono_sleep_until(mono_now() + POLL_MS * NS_PER_MS);
        }
    }
    return true;
}

/* ---- kills ---- */

/* Writes are back: how long they were away since `killed`. */
static bool await_writes(struct failover *fo, int64_t killed, int64_t *out_pause)
{
    int64_t until = killed + BACK_LEASES * fo->f->nodes.lease_ns + (int64_t)BACK_MS * NS_PER_MS;

    while (mono_now() < until) {
        int64_t back;

        pthread_mutex_lock(&fo->mu);
        back = fo->back_mono;
        pthread_mutex_unlock(&fo->mu);
        if (client_failed(fo))
            return false;
        if (back != 0) {
            *out_pause = back - killed;
            return true;
        }
        mono_sleep_until(mono_now() + POLL_MS * NS_PER_MS);
    }
    return bench_failed("no write was acknowledged within %" PRId64 " ms of the kill",
                        (until - killed) / NS_PER_MS);
}

static int await_leader(struct failover *fo)
{
    int64_t until = mono_now() + (int64_t)BACK_MS * NS_PER_MS;
    int leader;

    while ((leader = local_cluster_leader(fo->lc)) == 0 && mono_now() < until)
        mono_sleep_until(mono_now() + POLL_MS * NS_PER_MS);
    return leader;
}

static bool kill_leader(struct failover *fo, int64_t i)
{
    int64_t killed;
    struct err err;
    int leader;

    /* Leases are renewed more often than that: the kill falls anywhere between two renewals. */
    mono_sleep_until(mono_now() + rng_between(&fo->rng, 0, fo->f->nodes.lease_ns / 2));
    leader = await_leader(fo);
    if (leader == 0)
        return bench_failed("no node is the leader");
    killed = mono_now();
    local_cluster_kill(fo->lc, leader);
    pthread_mutex_lock(&fo->mu);
    fo->gone_mono = mono_now();
    fo->back_mono = 0;
    pthread_mutex_unlock(&fo->mu);
    if (!await_writes(fo, killed, &fo->pauses[i]))
        return false;
    (void)printf("%5" PRId64 " %5d %9.0f %7.2f\n", i + 1, leader, ms(fo->pauses[i]),
                 leases(fo, fo->pauses[i]));
    (void)fflush(stdout);
    if (local_cluster_start(fo->lc, leader, &err) == ST_OK &&
        local_cluster_wait_caught_up(fo->lc, leader, CATCH_UP_MS, &err) == ST_OK)
        return true;
    return bench_failed("%s", err.msg);
}

/* ---- what became of the writes ---- */

/* Rows 1..acked of a client that are not there, and the first of them. */
static enum mrd_status find_lost(struct mrd_conn *c, const struct writer *w, int64_t *out_n,
                                 int64_t *out_first)
{
    int64_t acked = w->acked, found = 0, next = 1, first = 0;
    struct mrd_rows *rows = NULL;
    char sql[128];
    enum mrd_status st;

    (void)snprintf(sql, sizeof sql, "SELECT n FROM failover WHERE client = %" PRId64 " ORDER BY n",
                   w->number);
    st = mrd_stream(c, sql, &rows);
    while (st == MRD_OK && (st = mrd_next(rows)) == MRD_OK) {
        int64_t n = mrd_get_int64(rows, 0);

        if (n != next && first == 0)
            first = next;
        next = n + 1;
        found += n <= acked; /* one more may be there, whose answer nobody waited for */
    }
    mrd_rows_close(rows);
    *out_n = acked - found;
    *out_first = first == 0 ? next : first;
    return st;
}

/* Adds to *lost. A read that the server did not finish says nothing, and is done again. */
static bool check_writer(struct mrd_conn *c, const struct writer *w, int64_t *lost)
{
    int64_t n = 0, first = 0;
    enum mrd_status st;
    int tries = 0;

    while ((st = find_lost(c, w, &n, &first)) != MRD_DONE) {
        if ((st != MRD_RETRY && st != MRD_LOST) || ++tries == READ_TRIES)
            return bench_failed("reading back: %s", mrd_error(c)->message);
        mono_sleep_until(mono_now() + POLL_MS * NS_PER_MS);
    }
    if (n != 0)
        (void)printf("LOST: %" PRId64 " acknowledged writes of client %" PRId64
                     ", starting with write %" PRId64 "\n",
                     n, w->number, first);
    *lost += n;
    return true;
}

static bool check_writes(struct failover *fo)
{
    int64_t acked = 0, retries = 0, lost = 0;
    struct mrd_conn *c = NULL;
    struct mrd_error err;
    bool ok = true;

    if (mrd_connect(fo->writers[0].where, &c, &err) != MRD_OK)
        return bench_failed("reading back: %s", err.message);
    for (int64_t i = 0; i < fo->n_writers && ok; i++) {
        ok = check_writer(c, &fo->writers[i], &lost);
        acked += fo->writers[i].acked;
        retries += fo->writers[i].retries;
    }
    mrd_close(c);
    if (ok)
        (void)printf("%" PRId64 " writes were acknowledged, %" PRId64 " of them are lost (%" PRId64
                     " attempts failed and were retried)\n",
                     acked, lost, retries);
    return ok && lost == 0;
}

/* ---- the report, and the whole ---- */

static void report_pauses(struct failover *fo)
{
    static const struct {
        const char *name;
        double quantile;
    } lines[] = {{"median", 0.5}, {"p90", 0.9}, {"max", 1}};
    int64_t n = fo->f->kills;

    qsort(fo->pauses, (size_t)n, sizeof *fo->pauses, sort_i64);
    (void)printf("\n%-11s %9s %7s\n", "pause", "ms", "leases");
    for (size_t i = 0; i < sizeof lines / sizeof lines[0]; i++) {
        int64_t at = (int64_t)(lines[i].quantile * (double)n);
        int64_t pause = fo->pauses[at < n ? at : n - 1];

        (void)printf("%-11s %9.0f %7.2f\n", lines[i].name, ms(pause), leases(fo, pause));
    }
    (void)putchar('\n');
}

static bool make_table(const char *where)
{
    struct mrd_conn *c = NULL;
    struct mrd_error err;
    bool ok;

    if (mrd_connect(where, &c, &err) != MRD_OK)
        return bench_failed("%s", err.message);
    ok = mrd_run(c, "CREATE TABLE failover (client BIGINT, n BIGINT, PRIMARY KEY (client, n))",
                 NULL) == MRD_OK ||
         bench_failed("%s", mrd_error(c)->message);
    mrd_close(c);
    return ok;
}

static void begin_report(const struct failover *fo, const char *where)
{
    char setting[256];

    bench_describe(where, NODES, fo->f->nodes.opts.lease, "all nodes", setting, sizeof setting);
    (void)printf("%s\n"
                 "%" PRId64
                 " clients write continuously, one row per commit; kill -9 of the leader, %" PRId64
                 " times\n"
                 "%s\n"
                 "\n"
                 "%5s %5s %9s %7s\n",
                 setting, fo->f->clients, fo->f->kills, where, "kill", "node", "pause ms",
                 "leases");
    (void)fflush(stdout);
}

static bool run(struct failover *fo)
{
    char where[BENCH_WHERE_MAX];
    bool ok;

    local_cluster_where(fo->lc, 1, where, sizeof where);
    if (!make_table(where))
        return false;
    begin_report(fo, where);
    ok = start_writers(fo) && await_writers(fo);
    for (int64_t i = 0; i < fo->f->kills && ok; i++)
        ok = kill_leader(fo, i);
    stop_writers(fo);
    if (ok)
        report_pauses(fo);
    return check_writes(fo) && ok;
}

int bench_failover(int argc, char **argv)
{
    struct failover_flags f = {
        .nodes = {.opts = {.n_nodes = NODES, .time = "fixed:200us", .lease = "2s"}},
        .kills = 50,
        .clients = 8};
    const struct bench_flag flags[] = {
        {"kills", "N", "Number of times that the leader is killed (default 50).", FLAG_NUMBER,
         &f.kills, 1, KILLS_MAX},
        {"clients", "N", "Number of writing clients (default 8).", FLAG_NUMBER, &f.clients, 1,
         CLIENTS_MAX},
        {0},
    };
    struct failover fo = {.f = &f};
    int code;
    bool ok;

    if (!bench_flags(about, flags, &f.nodes, argc, argv, &code))
        return code;
    fo.lc = bench_start(&f.nodes.opts);
    if (fo.lc == NULL)
        return EXIT_FAILURE;
    fo.writers = xcalloc((size_t)f.clients, sizeof *fo.writers);
    fo.pauses = xcalloc((size_t)f.kills, sizeof *fo.pauses);
    rng_seed(&fo.rng, (uint64_t)mono_now());
    pthread_mutex_init(&fo.mu, NULL);
    ok = run(&fo);
    pthread_mutex_destroy(&fo.mu);
    free(fo.pauses);
    free(fo.writers);
    bench_stop(fo.lc, f.nodes.keep || !ok);
    return ok ? EXIT_SUCCESS : EXIT_FAILURE;
}

/*
 * bench changes: what changes and their readers add to the CPU of an upsert, and how soon a reader
 * has it.
 *
 * The cases take turns on one table, so they have the same tablets and leaders.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "tools/bench/consumer.h"

/* A case is a consumer_kind, or one of these. */
enum { CASE_OFF = CONSUMER_KINDS, CASE_ON, CASES };

static const char about[] =
    "usage: meridian bench changes [flags]\n"
    "\n"
    "Measures the servers' CPU per upsert with changes off, on, and with each kind of reader; "
    "then\n"
    "the time until a reader has an upsert, at a fixed rate. It starts three local nodes.\n";

struct changes_bench {
    struct bench_source source;
    int64_t n_rows, n_turns, rate, run_ns;
};

/* Runs the upserts of one case. The caller frees out->latency. */
static bool run_case(struct changes_bench *b, int which, int64_t rate, struct hist *latency,
                     struct bench_run *out)
{
    struct consumer *c = NULL;
    bool ok = bench_source_publish(&b->source, which != CASE_OFF);

    *out = (struct bench_run){0};
    if (ok && which < CONSUMER_KINDS) {
        c = consumer_open(&b->source, (enum consumer_kind)which, 0, latency);
        ok = c != NULL;
    }
    if (c != NULL)
        consumer_start(c);
    ok = ok && bench_source_write(&b->source, rate, b->run_ns, out) &&
         (c == NULL || consumers_await(&c, 1, out->n_stamped));
    consumer_close(c);
    return ok;
}

/* Lists the cases. PostgreSQL cannot turn its log off, so its first one is CASE_ON. */
static size_t list_cases(const struct bench_source *s, int out[CASES])
{
    size_t n = 0;

    if (s->postgres == NULL)
        out[n++] = CASE_OFF;
    out[n++] = CASE_ON;
    for (int kind = (int)consumer_first_kind(s); kind < CONSUMER_KINDS; kind++)
        out[n++] = kind;
    return n;
}

static const char *case_name(int which)
{
    if (which < CONSUMER_KINDS)
        return consumer_kind_name((enum consumer_kind)which);
    return which == CASE_OFF ? "changes off" : "changes on";
}

struct figures {
    double rate[SOURCE_TURNS_MAX], cpu_us[SOURCE_TURNS_MAX];
    double added[SOURCE_TURNS_MAX]; /* percent of the first case's CPU in the same turn */
};

static void print_cpu(const struct changes_bench *b, int which, struct figures *f)
{
    size_t n = (size_t)b->n_turns;
    double added = bench_median(f->added, n);

    (void)printf("%-22s %10.0f %9.1f %+8.1f%% %+8.1f%% %+8.1f%%\n", case_name(which),
                 bench_median(f->rate, n), bench_median(f->cpu_us, n), added, f->added[0],
                 f->added[n - 1]);
}

static bool measure_cpu(struct changes_bench *b)
{
    struct hist *ignored = xcalloc(1, sizeof *ignored);
    struct figures figures[CASES];
    int cases[CASES];
    size_t n = list_cases(&b->source, cases);
    bool ok = true;

    for (int64_t turn = 0; ok && turn < b->n_turns; turn++) {
        /* Every other turn runs backwards, so that a drift does not favor the first case. */
        for (size_t k = 0; ok && k < n; k++) {
            size_t i = turn % 2 == 0 ? k : n - 1 - k;
            struct bench_run run;

            ok = run_case(b, cases[i], 0, ignored, &run);
            figures[i].rate[turn] = (double)run.ops / run.elapsed_s;
            figures[i].cpu_us[turn] = run.used.cpu_s * 1e6 / (double)run.ops;
            free(run.latency);
        }
        for (size_t i = 0; ok && i < n; i++)
            figures[i].added[turn] = 100 * (figures[i].cpu_us[turn] / figures[0].cpu_us[turn] - 1);
    }
    free(ignored);
    if (!ok)
        return false;
    (void)printf("%-22s %10s %9s %9s %9s %9s\n", "server CPU per upsert", "upserts/s", "us",
                 "added", "least", "most");
    for (size_t i = 0; i < n; i++)
        print_cpu(b, cases[i], &figures[i]);
    (void)putchar('\n');
    return true;
}

static bool measure_latency(struct changes_bench *b)
{
    bool ok = true;

    consumer_print_head();
    for (int kind = (int)consumer_first_kind(&b->source); ok && kind < CONSUMER_KINDS; kind++) {
        struct hist *latency = xcalloc(1, sizeof *latency);
        struct bench_run run;

        ok = run_case(b, kind, b->rate, latency, &run);
        if (ok)
            consumer_print_latency(case_name(kind), &run, latency);
        free(run.latency);
        free(latency);
    }
    return ok;
}

static bool measure(struct changes_bench *b)
{
    if (!bench_source_open(&b->source) || !bench_source_load(&b->source, b->n_rows))
        return false;
    (void)printf("%" PRId64 " rows, %" PRId64 " tablets, %" PRId64 " writers, %" PRId64
                 " turns\n\n",
                 b->n_rows, b->source.kv.n_tablets, b->source.n_clients, b->n_turns);
    return (b->n_turns == 0 || b->source.kv.n_pids == 0 || measure_cpu(b)) && measure_latency(b);
}

int bench_changes(int argc, char **argv)
{
    struct changes_bench b = {
        .n_rows = 100000, .n_turns = 5, .rate = 2000, .run_ns = 3 * (int64_t)NS_PER_S};
    struct bench_source *s = &b.source;
    const struct bench_flag flags[] = {
        {"rows", "N", "Number of rows (default 100000).", FLAG_NUMBER, &b.n_rows, 1, INT64_MAX},
        {"tablets", "N", "Number of tablets (default 16).", FLAG_NUMBER, &s->n_tablets, 1,
         BENCH_TABLETS_MAX},
        {"clients", "N", "Number of writers (default 32).", FLAG_NUMBER, &s->n_clients, 1,
         BENCH_CLIENTS_MAX},
        {"turns", "N", "Runs of each case for its CPU; 0 measures only latency (default 5).",
         FLAG_NUMBER, &b.n_turns, 0, SOURCE_TURNS_MAX},
        {"rate", "N", "Upserts per second while latency is measured (default 2000).", FLAG_NUMBER,
         &b.rate, 1, SOURCE_RATE_MAX},
        {"seconds", "N", "Duration of each run, in seconds (default 3).", FLAG_SECONDS, &b.run_ns,
         NS_PER_MS, BENCH_TIME_MAX},
        {"postgres", "URL",
         "Measure this PostgreSQL server instead; replaces its tables kv and hits.", FLAG_TEXT,
         &s->postgres, 0, 0},
        {"pids", "PID[,PID]", "Process ids of its postmaster and standbys, to measure their CPU.",
         FLAG_TEXT, &s->pids, 0, 0},
        {0},
    };
    int code;

    bench_source_init(s);
    if (!bench_flags(about, flags, &s->nodes, argc, argv, &code))
        return code;
    return bench_source_close(s, measure(&b));
}

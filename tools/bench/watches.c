/*
 * bench watches: what many watches cost the servers, and how soon one has a change.
 *
 * Each row of the table has one watch, so each upsert is delivered once. Connection i uses node i.
 */
#include <inttypes.h>
#include <stdlib.h>

#include "base/check.h"
#include "tools/bench/consumer.h"

enum { CONNECTIONS_MAX = 100 };

static const char about[] =
    "usage: meridian bench watches [flags]\n"
    "\n"
    "Measures the memory and the idle CPU that watches of one row each add to three local nodes;\n"
    "then the time until a watch has an upsert, at a fixed rate.\n";

struct watches_bench {
    struct bench_source source;
    int64_t n_watches, n_connections, rate, run_ns;
    struct consumer *consumers[CONNECTIONS_MAX];
    struct hist *latency;
};

static struct bench_idle measure_idle(const struct watches_bench *b, int64_t n_watches)
{
    struct bench_idle idle = bench_source_idle(&b->source, b->run_ns);

    (void)printf("%10" PRId64 " %15.2f %12.1f\n", n_watches, idle.cpu_percent, idle.pss_mib);
    (void)fflush(stdout);
    return idle;
}

/* In random order: a node opens its reader anew for each key beyond those that it already reads. */
static bool add_watches(struct watches_bench *b)
{
    int64_t *keys = xcalloc((size_t)b->n_watches, sizeof *keys);
    struct rng rng;
    bool ok = true;

    rng_seed(&rng, 1);
    for (int64_t i = 0; i < b->n_watches; i++) {
        int64_t other = rng_between(&rng, 0, i);

        keys[i] = keys[other];
        keys[other] = i + 1;
    }
    for (int64_t i = 0; ok && i < b->n_watches; i++)
        ok = consumer_watch_key(b->consumers[i % b->n_connections], keys[i]);
    free(keys);
    return ok;
}

static bool measure_cost(struct watches_bench *b)
{
    struct bench_idle without, with;

    (void)printf("%10s %15s %12s\n", "watches", "idle, % of core", "PSS, MiB");
    without = measure_idle(b, 0);
    if (!add_watches(b))
        return false;
    for (int64_t i = 0; i < b->n_connections; i++)
        consumer_start(b->consumers[i]);
    with = measure_idle(b, b->n_watches);
    (void)printf("\nA watch takes %.0f bytes. All of them add %.2f%% of a core.\n\n",
                 (with.pss_mib - without.pss_mib) * 1024 * 1024 / (double)b->n_watches,
                 with.cpu_percent - without.cpu_percent);
    return true;
}

static bool measure_latency(struct watches_bench *b)
{
    struct bench_run run;
    bool ok = bench_source_write(&b->source, b->rate, b->run_ns, &run) &&
              consumers_await(b->consumers, (size_t)b->n_connections, run.n_stamped);

    if (ok) {
        consumer_print_head();
        consumer_print_latency("watches", &run, b->latency);
    }
    free(run.latency);
    return ok;
}

static bool measure(struct watches_bench *b)
{
    struct bench_source *s = &b->source;
    bool ok =
        bench_source_open(s) && bench_source_load(s, b->n_watches) && bench_source_publish(s, true);

    b->latency = xcalloc(1, sizeof *b->latency);
    for (size_t i = 0; ok && i < (size_t)b->n_connections; i++)
        ok = (b->consumers[i] = consumer_open(s, CONSUMER_WATCH, i, b->latency)) != NULL;
    if (ok)
        (void)printf("%" PRId64 " connections, %" PRId64 " tablets\n\n", b->n_connections,
                     s->n_tablets);
    ok = ok && measure_cost(b) && measure_latency(b);
    for (int64_t i = 0; i < b->n_connections; i++)
        consumer_close(b->consumers[i]);
    free(b->latency);
    return ok;
}

int bench_watches(int argc, char **argv)
{
    struct watches_bench b = {
        .n_watches = 10000, .n_connections = 10, .rate = 1000, .run_ns = 10 * (int64_t)NS_PER_S};
    struct bench_source *s = &b.source;
    const struct bench_flag flags[] = {
        {"watches", "N", "Number of watches, and of rows (default 10000).", FLAG_NUMBER,
         &b.n_watches, 1, 10000000},
        {"connections", "N", "Number of connections that share them (default 10).", FLAG_NUMBER,
         &b.n_connections, 1, CONNECTIONS_MAX},
        {"tablets", "N", "Number of tablets (default 16).", FLAG_NUMBER, &s->n_tablets, 1,
         BENCH_TABLETS_MAX},
        {"rate", "N", "Upserts per second while latency is measured (default 1000).", FLAG_NUMBER,
         &b.rate, 1, SOURCE_RATE_MAX},
        {"seconds", "N", "Duration of each measurement, and of the pause before it (default 10).",
         FLAG_SECONDS, &b.run_ns, NS_PER_MS, BENCH_TIME_MAX},
        {0},
    };
    int code;

    bench_source_init(s);
    if (!bench_flags(about, flags, &s->nodes, argc, argv, &code))
        return code;
    if (b.n_watches < b.n_connections) {
        (void)bench_failed("--watches must be at least --connections");
        return BENCH_USAGE;
    }
    return bench_source_close(s, measure(&b));
}

#include "tools/meridiand/monitor/history.h"

#include <pthread.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/metrics_view.h"

/* The columns of a sample (sql/sysviews/history_tables.c) after its time and node. Counts are
 * those of one interval. */
enum series {
    INTERVAL_US,
    STATEMENTS,
    ERRORS,
    RETRIES,
    COMMITS,
    LOCK_WAITS,
    CPU_US,
    SYNCS,
    SYNC_US,
    N_COUNTS,
    STATEMENT_P50_US = N_COUNTS,
    STATEMENT_P99_US,
    COMMIT_WAIT_P99_US,
    SYNC_P99_US,
    CLOCK_BOUND_US,
    SESSIONS,
    RESIDENT_BYTES,
    DISK_FREE_BYTES,
    DISK_SIZE_BYTES,
    CACHE_HITS, /* a count, as the next */
    CACHE_MISSES,
    CACHE_WAIT_P99_US,
    STREAM_LAG_P99_US,
    WATCH_LAG_US,
    WATCH_CATCH_UP_LAG_US,
    SLOT_LAG_US,
    WAITS_S, /* a count for each enum wait_kind */
    ROUND_TRIP_US = WAITS_S + WAIT_KINDS,
    N_SERIES
};

enum { SYNC_MEAN_SAMPLES = 3 };

struct sample {
    int64_t time_us;
    int64_t values[N_SERIES];     /* -1 if unknown */
    struct tablet_rates *busiest; /* owned */
    size_t n_busiest;
};

struct history {
    struct metrics *metrics;
    node_id node;
    /* The totals and histograms at the last call. Owner: the thread of history_add(). */
    bool started;
    int64_t totals[N_COUNTS];
    struct hist statements, commit_waits, syncs;
    int64_t cache_hits, cache_misses;
    struct hist cache_waits, stream_lags;

    pthread_mutex_t mu; /* a leaf; guards what follows */
    uint64_t n;         /* samples so far */
    struct sample ring[HISTORY_SAMPLES];
};

struct history *history_new(struct metrics *metrics, node_id node)
{
    struct history *h = xcalloc(1, sizeof *h);

    ASSERT(history_tables[HISTORY_OF_SAMPLES].view.n_columns == 2 + N_SERIES);
    h->metrics = metrics;
    h->node = node;
    pthread_mutex_init(&h->mu, NULL);
    return h;
}

void history_free(struct history *h)
{
    for (size_t i = 0; i < HISTORY_SAMPLES; i++)
        free(h->ring[i].busiest);
    pthread_mutex_destroy(&h->mu);
    free(h);
}

/* Sets *out to the values that a histogram has gained since *seen, and adds them to *seen. */
static void take_new_values(struct metrics *m, const char *name, struct hist *seen,
                            struct hist *out)
{
    struct metric_view v;

    hist_since(out, metrics_find(m, name, &v) ? v.hist : seen, seen);
    hist_merge(seen, out);
}

static int64_t quantile_us(const struct hist *h, double q)
{
    return atomic_load(&h->count) == 0 ? -1 : hist_quantile(h, q) / NS_PER_US;
}

static void measure_latencies(struct history *h, int64_t values[static N_SERIES])
{
    struct hist recent;

    take_new_values(h->metrics, "meridian_sql_statement_ns", &h->statements, &recent);
    values[STATEMENT_P50_US] = quantile_us(&recent, 0.5);
    values[STATEMENT_P99_US] = quantile_us(&recent, 0.99);
    take_new_values(h->metrics, "meridian_commit_wait_ns", &h->commit_waits, &recent);
    values[COMMIT_WAIT_P99_US] = quantile_us(&recent, 0.99);
    take_new_values(h->metrics, "meridian_log_sync_ns", &h->syncs, &recent);
    values[SYNC_P99_US] = quantile_us(&recent, 0.99);
}

/* After measure_latencies(), which updates the totals of the syncs. */
static void measure_counts(struct history *h, const struct readings *r,
                           int64_t values[static N_SERIES])
{
    const int64_t totals[N_COUNTS] = {
        [INTERVAL_US] = mono_now() / NS_PER_US,
        [STATEMENTS] = metrics_value(h->metrics, "meridian_sql_statements_total"),
        [ERRORS] = metrics_value(h->metrics, "meridian_sql_errors_total"),
        [RETRIES] = metrics_value(h->metrics, "meridian_sql_retries_total"),
        [COMMITS] = metrics_value(h->metrics, "meridian_txn_commits_total"),
        [LOCK_WAITS] = metrics_value(h->metrics, "meridian_txn_lock_waits_total"),
        [CPU_US] = r->cpu_ns / NS_PER_US,
        [SYNCS] = (int64_t)atomic_load(&h->syncs.count),
        [SYNC_US] = (int64_t)atomic_load(&h->syncs.sum) / NS_PER_US};

    for (size_t i = 0; i < N_COUNTS; i++) {
        values[i] = totals[i] - h->totals[i];
        h->totals[i] = totals[i];
    }
}

static void measure_caches(struct history *h, int64_t values[static N_SERIES])
{
    struct hist recent;

    values[CACHE_HITS] = metrics_value(h->metrics, "meridian_cache_hits_total") - h->cache_hits;
    values[CACHE_MISSES] =
        metrics_value(h->metrics, "meridian_cache_misses_total") - h->cache_misses;
    h->cache_hits += values[CACHE_HITS];
    h->cache_misses += values[CACHE_MISSES];
    take_new_values(h->metrics, "meridian_cache_writer_wait_ns", &h->cache_waits, &recent);
    values[CACHE_WAIT_P99_US] = quantile_us(&recent, 0.99);
}

/* Returns the lag of some consumers, or -1 if the gauge of their number is 0. */
static int64_t lag_us(struct history *h, const char *count_name, const char *lag_name)
{
    return metrics_value(h->metrics, count_name) > 0
               ? metrics_value(h->metrics, lag_name) / NS_PER_US
               : -1;
}

static void measure_lags(struct history *h, int64_t values[static N_SERIES])
{
    const char *watchers = metrics_value(h->metrics, "meridian_watches") > 0 ? "meridian_watches"
                                                                             : "meridian_listeners";
    struct hist recent;

    take_new_values(h->metrics, "meridian_change_stream_lag_ns", &h->stream_lags, &recent);
    values[STREAM_LAG_P99_US] = quantile_us(&recent, 0.99);
    values[WATCH_LAG_US] = lag_us(h, watchers, "meridian_watch_lag_ns");
    values[WATCH_CATCH_UP_LAG_US] =
        lag_us(h, "meridian_watches_catching_up", "meridian_watch_catch_up_lag_ns");
    values[SLOT_LAG_US] =
        lag_us(h, "meridian_replication_slots", "meridian_replication_slot_lag_ns");
}

void history_add(struct history *h, int64_t time_us, const struct readings *r,
                 const int64_t waits[static WAIT_KINDS])
{
    int64_t bound_ns = metrics_value(h->metrics, "meridian_clock_bound_ns");
    struct sample s = {.time_us = time_us, .n_busiest = r->n_busiest};
    struct sample *slot;

    measure_latencies(h, s.values);
    measure_counts(h, r, s.values);
    measure_caches(h, s.values);
    measure_lags(h, s.values);
    if (!h->started) {
        h->started = true;
        return;
    }
    s.values[CLOCK_BOUND_US] = bound_ns < 0 ? -1 : bound_ns / NS_PER_US;
    s.values[SESSIONS] = metrics_value(h->metrics, "meridian_pg_sessions");
    memcpy(&s.values[WAITS_S], waits, WAIT_KINDS * sizeof *waits);
    s.values[ROUND_TRIP_US] = r->round_trip_ns < 0 ? -1 : r->round_trip_ns / NS_PER_US;
    s.values[RESIDENT_BYTES] = r->resident_bytes;
    s.values[DISK_FREE_BYTES] = r->disk_free;
    s.values[DISK_SIZE_BYTES] = r->disk_size;
    if (s.n_busiest > 0) {
        s.busiest = xmalloc(s.n_busiest * sizeof *s.busiest);
        memcpy(s.busiest, r->busiest, s.n_busiest * sizeof *s.busiest);
    }
    pthread_mutex_lock(&h->mu);
    slot = &h->ring[h->n++ % HISTORY_SAMPLES];
    free(slot->busiest);
    *slot = s;
    pthread_mutex_unlock(&h->mu);
}

static uint64_t first_of_last_locked(const struct history *h, uint64_t count)
{
    return h->n > count ? h->n - count : 0;
}

int64_t history_mean_sync_ns(struct history *h)
{
    int64_t syncs = 0, us = 0;

    pthread_mutex_lock(&h->mu);
    for (uint64_t i = first_of_last_locked(h, SYNC_MEAN_SAMPLES); i < h->n; i++) {
        syncs += h->ring[i % HISTORY_SAMPLES].values[SYNCS];
        us += h->ring[i % HISTORY_SAMPLES].values[SYNC_US];
    }
    pthread_mutex_unlock(&h->mu);
    return syncs == 0 ? 0 : us / syncs * NS_PER_US;
}

static void put_sample(const struct history *h, const struct sample *s, struct text_rows *out)
{
    text_rows_put_number(out, s->time_us);
    text_rows_put_number(out, h->node);
    for (size_t k = 0; k < N_SERIES; k++)
        text_rows_put_number(out, s->values[k]);
}

static void put_tablet_load(const struct history *h, const struct sample *s, struct text_rows *out)
{
    for (size_t k = 0; k < s->n_busiest; k++) {
        text_rows_put_number(out, s->time_us);
        text_rows_put_number(out, h->node);
        text_rows_put_number(out, (int64_t)s->busiest[k].tablet);
        text_rows_put_number(out, (int64_t)s->busiest[k].reads);
        text_rows_put_number(out, (int64_t)s->busiest[k].writes);
    }
}

static void put_rows(struct history *h, enum history_kind kind, uint64_t n_last, int64_t since_us,
                     struct text_rows *out)
{
    pthread_mutex_lock(&h->mu);
    for (uint64_t i = first_of_last_locked(h, n_last); i < h->n; i++) {
        const struct sample *s = &h->ring[i % HISTORY_SAMPLES];

        if (s->time_us > since_us)
            (kind == HISTORY_OF_SAMPLES ? put_sample : put_tablet_load)(h, s, out);
    }
    pthread_mutex_unlock(&h->mu);
}

void history_rows(struct history *h, enum history_kind kind, int64_t since_us,
                  struct text_rows *out)
{
    put_rows(h, kind, HISTORY_SAMPLES, since_us, out);
}

void history_newest_rows(struct history *h, enum history_kind kind, struct text_rows *out)
{
    put_rows(h, kind, 1, 0, out);
}

/* Prometheus' text exposition of a registry: standard terms, seconds, and fixed buckets. */
#include <inttypes.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/metrics_view.h"

enum { EXPORTED_NAME_MAX = 128 };

/* SHOW CLUSTER metrics keeps the released names on the left. */
static const struct {
    const char *from, *to;
} renames[] = {
    {"meridian_groups_resting", "meridian_groups_quiescent"},
    {"meridian_read_only", "meridian_disk_full"},
    {"meridian_strangers_total", "meridian_foreign_store_messages_total"},
    {"meridian_tablet_splits_put_off_total", "meridian_tablet_splits_deferred_total"},
    {"meridian_txn_circles_total", "meridian_txn_deadlocks_total"},
    {"meridian_txn_points_total", "meridian_txn_read_index_requests_total"},
};

static const struct {
    const char *from, *to;
    double per_second;
} time_units[] = {
    {"_ns_total", "_seconds_total", 1e9},
    {"_ns", "_seconds", 1e9},
    {"_ms", "_seconds", 1e3},
};

/* Upper bounds of the buckets. They are the same on all nodes, so that histograms can be added. */
static const uint64_t bounds_us[] = {25,     50,     100,     250,     500,     1000,
                                     2500,   5000,   10000,   25000,   50000,   100000,
                                     250000, 500000, 1000000, 2500000, 5000000, 10000000};

struct exported {
    char name[EXPORTED_NAME_MAX];
    double per_second; /* units of the value in one second; 0 if it is not converted */
};

static struct exported export_name(const char *name)
{
    struct exported e = {0};
    size_t len;

    for (size_t i = 0; i < sizeof renames / sizeof *renames; i++)
        if (strcmp(name, renames[i].from) == 0)
            name = renames[i].to;
    len = strlen(name);
    for (size_t i = 0; i < sizeof time_units / sizeof *time_units; i++) {
        size_t suffix = strlen(time_units[i].from);

        if (len > suffix && strcmp(name + len - suffix, time_units[i].from) == 0) {
            (void)snprintf(e.name, sizeof e.name, "%.*s%s", (int)(len - suffix), name,
                           time_units[i].to);
            e.per_second = time_units[i].per_second;
            return e;
        }
    }
    (void)snprintf(e.name, sizeof e.name, "%s", name);
    return e;
}

/* The count is the sum of the buckets that were read, so it agrees with them under concurrent
 * updates. A fine bucket that straddles a bound counts above it. */
static void put_histogram(const char *name, const struct hist *h, struct buf *out)
{
    uint64_t count = 0;
    size_t at = 0;

    for (size_t i = 0; i < sizeof bounds_us / sizeof *bounds_us; i++) {
        for (; hist_bucket_top(at) <= bounds_us[i] * NS_PER_US; at++)
            count += atomic_load_explicit(&h->bucket[at], memory_order_relaxed);
        buf_printf(out, "%s_bucket{le=\"%.6g\"} %" PRIu64 "\n", name, (double)bounds_us[i] / 1e6,
                   count);
    }
    for (; at < HIST_BUCKETS; at++)
        count += atomic_load_explicit(&h->bucket[at], memory_order_relaxed);
    buf_printf(out, "%s_bucket{le=\"+Inf\"} %" PRIu64 "\n%s_sum %.9f\n%s_count %" PRIu64 "\n", name,
               count, name, (double)atomic_load_explicit(&h->sum, memory_order_relaxed) / 1e9, name,
               count);
}

static void put_metric(void *arg, const struct metric_view *v)
{
    static const char *const types[] = {
        [METRIC_COUNTER] = "counter", [METRIC_GAUGE] = "gauge", [METRIC_HISTOGRAM] = "histogram"};
    struct exported e = export_name(v->name);
    struct buf *out = arg;

    buf_printf(out, "# HELP %s %s\n# TYPE %s %s\n", e.name, v->help, e.name, types[v->kind]);
    if (v->kind == METRIC_HISTOGRAM)
        put_histogram(e.name, v->hist, out);
    else if (e.per_second == 0 || v->value == -1) /* -1 stands for an unknown time in any unit */
        buf_printf(out, "%s %" PRId64 "\n", e.name, v->value);
    else
        buf_printf(out, "%s %.9f\n", e.name, (double)v->value / e.per_second);
}

void metrics_text(struct metrics *m, struct buf *out)
{
    metrics_visit(m, put_metric, out);
}

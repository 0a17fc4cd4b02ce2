#include "base/metrics.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/metrics_view.h"
#include "base/sort.h"
#include "base/status.h"

struct item {
    const char *name;
    const char *help;
    enum metric_kind kind;
    union {
        struct metric metric;
        struct hist hist;
    };
};

struct metrics {
    pthread_mutex_t mu;  /* guards items; the values are atomics */
    struct item **items; /* in order of name; owned */
    size_t n_items;
};

struct metrics *metrics_new(void)
{
    struct metrics *m = xcalloc(1, sizeof *m);

    pthread_mutex_init(&m->mu, NULL);
    return m;
}

void metrics_free(struct metrics *m)
{
    if (m == NULL)
        return;
    for (size_t i = 0; i < m->n_items; i++)
        free(m->items[i]);
    free(m->items);
    pthread_mutex_destroy(&m->mu);
    free(m);
}

static struct item *insert_at(struct metrics *m, size_t at, const char *name, const char *help,
                              enum metric_kind kind)
{
    struct item *it = xcalloc(1, sizeof *it);

    it->name = name;
    it->help = help;
    it->kind = kind;
    m->items = xrealloc(m->items, (m->n_items + 1) * sizeof(struct item *));
    memmove(m->items + at + 1, m->items + at, (m->n_items - at) * sizeof(struct item *));
    m->items[at] = it;
    m->n_items++;
    return it;
}

static struct item *find_or_add(struct metrics *m, const char *name, const char *help,
                                enum metric_kind kind)
{
    struct item *it = NULL;
    size_t at = 0;

    pthread_mutex_lock(&m->mu);
    while (at < m->n_items && strcmp(m->items[at]->name, name) < 0)
        at++;
    if (at < m->n_items && strcmp(m->items[at]->name, name) == 0)
        it = m->items[at];
    else
        it = insert_at(m, at, name, help, kind);
    ASSERT(it->kind == kind);
    pthread_mutex_unlock(&m->mu);
    return it;
}

struct metric *metrics_counter(struct metrics *m, const char *name, const char *help)
{
    return &find_or_add(m, name, help, METRIC_COUNTER)->metric;
}

struct metric *metrics_gauge(struct metrics *m, const char *name, const char *help)
{
    return &find_or_add(m, name, help, METRIC_GAUGE)->metric;
}

struct hist *metrics_hist(struct metrics *m, const char *name, const char *help)
{
    return &find_or_add(m, name, help, METRIC_HISTOGRAM)->hist;
}

/* Values below HIST_SUB have a bucket each; above, the exponent picks a row and the next 4 bits a step. */
static size_t bucket_of(uint64_t v)
{
    int exp;

    if (v < HIST_SUB)
        return (size_t)v;
    exp = 63 - __builtin_clzll(v);
    return (size_t)(exp - 3) * HIST_SUB + (size_t)(v >> (exp - 4) & (HIST_SUB - 1));
}

uint64_t hist_bucket_top(size_t i)
{
    size_t row = i / HIST_SUB;

    if (row == 0)
        return i;
    return (((uint64_t)HIST_SUB + i % HIST_SUB + 1) << (row - 1)) - 1;
}

void hist_add(struct hist *h, int64_t ns)
{
    uint64_t v = ns < 0 ? 0 : (uint64_t)ns;
    uint64_t max = atomic_load_explicit(&h->max, memory_order_relaxed);

    atomic_fetch_add_explicit(&h->bucket[bucket_of(v)], 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&h->count, 1, memory_order_relaxed);
    atomic_fetch_add_explicit(&h->sum, v, memory_order_relaxed);
    while (v > max && !atomic_compare_exchange_weak_explicit(&h->max, &max, v, memory_order_relaxed,
                                                             memory_order_relaxed))
        ;
}

int64_t hist_quantile(const struct hist *h, double q)
{
    uint64_t count = atomic_load_explicit(&h->count, memory_order_relaxed);
    uint64_t max = atomic_load_explicit(&h->max, memory_order_relaxed);
    uint64_t want = (uint64_t)(q * (double)count);
    uint64_t seen = 0;

    if (count == 0)
        return 0;
    for (size_t i = 0; i < HIST_BUCKETS; i++) {
        seen += atomic_load_explicit(&h->bucket[i], memory_order_relaxed);
        if (seen > want)
            return (int64_t)(hist_bucket_top(i) < max ? hist_bucket_top(i) : max);
    }
    return (int64_t)max;
}

void hist_merge(struct hist *into, const struct hist *from)
{
    uint64_t max = atomic_load_explicit(&from->max, memory_order_relaxed);

    for (size_t i = 0; i < HIST_BUCKETS; i++) {
        uint32_t n = atomic_load_explicit(&from->bucket[i], memory_order_relaxed);

        if (n > 0)
            atomic_fetch_add_explicit(&into->bucket[i], n, memory_order_relaxed);
    }
    atomic_fetch_add_explicit(&into->count,
                              atomic_load_explicit(&from->count, memory_order_relaxed),
                              memory_order_relaxed);
    atomic_fetch_add_explicit(&into->sum, atomic_load_explicit(&from->sum, memory_order_relaxed),
                              memory_order_relaxed);
    if (max > atomic_load_explicit(&into->max, memory_order_relaxed))
        atomic_store_explicit(&into->max, max, memory_order_relaxed);
}

void hist_since(struct hist *out, const struct hist *now, const struct hist *then)
{
    uint64_t count = 0;

    *out = (struct hist){.max = atomic_load_explicit(&now->max, memory_order_relaxed)};
    for (size_t i = 0; i < HIST_BUCKETS; i++) {
        uint32_t n = atomic_load_explicit(&now->bucket[i], memory_order_relaxed) -
                     atomic_load_explicit(&then->bucket[i], memory_order_relaxed);

        atomic_store_explicit(&out->bucket[i], n, memory_order_relaxed);
        count += n;
    }
    atomic_store_explicit(&out->count, count, memory_order_relaxed);
    atomic_store_explicit(&out->sum,
                          atomic_load_explicit(&now->sum, memory_order_relaxed) -
                              atomic_load_explicit(&then->sum, memory_order_relaxed),
                          memory_order_relaxed);
}

/* The last values */

#define RECENT_US_MAX ((int64_t)3600 * 1000000)

void recent_add(struct recent *r, int64_t ns)
{
    uint64_t at = atomic_fetch_add_explicit(&r->n, 1, memory_order_relaxed);
    int64_t us = ns <= 0 ? 0 : (ns - 1) / 1000 + 1;

    atomic_store_explicit(&r->us[at % RECENT_MAX],
                          (uint32_t)(us < RECENT_US_MAX ? us : RECENT_US_MAX),
                          memory_order_relaxed);
}

int64_t recent_quantile(const struct recent *r, size_t last, double q)
{
    uint64_t all = atomic_load_explicit(&r->n, memory_order_relaxed);
    size_t max = last < RECENT_MAX ? last : RECENT_MAX, n = all < max ? (size_t)all : max;
    size_t at = (size_t)(q * (double)n);
    uint32_t us[RECENT_MAX];

    if (n == 0)
        return -1;
    for (size_t i = 0; i < n; i++)
        us[i] = atomic_load_explicit(&r->us[(all - 1 - i) % RECENT_MAX], memory_order_relaxed);
    qsort(us, n, sizeof *us, sort_u32);
    return (int64_t)us[at < n ? at : n - 1] * 1000;
}

/* Reading */

static struct metric_view view_of(const struct item *it)
{
    struct metric_view v = {.name = it->name, .help = it->help, .kind = it->kind};

    if (it->kind == METRIC_HISTOGRAM)
        v.hist = &it->hist;
    else
        v.value = metric_get(&it->metric);
    return v;
}

bool metrics_find(struct metrics *m, const char *name, struct metric_view *out)
{
    *out = (struct metric_view){0};
    pthread_mutex_lock(&m->mu);
    for (size_t i = 0; i < m->n_items && out->name == NULL; i++)
        if (strcmp(m->items[i]->name, name) == 0)
            *out = view_of(m->items[i]);
    pthread_mutex_unlock(&m->mu);
    return out->name != NULL;
}

int64_t metrics_value(struct metrics *m, const char *name)
{
    struct metric_view v;

    return metrics_find(m, name, &v) ? v.value : 0;
}

void metrics_visit(struct metrics *m, void (*fn)(void *arg, const struct metric_view *v), void *arg)
{
    pthread_mutex_lock(&m->mu);
    for (size_t i = 0; i < m->n_items; i++) {
        struct metric_view v = view_of(m->items[i]);

        fn(arg, &v);
    }
    pthread_mutex_unlock(&m->mu);
}

static void hist_each(const struct item *it, void (*fn)(void *, const char *, int64_t), void *arg)
{
    char name[128];

    (void)snprintf(name, sizeof name, "%s_count", it->name); /* a longer name is cut */
    fn(arg, name, (int64_t)atomic_load_explicit(&it->hist.count, memory_order_relaxed));
    (void)snprintf(name, sizeof name, "%s_sum_ns", it->name);
    fn(arg, name, (int64_t)atomic_load_explicit(&it->hist.sum, memory_order_relaxed));
    (void)snprintf(name, sizeof name, "%s_p50_ns", it->name);
    fn(arg, name, hist_quantile(&it->hist, 0.5));
    (void)snprintf(name, sizeof name, "%s_p99_ns", it->name);
    fn(arg, name, hist_quantile(&it->hist, 0.99));
}

void metrics_each(struct metrics *m, void (*fn)(void *arg, const char *name, int64_t value),
                  void *arg)
{
    pthread_mutex_lock(&m->mu);
    for (size_t i = 0; i < m->n_items; i++) {
        const struct item *it = m->items[i];

        if (it->kind == METRIC_HISTOGRAM)
            hist_each(it, fn, arg);
        else
            fn(arg, it->name, metric_get(&it->metric));
    }
    pthread_mutex_unlock(&m->mu);
}

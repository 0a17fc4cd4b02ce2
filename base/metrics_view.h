/*
 * metrics_view.h - read access to the metrics of a registry, for exporters and monitors.
 * Thread: any.
 */
#ifndef MRD_BASE_METRICS_VIEW_H
#define MRD_BASE_METRICS_VIEW_H

#include <stdbool.h>

#include "base/metrics.h"

enum metric_kind { METRIC_COUNTER, METRIC_GAUGE, METRIC_HISTOGRAM };

/* The pointers are valid as long as the registry. */
struct metric_view {
    const char *name, *help;
    enum metric_kind kind;
    int64_t value;           /* of a counter or gauge */
    const struct hist *hist; /* of a histogram */
};

/* Returns false, with *out zeroed, if no such metric is registered. */
bool metrics_find(struct metrics *m, const char *name, struct metric_view *out);
/* Returns the value of a counter or gauge, or 0 if it is not registered. */
int64_t metrics_value(struct metrics *m, const char *name);
/* Calls fn for each metric in order of name. fn must not call into the registry. */
void metrics_visit(struct metrics *m, void (*fn)(void *arg, const struct metric_view *v),
                   void *arg);

/* Returns the largest value, in ns, that bucket i of a histogram holds. */
uint64_t hist_bucket_top(size_t i);

#endif

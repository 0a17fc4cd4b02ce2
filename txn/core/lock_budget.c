#include "txn/core/lock_budget.h"

enum { RESERVE_PARTS = 8 };

void lock_budget_init(struct lock_budget *b, struct metrics *m)
{
    b->limit = metrics_gauge(m, "meridian_lock_memory_limit_bytes",
                             "Memory that the lock tables of this node may hold.");
    b->used = metrics_gauge(m, "meridian_lock_memory_bytes",
                            "Memory that the lock tables of this node hold.");
    b->refusals = metrics_counter(m, "meridian_lock_memory_refusals_total",
                                  "Lock requests that failed for lack of lock memory.");
    metric_set(b->limit, INT64_MAX);
}

bool lock_budget_admits(const struct lock_budget *b, size_t held)
{
    int64_t limit = metric_get(b->limit), available = limit - metric_get(b->used);

    if (held <= LOCK_BUDGET_SMALL)
        return available > 0;
    return (int64_t)held / 2 < available - limit / RESERVE_PARTS;
}

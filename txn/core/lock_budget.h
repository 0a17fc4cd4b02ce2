/*
 * lock_budget.h - the memory that all lock tables of a node may use together.
 *
 * A table charges its memory in steps of LOCK_BUDGET_STEP. One that holds less touches no shared
 * state, and is never refused.
 *
 * Admission uses a dynamic threshold, as shared packet buffers do: a large owner may grow to twice
 * the memory that is still free. So the largest owners are refused first, and leave room for the
 * others. The last eighth of the budget is reserved for small owners.
 *
 * Threads: any. Tables check and charge concurrently, so each may exceed the limit by one lock.
 */
#ifndef MRD_TXN_LOCK_BUDGET_H
#define MRD_TXN_LOCK_BUDGET_H

#include <stdbool.h>
#include <stddef.h>

#include "base/metrics.h"

enum {
    LOCK_BUDGET_STEP = 16 * 1024,
    LOCK_BUDGET_SMALL = 256 * 1024 /* the most that a small owner holds in one table */
};

/* The metrics are borrowed. */
struct lock_budget {
    struct metric *limit, *used; /* bytes */
    struct metric *refusals;
};

/* Registers the metrics. The budget starts without a limit. */
void lock_budget_init(struct lock_budget *b, struct metrics *m);
/* Returns whether an owner that holds `held` bytes in a table may take another lock there. */
bool lock_budget_admits(const struct lock_budget *b, size_t held);

#endif

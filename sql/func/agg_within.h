/*
 * agg_within.h - ordered-set aggregates, which are called with WITHIN GROUP.
 *
 * They have no running state: the executor sorts a group's rows by the call's order, and then looks at them (sql/exec/exec_within.c). The arguments of
 * such a call are its direct ones, which are evaluated once for the group. Thread: constant.
 */
#ifndef MRD_SQL_AGG_WITHIN_H
#define MRD_SQL_AGG_WITHIN_H

#include "sql/func/agg.h"

enum within_kind {
    WITHIN_PERCENTILE_DISC,
    WITHIN_PERCENTILE_CONT,
    WITHIN_MODE,
    /* Where a row would stand that is not there. Only these are lax: they count NULLs. */
    WITHIN_RANK,
    WITHIN_DENSE_RANK,
    WITHIN_PERCENT_RANK,
    WITHIN_CUME_DIST
};

/* NULL: none has this name. */
const struct agg *agg_within(const char *name);
enum within_kind agg_within_kind(const struct agg *a);

static inline bool agg_is_within(const struct agg *a)
{
    return a->step == NULL;
}

#endif

/*
 * plan_fallible.h - whether the new row of an UPDATE may be refused before the old one is locked.
 *
 * exec_update_errors.h says why that matters. Thread: any.
 */
#ifndef MRD_SQL_PLAN_PLAN_FALLIBLE_H
#define MRD_SQL_PLAN_PLAN_FALLIBLE_H

#include "sql/plan/plan.h"

struct fallible {
    const struct dml *update;
    bool checks_row;       /* the new row and its constraints can be evaluated twice */
    bool always;           /* otherwise it can fail only if one of `params` is NULL */
    struct bx_list params; /* those in the values of NOT NULL columns */
};

/* Returns NULL if nothing can fail, or only what must not be evaluated twice. */
const struct fallible *plan_fallible(const struct dml *update, struct arena *mem);

#endif

/* plan_int.h - between plan.c, which finds the cut, and plan_pieces.c, which assigns the work. */
#ifndef MRD_RECOVERY_SALVAGE_PLAN_INT_H
#define MRD_RECOVERY_SALVAGE_PLAN_INT_H

#include "recovery/salvage/coverage.h"

static inline bool table_exists_at(const struct recover_table *t, tstamp ts)
{
    return t->from <= ts && ts < t->until;
}

/* Fills plan->pieces, and makes the plan incremental if the survivors can continue a backup at
 * `backup`, which may be 0. */
void plan_assign_cut(struct recover_plan *plan, const struct coverage *c, tstamp backup);
/* Fills plan->later, and `latest` of each table. */
void plan_assign_later(struct recover_plan *plan, const struct coverage *c);
/* Sets plan->hash, and plan->cluster_id if the survivors have none. */
void plan_sign(struct recover_plan *plan);

#endif

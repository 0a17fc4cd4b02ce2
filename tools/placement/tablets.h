/*
 * tablets.h - the tablets of a cluster, as placement sees them: where each is, who leads it, how much is in it.
 */
#ifndef MRD_TOOLS_PLACEMENT_TABLETS_H
#define MRD_TOOLS_PLACEMENT_TABLETS_H

#include "placement/core/plan.h"
#include "tools/placement/world.h"

/* In w->mem; by number, and all under w->policy. Those whose residency it would break are to stay (`back`). */
enum placement_exit world_find_tablets(struct world *w, struct plan_tablet **out, size_t *out_n);
/* NULL: there is none. */
struct plan_tablet *tablets_find(struct plan_tablet *all, size_t n, group_id group);

#endif

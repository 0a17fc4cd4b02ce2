/*
 * drill.h - meridian placement drill: asks the servers for a drill (ALTER CLUSTER DRILL), and shows their progress and their report.
 */
#ifndef MRD_TOOLS_PLACEMENT_DRILL_H
#define MRD_TOOLS_PLACEMENT_DRILL_H

#include "tools/placement/world.h"

/* Needs no cluster: the flags make sense. */
enum placement_exit placement_drill_check(const struct world *w);
enum placement_exit placement_drill(struct world *w);

#endif

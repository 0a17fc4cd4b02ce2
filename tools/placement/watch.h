/*
 * watch.h - `meridian placement watch`: how far the cluster is with moving replicas by itself, and how long that will take.
 */
#ifndef MRD_TOOLS_PLACEMENT_WATCH_H
#define MRD_TOOLS_PLACEMENT_WATCH_H

#include "tools/placement/world.h"

/* Until there has been no job for WATCH_STILL_S, and a node finds every tablet where it should be. */
enum { WATCH_STILL_S = 5 };
enum placement_exit placement_watch(struct world *w);

#endif

/*
 * group_origin.h - the group from which a group was split off.
 *
 * Thread: the group's worker.
 */
#ifndef MRD_STORAGE_GROUP_ORIGIN_H
#define MRD_STORAGE_GROUP_ORIGIN_H

#include <stdbool.h>

struct group;

/* Returns the local replica that created g by applying a split. NULL if g came to this process in
 * another way, or that replica is gone. */
struct group *group_parent(const struct group *g);
/* In the `leading` upcall of such a group: is this its first term? Then no leader has served its
 * keys since the split. */
bool group_leads_first(const struct group *g);

#endif

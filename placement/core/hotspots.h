/*
 * hotspots.h - which tablets should change leaders, so that no node is asked for much more than the others.
 *
 * Leaders are only ever swapped: a busy tablet goes to a node that has less to do, and a quiet one comes back. So each node leads as many as before, and
 * whoever evens out their number (placement/leaders.h) has nothing to undo. A swap has to be a gain by the least favourable of the recent measurements; so
 * chance, a burst, and a load that begins or ends move nothing. A node that leads a tablet whose load is not known yet takes no part. Pure.
 */
#ifndef MRD_PLACEMENT_HOTSPOTS_H
#define MRD_PLACEMENT_HOTSPOTS_H

#include "placement/core/plan.h"

enum {
    HOTSPOTS_SHARE = 5,  /* nodes may differ by one part in so many of their average load ... */
    HOTSPOTS_LEAST = 200 /* ... and by so many keys a second in any case */
};

/* out_leaders: for each tablet who is to lead it, as plan_tablet.leader. */
void hotspots_share(const struct topology *t, const struct plan_tablet *tablets, size_t n,
                    size_t *out_leaders);

#endif

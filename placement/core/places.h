/*
 * places.h - the nodes of a topology by region and zone, so that a planner need not look at all of them for each tablet.
 *
 * Most tablets are where they should be; places_keep says so from the places of their replicas alone. Pure; one thread.
 */
#ifndef MRD_PLACEMENT_PLACES_H
#define MRD_PLACEMENT_PLACES_H

#include "placement/core/survive.h"

struct place_region {
    const size_t *nodes; /* by their places in the topology */
    size_t n;
    size_t first_zone, n_zones;
    /* The planner's. */
    int64_t bytes, least; /* on those that are up: all, and on the emptiest */
    size_t n_up;
    bool uneven; /* enough to be balanced by this plan */
    bool stale;  /* `least` has to be found again */
};

struct places {
    const struct topology *t; /* borrowed */
    size_t *nodes;            /* by region and zone; owned, as all below */
    size_t *region_of, *zone_of;
    struct place_region *regions;
    size_t *zones_up; /* how many nodes of each zone are up */
    size_t n_regions, n_zones;
    bool racks; /* somebody says in which rack it stands: then it takes a closer look */
    struct place_wants *wants; /* of each policy that was asked about */
    size_t n_wants, last_wants;
};

void places_init(struct places *ps, const struct topology *t);
void places_fini(struct places *ps);
/* layout_near would choose the same replicas. False: it might not. */
bool places_keep(struct places *ps, const struct policy *p, const struct layout *l);

#endif

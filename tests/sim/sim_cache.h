/*
 * sim_cache.h - client caches: libmeridian's table, behind a link to a gateway that loses, repeats
 * and delays messages. The caches freeze now and then, and outlive their gateways.
 */
#ifndef MRD_TESTS_SIM_SIM_CACHE_H
#define MRD_TESTS_SIM_SIM_CACHE_H

#include "sim.h"

/* A result that a cache has kept. Nothing that it depends on may change before its last hit. */
struct sim_cached {
    uint32_t low, high; /* the keys [low, high) */
    tstamp read_at, catalog;
    int64_t last_hit; /* true time; 0: it had none */
    const struct sim_cached *next;
};

void caches_start(struct world *w);
void caches_event(struct world *w, const struct event *e);
void caches_free(struct world *w);

#endif

/*
 * objectives_int.h - what objectives.c and objective_exchange.c share.
 */
#ifndef MRD_SQL_OBJECTIVES_INT_H
#define MRD_SQL_OBJECTIVES_INT_H

#include <pthread.h>
#include <stdatomic.h>

#include "sql/services/objectives/objectives.h"

/* The counts of one node. They outlast the node's membership. */
struct node_series {
    node_id node;
    struct series series;
};

struct objective {
    int64_t threshold_ns;       /* as in the spec, for sessions, which take no lock */
    _Atomic uint64_t good, bad; /* since the last objectives_collect() */
    /* The lock guards what follows. */
    size_t refs; /* of the list, and of meters */
    struct objective_status status;
    ARRAY_OF(struct node_series)
};

struct objectives {
    struct catalog_cache *cache;
    const struct activity_peers *peers;
    node_id self;
    _Atomic uint64_t generation; /* changed under the lock */
    _Atomic tstamp catalog_from; /* likewise */
    pthread_mutex_t mu;          /* guards what follows */
    ARRAY_OF(struct objective *)
    uint64_t revision; /* counts the changes of what is saved */
    size_t n_exchanges;
    node_id silent[RPC_PEERS_MAX];
    size_t n_silent;
};

/* Takes the objectives from the node's newest catalog, if that has changed. */
void objectives_refresh(struct objectives *o);
/* Makes the list that of the specs. Objectives that remain keep their counts. */
void objectives_define_locked(struct objectives *o, const struct objective_specs *specs);
/* Returns NULL if there is no such objective. */
struct objective *objectives_find_locked(const struct objectives *o, uint32_t id,
                                         int64_t threshold_ns);

#endif

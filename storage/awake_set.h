/*
 * awake_set.h - when each group was last awake or marked, in dense arrays. It implements
 * group_scan.h. For storage/ only.
 *
 * Thread: awake_set_add() one at a time; the other calls are the worker's.
 */
#ifndef MRD_STORAGE_AWAKE_SET_H
#define MRD_STORAGE_AWAKE_SET_H

#include "storage/group_scan.h"

/* Zeroed memory is ready for use. */
struct awake_set {
    _Atomic uint64_t epoch; /* counts the passes of all scans */
    _Atomic size_t n;
    struct awake_set_chunk *_Atomic first; /* owned, as are those after it */
    struct awake_set_chunk *last;
};

/* The group counts as awake. */
void awake_set_add(struct awake_set *a, struct group *g);
void awake_set_wake(struct group *g);
void awake_set_rest(struct group *g);
void awake_set_fini(struct awake_set *a);

#endif

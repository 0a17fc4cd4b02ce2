/*
 * idle_cache.h - releases the page cache of an engine that is hardly used (E11).
 *
 * Thread: one, which is not needed for commits. A round may wait for a checkpoint.
 */
#ifndef MRD_STORAGE_ENGINE_IDLE_CACHE_H
#define MRD_STORAGE_ENGINE_IDLE_CACHE_H

#include "base/log.h"

struct engine;

enum {
    IDLE_CACHE_DEFAULT_S = 120,
    IDLE_CACHE_KEPT_BYTES = 16 << 20,
    /* An engine is idle below this rate of rows read or written, which leaves room for the node's
     * own background tasks. */
    IDLE_CACHE_ROWS_PER_S = 500
};

/* The caller sets the first three fields, and zeroes the others. */
struct idle_cache {
    struct engine *engine; /* borrowed, as is the logger */
    struct logger *log;
    int64_t idle_ns; /* for how long the engine must be idle */

    int64_t since_mono;    /* the start of the period that is being judged; 0 before the first */
    uint64_t rows_before;  /* the engine's count at that time */
    uint64_t bytes_before; /* of the cache when the release began; 0: none is in progress */
    uint64_t bytes_last;   /* of the cache in the last round of the release */
    int n_stalls;          /* consecutive rounds in which that has not fallen */
};

/* Returns the time until the next round. */
int64_t idle_cache_round(struct idle_cache *c, int64_t now_mono);

#endif

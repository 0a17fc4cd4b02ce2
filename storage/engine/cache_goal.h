/*
 * cache_goal.h - decides how much of its page cache an engine fills (E11, E13).
 *
 * Thread: one, which is not needed for commits. A round may wait for a checkpoint.
 */
#ifndef MRD_STORAGE_ENGINE_CACHE_GOAL_H
#define MRD_STORAGE_ENGINE_CACHE_GOAL_H

#include "base/log.h"

struct engine;

enum {
    IDLE_CACHE_DEFAULT_S = 120,
    IDLE_CACHE_KEPT_BYTES = 16 << 20,
    /* An engine is idle below this rate of rows read or written, which leaves room for the node's
     * own background tasks. */
    IDLE_CACHE_ROWS_PER_S = 500,
    ELASTIC_CACHE_BASE_BYTES = 192 << 20
};

/* The caller sets the first four fields, and zeroes the others. */
struct cache_goal {
    struct engine *engine; /* borrowed, as is the logger */
    struct logger *log;
    int64_t idle_ns;     /* for how long the engine must be idle; 0: nothing is released */
    uint64_t base_bytes; /* beyond these the cache grows only for misses; 0: it is not elastic */

    uint64_t applied;     /* the engine's goal; 0: none */
    uint64_t extra_bytes; /* what misses have earned above the base */
    int64_t round_mono;   /* the time of the last round */
    uint64_t read_before; /* the bytes that the engine had read from its files by then */

    int64_t since_mono;    /* the start of the period that is being judged; 0 before the first */
    uint64_t rows_before;  /* the engine's count at that time */
    uint64_t bytes_before; /* of the cache when the release began; 0: none is in progress */
    uint64_t bytes_last;   /* of the cache in the last round of the release */
    int n_stalls;          /* consecutive rounds in which that has not fallen */
};

/* Returns the time until the next round. */
int64_t cache_goal_round(struct cache_goal *c, int64_t now_mono);

#endif

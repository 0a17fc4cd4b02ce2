/*
 * engine_wt_cache.h - the marks at which WiredTiger evicts pages, and its statistics.
 *
 * For the WiredTiger engine only, which serializes the use of a statistics cursor.
 */
#ifndef MRD_STORAGE_ENGINE_WT_CACHE_H
#define MRD_STORAGE_ENGINE_WT_CACHE_H

#include <wiredtiger.h>

#include "storage/engine/engine_int.h"

/* Percentages of the cache. A changed page should be written by the next checkpoint, with many
 * versions at once. With the library's own dirty marks, 5 and 20, random writes spent more on
 * eviction than on everything else. */
enum {
    DIRTY_TARGET = 60,  /* dirty: background threads begin to write */
    DIRTY_TIGHT = 65,   /* dirty: writers let old snapshots end first (engine_wt_room.h) */
    DIRTY_TRIGGER = 90, /* dirty: every caller must evict */
    CACHE_TARGET = 80,  /* in use: background threads begin to evict; the library's default */
    CACHE_CROWDED = 90  /* in use: close to 95, from which readers must evict */
};
enum { EVICTION_THREADS_MAX = 2 };

/* Returns how long a cache of this size and contents needs no look for DIRTY_TIGHT. */
int64_t cache_calm_ns(uint64_t size, uint64_t used, uint64_t dirty);

/* Returns one value of a statistics cursor, or 0 if it cannot be read. */
uint64_t wt_statistic(WT_CURSOR *c, int which);

/* Returns zeros if the sizes cannot be read. */
struct engine_file table_size_read(WT_SESSION *ws, const char *table_uri);
/* Gathers the connection's statistics anew. */
struct cache_use cache_use_read(WT_CURSOR *statistics);
/* Lowers CACHE_TARGET to a number of bytes, and DIRTY_TARGET in proportion, or restores them if
 * that is 0. The library may rewrite the turtle file, so no checkpoint may be running. Returns a
 * WiredTiger error code. */
int cache_goal_set(WT_CONNECTION *conn, uint64_t bytes);

#endif

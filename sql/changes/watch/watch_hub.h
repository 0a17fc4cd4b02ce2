/*
 * watch_hub.h - the thread that serves all watches and listeners of a node.
 *
 * Hides how changes are read and shared. Sessions use it through subscriber.h.
 * docs/internals/watches.md has the design. Thread: any, except as noted.
 */
#ifndef MRD_SQL_CHANGES_WATCH_WATCH_HUB_H
#define MRD_SQL_CHANGES_WATCH_WATCH_HUB_H

#include "base/metrics.h"
#include "sql/catalog/catalog.h"
#include "sql/func/func_stream.h"

struct memory_pool;
struct quotas;
struct watch_hub;

/* All are borrowed; `metrics` and `memory` may be NULL. */
struct watch_hub *watch_hub_new(struct txn_space *space, struct catalog_cache *cache,
                                const struct quotas *quotas, struct metrics *metrics,
                                struct memory_pool *memory);
/* Serves until watch_hub_stop(). One thread calls it. */
void watch_hub_run(struct watch_hub *h);
void watch_hub_stop(struct watch_hub *h);
/* After watch_hub_run() has returned, and all subscribers were closed. */
void watch_hub_free(struct watch_hub *h);

/* Lists the readers as they were within the last two seconds. */
void watch_hub_each_stream(struct watch_hub *h, void (*fn)(void *arg, const struct func_stream *s),
                           void *arg);
/* Records the lag of a call of meridian.changes(), beside that of the watches. Any thread. */
void watch_hub_observe_stream_lag(struct watch_hub *h, int64_t lag_ns);

#endif

/*
 * protected_history.h - a limit on the GC horizons of a store, set by protected timestamps.
 *
 * Thread: any.
 */
#ifndef MRD_STORAGE_PROTECTED_HISTORY_H
#define MRD_STORAGE_PROTECTED_HISTORY_H

#include "base/ids.h"

struct store;

/* From now on garbage collection raises no horizon above ts, unless the disk is low. TSTAMP_MAX,
 * with which a store opens, is no limit. A server sets 0 before store_start(), so that nothing is
 * collected until it has read the protections. */
void store_protect_history(struct store *s, tstamp ts);

#endif

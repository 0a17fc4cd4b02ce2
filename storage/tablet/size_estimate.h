/*
 * size_estimate.h - how a tablet's bytes are spread over its keys, and when that is measured again.
 */
#ifndef MRD_STORAGE_SIZE_ESTIMATE_H
#define MRD_STORAGE_SIZE_ESTIMATE_H

#include "base/bytes.h"

struct tablet;

/* Returns the fraction of the tablet's bytes in [start, end), within about 3% of the whole.
 * Returns a negative number if the replica has not measured its current keys yet. Thread: any. */
double tablet_span_share(struct tablet *t, struct bytes start, struct bytes end);

/* Notes whether the tablet was written since the last call. Returns true while a walk would be due
 * if the writes paused; the caller must then call again later. Thread: the one that walks. */
bool tablet_watch_writes(struct tablet *t, int64_t mono);

#endif

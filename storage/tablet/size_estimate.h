/*
 * size_estimate.h - how a tablet's bytes are spread over its keys, and when that is measured again.
 */
#ifndef MRD_STORAGE_SIZE_ESTIMATE_H
#define MRD_STORAGE_SIZE_ESTIMATE_H

#include "base/bytes.h"

struct tablet;

/* The current rows of a span. Past versions are left out, because only the tablet's sum of them is
 * known. */
struct span_estimate {
    uint64_t bytes; /* at the last walk, within about 3% of the tablet */
    uint64_t most;  /* if everything that the tablet has received since then lies in the span */
};

/* Estimates [start, end). Returns false if the replica has not measured its current keys yet.
 * Thread: any. */
bool tablet_estimate_span(struct tablet *t, struct bytes start, struct bytes end,
                          struct span_estimate *out);

/* Notes whether the tablet was written since the last call. Returns true while a walk would be due
 * if the writes paused; the caller must then call again later. Thread: the one that walks. */
bool tablet_watch_writes(struct tablet *t, int64_t mono);

#endif

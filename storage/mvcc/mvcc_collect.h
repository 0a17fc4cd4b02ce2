/*
 * mvcc_collect.h - removes versions: those below a GC horizon, or all of a span.
 *
 * Thread: any, but one at a time for a span, and only one of a store removes below a horizon.
 */
#ifndef MRD_STORAGE_MVCC_COLLECT_H
#define MRD_STORAGE_MVCC_COLLECT_H

#include "base/key_span.h"
#include "storage/mvcc/mvcc.h"

struct mvcc_removal {
    struct key_span span;
    /* Every version is removed, with its entry in the change index. Nothing writes to the span. */
    bool all;
    tstamp horizon;      /* otherwise: the versions that no read at or above it can see */
    size_t max_rows;     /* engine rows that a slice examines, about; 0: 1024 */
    struct bytes resume; /* from the last slice; empty for the first */
};

struct mvcc_removed {
    bool done;
    struct bytes resume; /* unless done. It stays valid if the span shrinks */
    uint64_t n_versions, bytes;
};

/* Runs one slice. out->resume is in mem. */
enum status mvcc_remove(struct engine *e, const struct mvcc_removal *what, struct arena *mem,
                        struct mvcc_removed *out, struct err *err) MRD_CHECKED;

/* Removes all that is stored for the span, in every era (H9), in several engine transactions. It
 * reads the versions only if the store has a change index. Nothing writes to the span. */
enum status mvcc_clear(struct engine *e, struct key_span span, struct err *err) MRD_CHECKED;

#endif

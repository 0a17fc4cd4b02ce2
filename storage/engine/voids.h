/*
 * voids.h - the tombstone-span cache (V9): spans of DATA that hold only deleted rows, which scans
 * skip in both directions. The head of a queue is one, for as long as its history is kept.
 *
 * A span that a scan reports is a candidate, because writes since the scan's snapshot are unknown.
 * A later scan that reports the same keys confirms it. A write cuts its row out of every span.
 *
 * Threads: any. One mutex, a leaf, which is not taken while the cache is empty.
 */
#ifndef MRD_STORAGE_VOIDS_H
#define MRD_STORAGE_VOIDS_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/array.h"
#include "base/bytes.h"
#include "base/ids.h"

/* Limits of the confirmed spans, and of the candidates. The least recently used is evicted. */
enum { VOIDS_MAX = 8192, VOIDS_KEY_BYTES_MAX = 4 * 1024 * 1024 };

/* Spans in order of key. None overlaps another. */
struct void_set {
    ARRAY_OF(struct void_span *)
    size_t key_bytes;
};

struct voids {
    pthread_mutex_t mu;
    _Atomic size_t n;       /* spans in both sets, as of the last unlock */
    _Atomic uint64_t clock; /* rises with each candidate */
    uint64_t n_uses;        /* guarded by mu, as the sets are */
    struct void_set confirmed, candidates;
};

void voids_init(struct voids *v);
void voids_fini(struct voids *v);

/* Must be read before the cursor is opened whose findings are reported. */
static inline uint64_t voids_clock(struct voids *v)
{
    return atomic_load(&v->clock);
}

/* Reports that the newest version of every row in [start, end) is a tombstone, at or below
 * `newest`. The bounds lie between rows. */
void voids_found(struct voids *v, struct bytes start, struct bytes end, tstamp newest,
                 uint64_t clock);
/* Returns true, and overwrites the outputs, if `key` is in a span that a read at t may skip. */
bool voids_skip(struct voids *v, struct bytes key, tstamp t, struct buf *out_start,
                struct buf *out_end, tstamp *out_newest);
/* Reports writes to the rows from `first` to `last`, by their keys without the version.
 * Call it after cursors can see them, and before any reader may depend on them. */
void voids_wrote(struct voids *v, struct bytes first, struct bytes last);

#endif

/*
 * sizing.h - how many bytes and rows a tablet has, and where its middle lies.
 *
 * Known from a walk over its heads and old-form versions, a slice at a time, and between two walks
 * from what is written and removed. A new walk is due when that comes to a quarter of what the last
 * one read, or after a split, merge or snapshot. So walks cost a constant for each write. The walk
 * also marks rows at about equal distances of bytes, among which the middle is found.
 *
 * Only a walk counts rows. So that an idle tablet does not keep a count that is a fifth too low, a
 * sixteenth is enough once its writes have paused.
 *
 * Past records are measured by the first walk. Later walks read only as many of them as there are
 * current bytes, and derive a longer history from the counters (H10).
 *
 * Threads: sizing_walk one at a time, all else any. The mutex is a leaf.
 */
#ifndef MRD_STORAGE_SIZING_H
#define MRD_STORAGE_SIZING_H

#include <pthread.h>
#include <stdatomic.h>

#include "storage/mvcc/mvcc_past_size.h"
#include "storage/tablet/size_estimate.h"
#include "storage/tablet/tablet.h"

enum { SIZING_MARKS = 64 };

/* What one walk has found, or has so far. */
struct sizing_walk {
    uint64_t epoch;                              /* of the keys that it is about */
    uint64_t written, removed, staged, erasures; /* the tablet's counters when it began */
    uint64_t bytes, rows; /* without past records; rows: keys that are not deleted */
    bool has_rows;        /* those two are complete */
    struct mvcc_past_size past;
    uint64_t step; /* at least so many bytes from one mark to the next */
    struct {
        struct buf key; /* a row begins there ... */
        uint64_t below; /* ... behind so many bytes */
    } marks[SIZING_MARKS];
    size_t n_marks;
    struct buf at, row; /* the key at which it goes on, and the key that it met last */
    tstamp at_ts;
};

/* What the stored copy of the size reflects. Guarded by the tablet's sweep_mu. */
struct sizing_saved {
    bool exists;
    uint64_t n_walks, erasures, changed; /* changed: bytes written and removed */
};

struct sizing {
    _Atomic uint64_t epoch;            /* grows when the tablet's keys or rows are replaced */
    _Atomic uint64_t written, removed; /* bytes, since the tablet was opened */
    _Atomic uint64_t staged;           /* the part of `written` that was intents */
    _Atomic uint64_t erasures;         /* slices that removed rows of a dropped span */
    uint64_t n_walks;                  /* completed; owner: the walking thread */
    struct {
        uint64_t written; /* that counter when last looked at, ... */
        int64_t mono;     /* ... and when it was first seen so */
        bool is_paused;
    } watch; /* owner: the walking thread */
    struct sizing_saved saved;
    pthread_mutex_t mu;             /* guards `last` */
    struct sizing_walk *last, *now; /* owned; NULL: there is none */
};

void sizing_init(struct sizing *s);
void sizing_fini(struct sizing *s);
static inline void sizing_replaced(struct sizing *s)
{
    atomic_fetch_add(&s->epoch, 1);
}

/* A slice of the walk over `range`, if one is due; epoch: read before the range. Takes the versions that it looked at from *io_versions; *out_more: the walk goes on. */
enum status sizing_walk(struct sizing *s, struct engine *e, uint64_t epoch,
                        const struct tablet_range *range, size_t *io_versions, bool *out_more,
                        struct err *err) MRD_CHECKED;
/* As tablet_size. */
void sizing_tell(struct sizing *s, struct bytes least, struct arena *mem, struct tablet_size *out);
/* As tablet_estimate_span. */
bool sizing_estimate(struct sizing *s, struct bytes start, struct bytes end,
                     struct span_estimate *out);
/* As tablet_watch_writes. */
bool sizing_watch_writes(struct sizing *s, int64_t mono);
/* Whether sizing_walk() has nothing to do. On its thread. */
bool sizing_is_current(struct sizing *s, uint64_t epoch);
/* Whether a walk that is due can be deferred until a burst of writes is over. On its thread. */
bool sizing_can_defer(struct sizing *s, uint64_t epoch);

/* Saving, on the thread that walks. The last walk can be saved if it is current, is worth it, and
 * has no key that may have been erased. */
bool sizing_can_save(struct sizing *s);
bool sizing_is_saved(struct sizing *s);
struct sizing_saved sizing_encode(struct sizing *s, struct buf *out);
/* Makes the encoded walk the last one, before any other use of s. False: it is malformed. */
bool sizing_decode(struct sizing *s, struct rd *r);

#endif

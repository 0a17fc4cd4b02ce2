/*
 * changed_keys.h - the keys that were written in a tablet lately, so that an incremental backup can
 * seek them instead of scanning the tablet.
 *
 * Invariant: the key of every version above the timestamp `since` is listed. Whatever is not listed
 * raises `since`: a write while no list is kept, an overflow, resolved intents, a merge, a
 * snapshot, a restart. So even without a list, a tablet knows that nothing has changed since its
 * last write. The list is in memory only.
 *
 * Thread: changed_keys_note() on the tablet's worker, the others on any.
 */
#ifndef MRD_STORAGE_CHANGED_KEYS_H
#define MRD_STORAGE_CHANGED_KEYS_H

#include <pthread.h>
#include <stdatomic.h>

#include "base/arena.h"
#include "base/ids.h"
#include "storage/tablet/record.h"

struct tablet;
struct key_chunk;

/* The memory that all lists of a node share. */
struct changed_keys_budget {
    size_t max_bytes;
    _Atomic size_t used_bytes;
};

struct changed_keys {
    _Atomic int64_t since;
    _Atomic int64_t last_write;                 /* of the commits that were noted */
    struct changed_keys_budget *_Atomic budget; /* NULL: no list is kept. Changed under mu */
    pthread_mutex_t mu;                         /* a leaf; guards the chunks */
    struct key_chunk *oldest, *newest;
};

struct changed_keys *tablet_changed_keys(struct tablet *t);

void changed_keys_init(struct changed_keys *c);
void changed_keys_fini(struct changed_keys *c);

/* Starts to keep a list within the budget, which is borrowed. NULL stops, and frees the list. */
void changed_keys_track(struct changed_keys *c, struct changed_keys_budget *budget);
/* Notes the writes of a commit, before the tablet's safe time passes it. */
void changed_keys_note(struct changed_keys *c, const struct record_write *writes, size_t n,
                       tstamp ts);
/* Declares that versions up to ts may exist whose keys are not listed. */
void changed_keys_invalidate(struct changed_keys *c, tstamp ts);
/* Returns a timestamp above which the tablet has no version. */
tstamp changed_keys_newest(struct changed_keys *c);
/* Frees entries at or below ts. */
void changed_keys_trim(struct changed_keys *c, tstamp ts);

/* Returns the keys that have versions in (from, to], ascending and distinct, in mem. The tablet's
 * safe time must have reached `to`. False: the list does not reach back to `from`. */
bool changed_keys_between(struct changed_keys *c, tstamp from, tstamp to, struct arena *mem,
                          const struct bytes **out, size_t *out_n);

#endif

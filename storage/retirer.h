/*
 * retirer.h - decides when the segments of the log are retired (L5, L6).
 *
 * Segments are due when the log exceeds its size limit. All of them are due when the node is quiet
 * or low on disk space, and when rows must be erased. Once two checkpoints cover the due segments,
 * the groups are told to drop their entries in them. What they still need after that is copied.
 *
 * Thread: the maintenance thread, unless noted. Zeroed memory is the initial state.
 */
#ifndef MRD_STORAGE_RETIRER_H
#define MRD_STORAGE_RETIRER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/status.h"

struct store;

/* Each field that names a segment is a bound: it concerns the segments below that number. */
struct retirer {
    uint64_t n_checkpoints;
    uint32_t finished_at[3]; /* in the last round, and before each of the last two checkpoints */
    uint32_t flushing;       /* due whatever the log's size */
    bool keeps_tails;       /* only an erasure needs that flush, so no group drops entries for it */
    uint32_t retiring;      /* due and covered by checkpoints */
    int64_t copy_from_mono; /* until then groups may drop their entries in those */
    int64_t sampled_mono;
    uint64_t sampled_bytes;
    int64_t check_mono; /* when to look for deleted files again */
    /* Erasures that were requested, that the flush serves, and that are complete. */
    _Atomic uint64_t erasures_wanted, erasures_done;
    uint64_t erasures_flushing;
};

struct retirer_wants {
    bool checkpoint;     /* one more, even if the store is idle */
    bool checkpoint_now; /* without waiting for its time */
    bool next_round;     /* there is more to do at once */
};

/* Does one round. `n_checkpoints` counts the store's checkpoints. */
enum status retirer_run(struct retirer *r, struct store *s, uint64_t n_checkpoints,
                        struct retirer_wants *out, struct err *err) MRD_CHECKED;

/* Asks for all present segment files to be deleted, and returns a ticket. Any thread. */
uint64_t retirer_request_erasure(struct retirer *r);
bool retirer_has_erased(const struct retirer *r, uint64_t ticket); /* any thread */

#endif

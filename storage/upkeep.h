/*
 * upkeep.h - the background thread of a store: checkpoints, log truncation, removal of old versions.
 *
 * A checkpoint is due by time or by bytes of log, if anything was applied or removed since the last. The log is cut
 * only behind the checkpoint before the last one, only where every voter's log is durable (or lags by more than
 * lag_slots or lag_bytes), never behind a snapshot that is on its way, and never within the last keep_slots slots or
 * 64 MiB, whichever is less, unless the group has become quiet (reclaim.h) or those slots lie
 * in segments that are due (retirer.h).
 * Old versions go in slices with pauses, after the horizon was raised. Threads: as worker.h;
 * upkeep_checkpoint from any thread.
 */
#ifndef MRD_STORAGE_UPKEEP_H
#define MRD_STORAGE_UPKEEP_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/ids.h"
#include "base/status.h"

struct upkeep;
struct maintenance;
struct group;
struct keep_range;
struct store;

enum { UPKEEP_KEEP_SLOTS = 1024 }; /* store_options.keep_slots, by default */

struct upkeep *upkeep_new(struct store *s);
/* Of a group that has just been opened: nobody else knows it yet. */
void upkeep_take(struct upkeep *u, struct group *g);
void maintenance_free(struct maintenance *c); /* of a group that is closed; NULL is fine */
/* What the thread does, for whoever steps the store by hand (store_step.h); says how long to pause. */
int64_t upkeep_round(struct upkeep *u);
void upkeep_call(struct upkeep *u); /* there is something to do: it need not sleep on. Any thread */
bool upkeep_is_called(struct upkeep *u); /* ... since this was asked last */
void upkeep_hurry(
    struct upkeep
        *u); /* somebody waits for a checkpoint that holds what is applied now. Any thread */
/* store_tell_histories */
void upkeep_tell_histories(struct upkeep *u, const struct keep_range *rows, size_t n, tstamp ts);
/* They are counted, and checkpoints follow that free their room. Any thread. */
void upkeep_removed(struct upkeep *u, uint64_t versions);
void upkeep_start(struct upkeep *u);
void upkeep_stop(struct upkeep *u);
void upkeep_free(struct upkeep *u);                                           /* NULL is fine */
enum status upkeep_checkpoint(struct upkeep *u, struct err *err) MRD_CHECKED; /* now; blocks */

#endif

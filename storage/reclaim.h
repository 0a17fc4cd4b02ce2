/*
 * reclaim.h - decides when a store gives disk space back (E9): when the end of a group's log is no
 * longer worth keeping, and when a table file is compacted.
 *
 * Thread: the maintenance thread. Zeroed memory is the initial state of both structs.
 */
#ifndef MRD_STORAGE_RECLAIM_H
#define MRD_STORAGE_RECLAIM_H

#include "base/array.h"
#include "base/ids.h"
#include "storage/engine/engine_compact.h"

/* A position in a group's log, and the bytes that this process had logged up to there. */
struct log_position {
    slot_no slot;
    uint64_t bytes;
};

/* Earlier ends of a group's log, oldest first. */
struct log_marks {
    ARRAY_OF(struct log_position)
};

/* Notes where the log ends now, finely enough to look `max_bytes` back. */
void log_marks_add(struct log_marks *marks, struct log_position end, uint64_t max_bytes);
/* Returns the newest slot that is known to have so many bytes of log after it, or 0. */
slot_no log_marks_slot_before(const struct log_marks *marks, uint64_t logged, uint64_t bytes);

struct log_tail {
    struct log_position sampled;
    int64_t sampled_mono;
    struct log_position released; /* the log up to here is not kept for lagging replicas */
};

/* Notes where the log ends now. Returns true if it has raised tail->released, which it does when a
 * burst of writes is followed by a quiet `period_ns`. */
bool log_tail_observe(struct log_tail *tail, struct log_position end, int64_t now_mono,
                      int64_t period_ns);

struct compactor {
    uint64_t log_bytes;                 /* engine_stats.log_bytes at the last call */
    uint64_t stuck_free[ENGINE_TABLES]; /* free bytes that a compaction could not return */
};

/* Compacts the files that are mostly free, unless the load will reuse the space. Call it after a
 * periodic checkpoint. *out_more: call it again after the next one, even if the store stays
 * idle. */
enum status compactor_run(struct compactor *c, struct engine *e, struct logger *log, bool *out_more,
                          struct err *err) MRD_CHECKED;

#endif

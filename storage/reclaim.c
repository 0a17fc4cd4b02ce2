#include "storage/reclaim.h"

#include <inttypes.h>

enum {
    MIB = 1024 * 1024,
    MARKS_MAX = 32,
    TAIL_BYTES_MIN = 4 * MIB,    /* a shorter tail is kept */
    TAIL_QUIET_BYTES = MIB / 4,  /* a group that logs less in a period is quiet */
    FREE_BYTES_MIN = 16 * MIB,   /* a file with less free space is not compacted */
    STORE_QUIET_BYTES = 8 * MIB, /* a store that logs less between two checkpoints is quiet */
    LOG_REUSE_CHECKPOINTS = 4    /* a steady load reuses LOG's free space within this many */
};

void log_marks_add(struct log_marks *marks, struct log_position end, uint64_t max_bytes)
{
    if (marks->n > 0 && end.bytes - marks->items[marks->n - 1].bytes < max_bytes / (MARKS_MAX / 2))
        return;
    if (marks->n == MARKS_MAX)
        ARRAY_REMOVE(marks, 0);
    *ARRAY_PUSH(marks) = end;
}

slot_no log_marks_slot_before(const struct log_marks *marks, uint64_t logged, uint64_t bytes)
{
    size_t i = marks->n;

    while (i > 0 && logged - marks->items[i - 1].bytes < bytes)
        i--;
    return i > 0 ? marks->items[i - 1].slot : 0;
}

bool log_tail_observe(struct log_tail *tail, struct log_position end, int64_t now_mono,
                      int64_t period_ns)
{
    bool releases;

    if (now_mono - tail->sampled_mono < period_ns)
        return false;
    releases = end.bytes - tail->sampled.bytes < TAIL_QUIET_BYTES &&
               tail->sampled.bytes - tail->released.bytes >= TAIL_BYTES_MIN;
    if (releases)
        tail->released = tail->sampled;
    tail->sampled = end;
    tail->sampled_mono = now_mono;
    return releases;
}

static bool is_worth_compacting(struct compactor *c, enum engine_table t, struct engine_file file)
{
    if (file.free_bytes < c->stuck_free[t])
        c->stuck_free[t] = file.free_bytes;
    return file.free_bytes >= file.bytes / 2 &&
           file.free_bytes - c->stuck_free[t] >= FREE_BYTES_MIN;
}

/* Free space that the present load will soon reuse stays in the file. */
static bool will_be_reused(enum engine_table t, struct engine_file file, uint64_t logged)
{
    return logged >= STORE_QUIET_BYTES &&
           (t != ENGINE_LOG || logged * LOG_REUSE_CHECKPOINTS >= file.free_bytes);
}

enum status compactor_run(struct compactor *c, struct engine *e, struct logger *log, bool *out_more,
                          struct err *err)
{
    struct engine_stats stats;
    enum status st = ST_OK;
    uint64_t logged;
    bool more = false;

    engine_stats(e, &stats);
    logged = stats.log_bytes - c->log_bytes;
    c->log_bytes = stats.log_bytes;
    for (enum engine_table t = 0; t < ENGINE_TABLES; t++) {
        struct engine_file before = engine_file_size(e, t), after;

        if (!is_worth_compacting(c, t, before))
            continue;
        if (will_be_reused(t, before, logged)) {
            more = true;
            continue;
        }
        TRY(engine_compact(e, t, err));
        after = engine_file_size(e, t);
        c->stuck_free[t] = after.bytes < before.bytes ? 0 : after.free_bytes;
        more |= is_worth_compacting(c, t, after);
        log_event(log, LOG_INFO, "engine.compacted",
                  "table=%s bytes_before=%" PRIu64 " bytes=%" PRIu64,
                  t == ENGINE_LOG ? "log" : "data", before.bytes, after.bytes);
    }
    *out_more = more;
out:
    return st;
}

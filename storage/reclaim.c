#include "storage/reclaim.h"

#include <inttypes.h>

enum {
    MIB = 1024 * 1024,
    TAIL_BYTES_MIN = 4 * MIB,   /* a shorter tail is kept */
    TAIL_QUIET_BYTES = MIB / 4, /* a group that logs less in a period is quiet */
    FREE_BYTES_MIN = 16 * MIB,  /* a file with less free space is not compacted */
    STORE_QUIET_BYTES = 8 * MIB /* a store that logs less between two checkpoints is quiet */
};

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

enum status compactor_run(struct compactor *c, struct engine *e, struct logger *log, bool *out_more,
                          struct err *err)
{
    struct engine_stats stats;
    enum status st = ST_OK;
    bool quiet, more = false;

    engine_stats(e, &stats);
    quiet = stats.log_bytes - c->log_bytes < STORE_QUIET_BYTES;
    c->log_bytes = stats.log_bytes;
    for (enum engine_table t = 0; t < ENGINE_TABLES; t++) {
        struct engine_file before = engine_file_size(e, t), after;

        if (!is_worth_compacting(c, t, before))
            continue;
        if (!quiet) {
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

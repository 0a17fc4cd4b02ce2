/* SHOW CLUSTER mode: whether the cluster accepts writes, and what it was restored from. */
#include "base/clock.h"
#include "sql/recovery/cluster_restore/cluster_restore.h"
#include "tools/meridiand/status/cluster_info.h"

static const char *text_or_null(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

static const char *number_if(bool known, int64_t n, struct arena *mem)
{
    return known ? arena_printf(mem, "%lld", (long long)n) : NULL;
}

enum status mode_info_rows(const struct cluster_info *info, const struct txn_patience *how,
                           status_row_fn row, void *row_arg, struct err *err)
{
    struct restore_status s;
    char time[BACKUP_TIME_TEXT];
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = cluster_restore_status(info->restore, how, &mem, &s, err);
    if (st == ST_OK) {
        const char *values[] = {
            cluster_mode_name(s.mode),
            text_or_null(s.destination),
            text_or_null(s.source),
            s.restored_to != 0 ? backup_time_text(s.restored_to, time) : NULL,
            number_if(s.restored_to != 0, s.restored_to, &mem),
            number_if(s.mode == CLUSTER_MODE_STANDBY, s.lag_ns / NS_PER_MS, &mem)};

        row(row_arg, values, sizeof values / sizeof values[0]);
    }
    arena_fini(&mem);
    return st;
}

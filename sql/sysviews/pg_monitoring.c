/*
 * The views that PostgreSQL's monitoring agents query. Meridian has no archiver or background
 * writer, so those views are zero.
 */
#include "sql/sysviews/pg_int.h"

/* clang-format off */
#define PG_STAT_BGWRITER(C)                                                                       \
    C(bg, checkpoints_timed, INT8) C(bg, checkpoints_req, INT8)                                   \
    C(bg, checkpoint_write_time, FLOAT8) C(bg, checkpoint_sync_time, FLOAT8)                      \
    C(bg, buffers_checkpoint, INT8) C(bg, buffers_clean, INT8) C(bg, maxwritten_clean, INT8)      \
    C(bg, buffers_backend, INT8) C(bg, buffers_backend_fsync, INT8) C(bg, buffers_alloc, INT8)    \
    C(bg, stats_reset, TIMESTAMPTZ)

#define PG_STAT_ARCHIVER(C)                                                                       \
    C(arch, archived_count, INT8) C(arch, last_archived_wal, TEXT)                                \
    C(arch, last_archived_time, TIMESTAMPTZ) C(arch, failed_count, INT8)                          \
    C(arch, last_failed_wal, TEXT) C(arch, last_failed_time, TIMESTAMPTZ)                         \
    C(arch, stats_reset, TIMESTAMPTZ)
/* clang-format on */

PG_TABLE(stat_bgwriter, PG_STAT_BGWRITER);
PG_TABLE(stat_archiver, PG_STAT_ARCHIVER);

static enum status fill_bgwriter(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    (void)err;
    PG_ROW(out, stat_bgwriter)[pg_bg_stats_reset].i = from->env->node_start_us;
    return ST_OK;
}

static enum status fill_archiver(const struct virtual_source *from, struct virtual_rows *out,
                                 struct err *err)
{
    struct datum *row = PG_ROW(out, stat_archiver);

    (void)err;
    row[pg_arch_last_archived_time].null = row[pg_arch_last_failed_time].null = true;
    row[pg_arch_stats_reset].i = from->env->node_start_us;
    return ST_OK;
}

static const struct pg_table tables[] = {
    PG_ENTRY(12903, 'v', stat_bgwriter, fill_bgwriter),
    PG_ENTRY(12904, 'v', stat_archiver, fill_archiver),
};
const struct pg_tables pg_monitoring = {tables, sizeof tables / sizeof tables[0]};

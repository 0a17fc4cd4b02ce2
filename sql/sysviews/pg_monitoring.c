/*
 * The views that PostgreSQL's monitoring agents query. Meridian has no archiver or background
 * writer, so those views are zero. Counters that Meridian does not keep for each database are NULL.
 */
#include "sql/sysviews/pg_int.h"

/* clang-format off */
#define PG_STAT_DATABASE(C)                                                                       \
    C(db, datid, OID) C(db, datname, NAME) C(db, numbackends, INT4) C(db, xact_commit, INT8)      \
    C(db, xact_rollback, INT8) C(db, blks_read, INT8) C(db, blks_hit, INT8)                       \
    C(db, tup_returned, INT8) C(db, tup_fetched, INT8) C(db, tup_inserted, INT8)                  \
    C(db, tup_updated, INT8) C(db, tup_deleted, INT8) C(db, conflicts, INT8)                      \
    C(db, temp_files, INT8) C(db, temp_bytes, INT8) C(db, deadlocks, INT8)                        \
    C(db, checksum_failures, INT8) C(db, checksum_last_failure, TIMESTAMPTZ)                      \
    C(db, blk_read_time, FLOAT8) C(db, blk_write_time, FLOAT8) C(db, session_time, FLOAT8)        \
    C(db, active_time, FLOAT8) C(db, idle_in_transaction_time, FLOAT8) C(db, sessions, INT8)      \
    C(db, sessions_abandoned, INT8) C(db, sessions_fatal, INT8) C(db, sessions_killed, INT8)      \
    C(db, stats_reset, TIMESTAMPTZ)

#define PG_STAT_DATABASE_CONFLICTS(C)                                                             \
    C(confl, datid, OID) C(confl, datname, NAME) C(confl, confl_tablespace, INT8)                 \
    C(confl, confl_lock, INT8) C(confl, confl_snapshot, INT8) C(confl, confl_bufferpin, INT8)     \
    C(confl, confl_deadlock, INT8)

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

PG_TABLE(stat_database, PG_STAT_DATABASE);
PG_TABLE(stat_database_conflicts, PG_STAT_DATABASE_CONFLICTS);
PG_TABLE(stat_bgwriter, PG_STAT_BGWRITER);
PG_TABLE(stat_archiver, PG_STAT_ARCHIVER);

static void put_database(struct virtual_rows *out, int64_t oid, const char *name)
{
    struct datum *row = pg_row(out, out->table->columns);

    row[pg_db_datid].i = oid;
    row[pg_db_datname].s = bytes_str(name);
    for (size_t i = pg_db_datname + 1; i < out->n_columns; i++)
        row[i].null = true;
}

/* Fills both views whose rows begin with a database's oid and name. */
static enum status fill_databases(const struct virtual_source *from, struct virtual_rows *out,
                                  struct err *err)
{
    (void)err;
    put_database(out, PG_DATABASE, CATALOG_DATABASE_NAME);
    for (size_t i = 0; i < from->catalog->n_objects; i++) {
        const struct object *o = &from->catalog->objects[i];

        if (o->kind == OBJECT_DATABASE && o->id != CATALOG_THE_DATABASE)
            put_database(out, pg_oid(o->id), o->name);
    }
    return ST_OK;
}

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
    PG_ENTRY(12901, 'v', stat_database, fill_databases),
    PG_ENTRY(12902, 'v', stat_database_conflicts, fill_databases),
    PG_ENTRY(12903, 'v', stat_bgwriter, fill_bgwriter),
    PG_ENTRY(12904, 'v', stat_archiver, fill_archiver),
};
const struct pg_tables pg_monitoring = {tables, sizeof tables / sizeof tables[0]};

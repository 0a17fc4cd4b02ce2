/* pg_control_system() and its relatives. There is no control file; only the cluster's id exists. */
#include "sql/func/func_int.h"

static const struct func_columns of_system = {
    4,
    {"pg_control_version", "catalog_version_no", "system_identifier", "pg_control_last_modified"},
    {TYPE_INT4, TYPE_INT4, TYPE_INT8, TYPE_TIMESTAMPTZ}};
static const struct func_columns of_init = {
    11,
    {"max_data_alignment", "database_block_size", "blocks_per_segment", "wal_block_size",
     "bytes_per_wal_segment", "max_identifier_length", "max_index_columns", "max_toast_chunk_size",
     "large_object_chunk_size", "float8_pass_by_value", "data_page_checksum_version"},
    {TYPE_INT4, TYPE_INT4, TYPE_INT4, TYPE_INT4, TYPE_INT4, TYPE_INT4, TYPE_INT4, TYPE_INT4,
     TYPE_INT4, TYPE_BOOL, TYPE_INT4}};
static const struct func_columns of_recovery = {
    5,
    {"min_recovery_end_lsn", "min_recovery_end_timeline", "backup_start_lsn", "backup_end_lsn",
     "end_of_backup_record_required"},
    {TYPE_TEXT, TYPE_INT4, TYPE_TEXT, TYPE_TEXT, TYPE_BOOL}};
static const struct func_columns of_checkpoint = {
    18,
    {"checkpoint_lsn", "redo_lsn", "redo_wal_file", "timeline_id", "prev_timeline_id",
     "full_page_writes", "next_xid", "next_oid", "next_multixact_id", "next_multi_offset",
     "oldest_xid", "oldest_xid_dbid", "oldest_active_xid", "oldest_multi_xid", "oldest_multi_dbid",
     "oldest_commit_ts_xid", "newest_commit_ts_xid", "checkpoint_time"},
    {TYPE_TEXT, TYPE_TEXT, TYPE_TEXT, TYPE_INT4, TYPE_INT4, TYPE_BOOL, TYPE_TEXT, TYPE_OID,
     TYPE_INT8, TYPE_INT8, TYPE_INT8, TYPE_OID, TYPE_INT8, TYPE_INT8, TYPE_OID, TYPE_INT8,
     TYPE_INT8, TYPE_TIMESTAMPTZ}};

static enum status no_control_file(FUNC_ARGS)
{
    FUNC_UNUSED;
    (void)out;
    (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                  "control file data is not supported");
    return err_hint(
        err, "Meridian has no control file or WAL. See meridian.nodes and meridian.tablets.");
}

static enum status control_system(FUNC_ARGS)
{
    struct datum values[] = {datum_null(TYPE_INT4),
                             datum_null(TYPE_INT4),
                             {.type = TYPE_INT8},
                             datum_null(TYPE_TIMESTAMPTZ)};
    enum status st;

    if (env->catalog == NULL)
        return no_control_file(env, args, n, mem, out, err);
    st = env->catalog->system_identifier(env->catalog->arg, &values[2].i, err);
    return st == ST_OK ? func_put_row(&of_system, values, env, mem, out, err) : st;
}

#define CONTROL(part, fn)                                                          \
    {                                                                              \
        .name = "pg_control_" #part, .result = TYPE_RECORD, .columns = &of_##part, \
        .volatility = FUNC_STABLE, .call = (fn)                                    \
    }

static const struct func table[] = {CONTROL(system, control_system), CONTROL(init, no_control_file),
                                    CONTROL(recovery, no_control_file),
                                    CONTROL(checkpoint, no_control_file)};

const struct func_table func_control_table = {table, sizeof table / sizeof table[0]};

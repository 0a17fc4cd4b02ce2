/* pg_control_system() and its like. There is no control file: each gives one row with PostgreSQL's columns, all of them NULL. */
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

static enum status put_nulls(const struct func_columns *columns, const struct func_env *env,
                             struct arena *mem, struct datum *out, struct err *err)
{
    struct datum values[FUNC_COLUMNS_MAX];

    for (size_t i = 0; i < columns->n; i++)
        values[i] = datum_null(columns->types[i]);
    return func_put_row(columns, values, env, mem, out, err);
}

#define ANSWER(part)                                      \
    static enum status control_##part(FUNC_ARGS)          \
    {                                                     \
        FUNC_UNUSED;                                      \
        return put_nulls(&of_##part, env, mem, out, err); \
    }
ANSWER(system)
ANSWER(init)
ANSWER(recovery)
ANSWER(checkpoint)

#define CONTROL(part)                                                              \
    {                                                                              \
        .name = "pg_control_" #part, .result = TYPE_RECORD, .columns = &of_##part, \
        .volatility = FUNC_STABLE, .call = control_##part                          \
    }

static const struct func table[] = {CONTROL(system), CONTROL(init), CONTROL(recovery),
                                    CONTROL(checkpoint)};

const struct func_table func_control_table = {table, sizeof table / sizeof table[0]};

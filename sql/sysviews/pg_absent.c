/* The tables and views of what Meridian does not have. They exist for tools, and are empty. */
#include "sql/sysviews/pg_int.h"
#include "sql/types/type_ops.h"

#define C(name, T)       {#name, TYPE_##T},
#define EMPTY(view, ...) static const struct virtual_column view##_columns[] = {__VA_ARGS__}

/* clang-format off */

/* Large objects, replication origins, subscriptions and physical replication */

EMPTY(largeobject,
    C(loid, OID) C(pageno, INT4) C(data, BYTEA));

EMPTY(replication_origin,
    C(roident, OID) C(roname, TEXT));

EMPTY(replication_origin_status,
    C(local_id, OID) C(external_id, TEXT) C(remote_lsn, LSN) C(local_lsn, LSN));

EMPTY(stat_subscription,
    C(subid, OID) C(subname, NAME) C(pid, INT4) C(relid, OID) C(received_lsn, LSN)
    C(last_msg_send_time, TIMESTAMPTZ) C(last_msg_receipt_time, TIMESTAMPTZ) C(latest_end_lsn, LSN)
    C(latest_end_time, TIMESTAMPTZ));

EMPTY(stat_subscription_stats,
    C(subid, OID) C(subname, NAME) C(apply_error_count, INT8) C(sync_error_count, INT8)
    C(stats_reset, TIMESTAMPTZ));

EMPTY(stat_wal_receiver,
    C(pid, INT4) C(status, TEXT) C(receive_start_lsn, LSN) C(receive_start_tli, INT4)
    C(written_lsn, LSN) C(flushed_lsn, LSN) C(received_tli, INT4) C(last_msg_send_time, TIMESTAMPTZ)
    C(last_msg_receipt_time, TIMESTAMPTZ) C(latest_end_lsn, LSN) C(latest_end_time, TIMESTAMPTZ)
    C(slot_name, TEXT) C(sender_host, TEXT) C(sender_port, INT4) C(conninfo, TEXT));

/* Extended statistics, and statistics that are not collected */

EMPTY(statistic_ext_data,
    C(stxoid, OID) C(stxdinherit, BOOL) C(stxdndistinct, TEXT) C(stxddependencies, TEXT)
    C(stxdmcv, TEXT) C(stxdexpr, ARRAY_OF(TEXT)));

EMPTY(stats_ext,
    C(schemaname, NAME) C(tablename, NAME) C(statistics_schemaname, NAME) C(statistics_name, NAME)
    C(statistics_owner, NAME) C(attnames, ARRAY_OF(NAME)) C(exprs, ARRAY_OF(TEXT))
    C(kinds, ARRAY_OF(CHAR)) C(inherited, BOOL) C(n_distinct, TEXT) C(dependencies, TEXT)
    C(most_common_vals, ARRAY_OF(TEXT)) C(most_common_val_nulls, ARRAY_OF(BOOL))
    C(most_common_freqs, ARRAY_OF(FLOAT8)) C(most_common_base_freqs, ARRAY_OF(FLOAT8)));

EMPTY(stats_ext_exprs,
    C(schemaname, NAME) C(tablename, NAME) C(statistics_schemaname, NAME) C(statistics_name, NAME)
    C(statistics_owner, NAME) C(expr, TEXT) C(inherited, BOOL) C(null_frac, FLOAT4)
    C(avg_width, INT4) C(n_distinct, FLOAT4) C(most_common_vals, TEXT)
    C(most_common_freqs, ARRAY_OF(FLOAT4)) C(histogram_bounds, TEXT) C(correlation, FLOAT4)
    C(most_common_elems, TEXT) C(most_common_elem_freqs, ARRAY_OF(FLOAT4))
    C(elem_count_histogram, ARRAY_OF(FLOAT4)));

EMPTY(stat_slru,
    C(name, TEXT) C(blks_zeroed, INT8) C(blks_hit, INT8) C(blks_read, INT8) C(blks_written, INT8)
    C(blks_exists, INT8) C(flushes, INT8) C(truncates, INT8) C(stats_reset, TIMESTAMPTZ));

EMPTY(stat_xact_user_functions,
    C(funcid, OID) C(schemaname, NAME) C(funcname, NAME) C(calls, INT8) C(total_time, FLOAT8)
    C(self_time, FLOAT8));

/* Progress reports: meridian.jobs has those of Meridian's jobs */

EMPTY(stat_progress_analyze,
    C(pid, INT4) C(datid, OID) C(datname, NAME) C(relid, OID) C(phase, TEXT)
    C(sample_blks_total, INT8) C(sample_blks_scanned, INT8) C(ext_stats_total, INT8)
    C(ext_stats_computed, INT8) C(child_tables_total, INT8) C(child_tables_done, INT8)
    C(current_child_table_relid, OID));

EMPTY(stat_progress_basebackup,
    C(pid, INT4) C(phase, TEXT) C(backup_total, INT8) C(backup_streamed, INT8)
    C(tablespaces_total, INT8) C(tablespaces_streamed, INT8));

EMPTY(stat_progress_cluster,
    C(pid, INT4) C(datid, OID) C(datname, NAME) C(relid, OID) C(command, TEXT) C(phase, TEXT)
    C(cluster_index_relid, OID) C(heap_tuples_scanned, INT8) C(heap_tuples_written, INT8)
    C(heap_blks_total, INT8) C(heap_blks_scanned, INT8) C(index_rebuild_count, INT8));

EMPTY(stat_progress_copy,
    C(pid, INT4) C(datid, OID) C(datname, NAME) C(relid, OID) C(command, TEXT) C(type, TEXT)
    C(bytes_processed, INT8) C(bytes_total, INT8) C(tuples_processed, INT8)
    C(tuples_excluded, INT8));

EMPTY(stat_progress_create_index,
    C(pid, INT4) C(datid, OID) C(datname, NAME) C(relid, OID) C(index_relid, OID) C(command, TEXT)
    C(phase, TEXT) C(lockers_total, INT8) C(lockers_done, INT8) C(current_locker_pid, INT8)
    C(blocks_total, INT8) C(blocks_done, INT8) C(tuples_total, INT8) C(tuples_done, INT8)
    C(partitions_total, INT8) C(partitions_done, INT8));

EMPTY(stat_progress_vacuum,
    C(pid, INT4) C(datid, OID) C(datname, NAME) C(relid, OID) C(phase, TEXT)
    C(heap_blks_total, INT8) C(heap_blks_scanned, INT8) C(heap_blks_vacuumed, INT8)
    C(index_vacuum_count, INT8) C(max_dead_tuples, INT8) C(num_dead_tuples, INT8));

/* The files and the memory of a PostgreSQL server */

EMPTY(config,
    C(name, TEXT) C(setting, TEXT));

EMPTY(file_settings,
    C(sourcefile, TEXT) C(sourceline, INT4) C(seqno, INT4) C(name, TEXT) C(setting, TEXT)
    C(applied, BOOL) C(error, TEXT));

EMPTY(backend_memory_contexts,
    C(name, TEXT) C(ident, TEXT) C(parent, TEXT) C(level, INT4) C(total_bytes, INT8)
    C(total_nblocks, INT8) C(free_bytes, INT8) C(free_chunks, INT8) C(used_bytes, INT8));

EMPTY(shmem_allocations,
    C(name, TEXT) C(off, INT8) C(size, INT8) C(allocated_size, INT8));

/* Foreign data and transforms */

EMPTY(info_column_options,
    C(table_catalog, NAME) C(table_schema, NAME) C(table_name, NAME) C(column_name, NAME)
    C(option_name, NAME) C(option_value, VARCHAR));

EMPTY(info_foreign_data_wrapper_options,
    C(foreign_data_wrapper_catalog, NAME) C(foreign_data_wrapper_name, NAME) C(option_name, NAME)
    C(option_value, VARCHAR));

EMPTY(info_foreign_data_wrappers,
    C(foreign_data_wrapper_catalog, NAME) C(foreign_data_wrapper_name, NAME)
    C(authorization_identifier, NAME) C(library_name, VARCHAR)
    C(foreign_data_wrapper_language, VARCHAR));

EMPTY(info_foreign_server_options,
    C(foreign_server_catalog, NAME) C(foreign_server_name, NAME) C(option_name, NAME)
    C(option_value, VARCHAR));

EMPTY(info_foreign_servers,
    C(foreign_server_catalog, NAME) C(foreign_server_name, NAME)
    C(foreign_data_wrapper_catalog, NAME) C(foreign_data_wrapper_name, NAME)
    C(foreign_server_type, VARCHAR) C(foreign_server_version, VARCHAR)
    C(authorization_identifier, NAME));

EMPTY(info_foreign_table_options,
    C(foreign_table_catalog, NAME) C(foreign_table_schema, NAME) C(foreign_table_name, NAME)
    C(option_name, NAME) C(option_value, VARCHAR));

EMPTY(info_foreign_tables,
    C(foreign_table_catalog, NAME) C(foreign_table_schema, NAME) C(foreign_table_name, NAME)
    C(foreign_server_catalog, NAME) C(foreign_server_name, NAME));

EMPTY(info_user_mapping_options,
    C(authorization_identifier, NAME) C(foreign_server_catalog, NAME) C(foreign_server_name, NAME)
    C(option_name, NAME) C(option_value, VARCHAR));

EMPTY(info_user_mappings,
    C(authorization_identifier, NAME) C(foreign_server_catalog, NAME) C(foreign_server_name, NAME));

EMPTY(info_transforms,
    C(udt_catalog, NAME) C(udt_schema, NAME) C(udt_name, NAME) C(specific_catalog, NAME)
    C(specific_schema, NAME) C(specific_name, NAME) C(group_name, NAME) C(transform_type, VARCHAR));

/* Conformance to the standard, which is not claimed */

EMPTY(info_sql_features,
    C(feature_id, VARCHAR) C(feature_name, VARCHAR) C(sub_feature_id, VARCHAR)
    C(sub_feature_name, VARCHAR) C(is_supported, VARCHAR) C(is_verified_by, VARCHAR)
    C(comments, VARCHAR));

EMPTY(info_sql_parts,
    C(feature_id, VARCHAR) C(feature_name, VARCHAR) C(is_supported, VARCHAR)
    C(is_verified_by, VARCHAR) C(comments, VARCHAR));

/* clang-format on */

#define INFO_ENTRY(number, relkind, name)                                            \
    PG_ENTRY_IN(number, relkind, "information_schema", #name, info_##name##_columns, \
                pg_fill_nothing, 0)

static const struct pg_table tables[] = {
    PG_ENTRY(2613, 'r', largeobject, pg_fill_nothing),
    PG_ENTRY(6000, 'r', replication_origin, pg_fill_nothing),
    PG_ENTRY(12921, 'v', replication_origin_status, pg_fill_nothing),
    PG_ENTRY(12922, 'v', stat_subscription, pg_fill_nothing),
    PG_ENTRY(12923, 'v', stat_subscription_stats, pg_fill_nothing),
    PG_ENTRY(12924, 'v', stat_wal_receiver, pg_fill_nothing),
    PG_ENTRY(3429, 'r', statistic_ext_data, pg_fill_nothing),
    PG_ENTRY(12925, 'v', stats_ext, pg_fill_nothing),
    PG_ENTRY(12926, 'v', stats_ext_exprs, pg_fill_nothing),
    PG_ENTRY(12927, 'v', stat_slru, pg_fill_nothing),
    PG_ENTRY(12928, 'v', stat_xact_user_functions, pg_fill_nothing),
    PG_ENTRY(12929, 'v', stat_progress_analyze, pg_fill_nothing),
    PG_ENTRY(12930, 'v', stat_progress_basebackup, pg_fill_nothing),
    PG_ENTRY(12931, 'v', stat_progress_cluster, pg_fill_nothing),
    PG_ENTRY(12932, 'v', stat_progress_copy, pg_fill_nothing),
    PG_ENTRY(12933, 'v', stat_progress_create_index, pg_fill_nothing),
    PG_ENTRY(12934, 'v', stat_progress_vacuum, pg_fill_nothing),
    PG_ENTRY(12935, 'v', config, pg_fill_nothing),
    PG_ENTRY(12936, 'v', file_settings, pg_fill_nothing),
    PG_ENTRY(12939, 'v', backend_memory_contexts, pg_fill_nothing),
    PG_ENTRY(12940, 'v', shmem_allocations, pg_fill_nothing),
    INFO_ENTRY(13060, 'v', column_options),
    INFO_ENTRY(13061, 'v', foreign_data_wrapper_options),
    INFO_ENTRY(13062, 'v', foreign_data_wrappers),
    INFO_ENTRY(13063, 'v', foreign_server_options),
    INFO_ENTRY(13064, 'v', foreign_servers),
    INFO_ENTRY(13065, 'v', foreign_table_options),
    INFO_ENTRY(13066, 'v', foreign_tables),
    INFO_ENTRY(13067, 'v', user_mapping_options),
    INFO_ENTRY(13068, 'v', user_mappings),
    INFO_ENTRY(13069, 'v', transforms),
    INFO_ENTRY(13070, 'r', sql_features),
    INFO_ENTRY(13071, 'r', sql_parts),
};
const struct pg_tables pg_absent = {tables, sizeof tables / sizeof tables[0]};

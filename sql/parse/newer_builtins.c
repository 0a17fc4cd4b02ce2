#include "sql/parse/newer_builtins.h"

#include <string.h>

#include "sql/parse/lex.h"

/* The names that came with cluster version 3, each between spaces. */
static const char functions[] =
    " _pg_char_max_length _pg_char_octet_length _pg_datetime_precision _pg_interval_type "
    "_pg_numeric_precision _pg_numeric_precision_radix _pg_numeric_scale _pg_truetypid "
    "_pg_truetypmod datemultirange elem_contained_by_multirange elem_contained_by_range "
    "getpgusername int4multirange int8multirange multirange multirange_contained_by_multirange "
    "multirange_contained_by_range multirange_contains_elem multirange_contains_multirange "
    "multirange_contains_range multirange_overlaps_multirange multirange_overlaps_range "
    "nummultirange pg_available_extension_versions pg_collation_actual_version "
    "pg_column_compression pg_cursor pg_get_wal_replay_pause_state pg_is_wal_replay_paused "
    "pg_last_xact_replay_timestamp pg_prepared_statement pg_relation_filepath "
    "pg_show_all_settings pg_size_bytes pg_stat_clear_snapshot pg_stat_force_next_flush "
    "pg_stat_get_snapshot_timestamp pg_tablespace_size pg_timezone_abbrevs pg_timezone_names "
    "range_adjacent range_after range_agg range_before range_contained_by "
    "range_contained_by_multirange range_contains range_contains_elem range_contains_multirange "
    "range_intersect range_intersect_agg range_minus range_overlaps range_overlaps_multirange "
    "range_union tsmultirange tstzmultirange ";

static const char catalog_relations[] =
    " pg_backend_memory_contexts pg_config pg_file_settings pg_hba_file_rules "
    "pg_ident_file_mappings pg_largeobject pg_replication_origin pg_replication_origin_status "
    "pg_seclabel pg_shmem_allocations pg_stat_gssapi pg_stat_progress_analyze "
    "pg_stat_progress_basebackup pg_stat_progress_cluster pg_stat_progress_copy "
    "pg_stat_progress_create_index pg_stat_progress_vacuum pg_stat_recovery_prefetch "
    "pg_stat_replication_slots pg_stat_slru pg_stat_ssl pg_stat_subscription "
    "pg_stat_subscription_stats pg_stat_sys_indexes pg_stat_sys_tables pg_stat_wal "
    "pg_stat_wal_receiver pg_stat_xact_all_tables pg_stat_xact_sys_tables "
    "pg_stat_xact_user_functions pg_stat_xact_user_tables pg_statio_all_sequences "
    "pg_statio_sys_indexes pg_statio_sys_sequences pg_statio_sys_tables pg_statio_user_sequences "
    "pg_statistic_ext_data pg_stats_ext pg_stats_ext_exprs pg_timezone_abbrevs ";

static const char information_views[] =
    " administrable_role_authorizations attributes character_sets check_constraint_routine_usage "
    "collation_character_set_applicability collations column_column_usage column_domain_usage "
    "column_options column_udt_usage data_type_privileges domain_udt_usage element_types "
    "foreign_data_wrapper_options foreign_data_wrappers foreign_server_options foreign_servers "
    "foreign_table_options foreign_tables information_schema_catalog_name role_routine_grants "
    "role_udt_grants role_usage_grants routine_column_usage routine_routine_usage "
    "routine_sequence_usage routine_table_usage sql_features sql_implementation_info sql_parts "
    "sql_sizing transforms triggered_update_columns udt_privileges usage_privileges "
    "user_defined_types user_mapping_options user_mappings view_routine_usage ";

static const char multiranges[] =
    " datemultirange int4multirange int8multirange nummultirange tsmultirange tstzmultirange ";

/* A token with the two before it and the one after it, as they are written. */
struct context {
    struct bytes qualifier, before, word, after;
    const char *name; /* of `word`; NULL if that is a string */
};

static bool is_listed(const char *list, const char *name)
{
    const size_t len = strlen(name);

    for (const char *at = list; len > 0 && (at = strstr(at + 1, name)) != NULL;)
        if (at[-1] == ' ' && at[len] == ' ')
            return true;
    return false;
}

static bool is(struct bytes token, const char *text)
{
    return bytes_eq(token, bytes_str(text));
}

/* Returns the kind of newer object that the word names, or NULL. */
static const char *kind_of(const struct context *x)
{
    const bool is_qualified = is(x->before, "."), is_call = is(x->after, "(");
    const bool is_information = is_qualified && is(x->qualifier, "information_schema");

    if (x->name == NULL || strchr(x->name, ' ') != NULL ||
        (is_qualified && !is_information && !is(x->qualifier, "pg_catalog")))
        return NULL;
    if (is(x->before, "AS")) /* a cast, unless it is an alias */
        return !is_call && is_listed(multiranges, x->name) ? "type" : NULL;
    if (is(x->before, "::"))
        return is_listed(multiranges, x->name) || strcmp(x->name, "xid") == 0 ? "type" : NULL;
    if (is_call)
        return is_listed(functions, x->name) ? "function" : NULL;
    return is_listed(is_information ? information_views : catalog_relations, x->name) ? "view"
                                                                                      : NULL;
}

const char *sql_find_newer_builtin(const char *stored, struct arena *mem)
{
    const struct bytes none = bytes_str("");
    struct context x = {none, none, none, none, NULL};
    const char *next_name = NULL, *kind;
    struct lexer lx;
    struct token t;
    struct err why;

    lex_init(&lx, bytes_str(stored), mem);
    lx.stored = true;
    do {
        if (lex_next(&lx, &t, &why) != ST_OK)
            return NULL;
        x = (struct context){x.before, x.word, x.after,
                             t.kind != 0 ? bytes_of(stored + t.begin, t.end - t.begin) : none,
                             next_name};
        next_name = x.after.len > 0 && x.after.ptr[x.after.len - 1] != '\'' ? t.str : NULL;
        if ((kind = kind_of(&x)) != NULL)
            return arena_printf(mem, "%s %s", kind, x.name);
    } while (t.kind != 0);
    return NULL;
}

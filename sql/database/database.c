#include "sql/database/database.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/cpu_load.h"
#include "base/fault.h"
#include "base/keycodec.h"
#include "sql/catalog/row.h"
#include "sql/catalog/wanted.h"
#include "sql/changes/slots.h"
#include "sql/changes/watch/watch_hub.h"
#include "sql/database/features.h"
#include "sql/ddl/ddl_job_share.h"
#include "sql/recovery/cluster_restore/cluster_restore.h"
#include "sql/recovery/dump/dump_protection.h"
#include "sql/recovery/session_backup.h"
#include "sql/recovery/table_restore.h"
#include "sql/services/activity/statement_cluster.h"
#include "sql/services/activity/trace_store.h"
#include "sql/services/activity/usage_cluster.h"
#include "sql/services/expiry.h"
#include "sql/services/locks/advisory.h"
#include "sql/services/objectives/objectives.h"
#include "sql/services/outdated_indexes.h"
#include "sql/services/sequence_peers.h"
#include "sql/services/session_analyze.h"
#include "sql/session/eviction.h"
#include "sql/session/guest_session.h"
#include "sql/session/session_mode.h"
#include "sql/sysviews/virtual_pg.h"
#include "sql/types/collator.h"
#include "txn/jobs/job_scratch.h"

enum { DEFAULT_STATEMENT_MEMORY = 256 * 1024 * 1024 };

enum status sql_database_open(const struct sql_database_options *opts, struct sql_database **out,
                              struct err *err)
{
    struct sql_database *db = xcalloc(1, sizeof *db);

    (void)err;
    db->opts = *opts;
    db->hooks = &feature_hooks;
    if (db->opts.statement_memory == 0)
        db->opts.statement_memory = DEFAULT_STATEMENT_MEMORY;
    if (FAULT(opts->faults, "collation.version"))
        collator_pretend_other_release();
    db->cache = catalog_cache_new(opts->space, opts->memory, &system_views);
    db->sequences = sequence_blocks_new(opts->space, sequence_peers_of(db));
    db->advisory = advisory_new(opts->space, 0);
    db->stats = stats_cache_new(opts->space);
    db->slow_rows = slow_rows_new();
    db->dumps = dump_protection_new(opts->space, opts->log);
    db->activities = activities_new(opts->space, opts->peers);
    db->statement_stats = statement_stats_new(opts->peers);
    db->usage = usage_new(opts->peers);
    db->quotas = quotas_new(opts->space, db->cache, opts->peers, opts->metrics);
    db->objectives = objectives_new(db->cache, opts->peers);
    db->throttle = conflict_throttle_new(opts->metrics);
    db->cpu_load = cpu_load_new(NULL);
    db->watches = watch_hub_new(opts->space, db->cache, db->quotas, opts->metrics, opts->memory);
    db->job_env = (struct ddl_env){.space = opts->space,
                                   .cache = db->cache,
                                   .jobs = opts->jobs,
                                   .guests = guest_sessions(db, 0),
                                   .memory = db->opts.statement_memory,
                                   .history_ns = opts->history_ns,
                                   .holds = slots_hold_source(db),
                                   .shares = job_shares_new()};
    if (opts->jobs != NULL) {
        jobs_set_spill_dir(opts->jobs, opts->spill_dir);
        ddl_register_jobs(&db->job_env);
        session_register_expiry(db);
        table_restore_register(db);
        session_gate_jobs(db);
    }
    if (opts->restore != NULL) {
        struct cluster_restore_options restore = *opts->restore;

        restore.cache = db->cache;
        restore.fence_pending = &db->fence_pending;
        db->restore = cluster_restore_new(&restore);
    }
    if (opts->backups != NULL)
        session_serve_backups(db);
    if (opts->metrics != NULL) {
        db->statements = metrics_counter(opts->metrics, "meridian_sql_statements_total",
                                         "Statements received by sessions.");
        db->errors = metrics_counter(opts->metrics, "meridian_sql_errors_total",
                                     "Statements that ended with an error.");
        db->retries = metrics_counter(opts->metrics, "meridian_sql_retries_total",
                                      "Statements retried automatically after a conflict.");
        db->plans = metrics_counter(opts->metrics, "meridian_sql_plans_total",
                                    "Statements bound and planned.");
        db->latency = metrics_hist(opts->metrics, "meridian_sql_statement_ns",
                                   "Duration of statements, including their commit.");
        metric_set(outdated_indexes_gauge(opts->metrics), 0);
        replication_metrics_init(&db->replication, opts->metrics);
    }
    *out = db;
    return ST_OK;
}

struct bytes sql_database_family_of(struct sql_database *db, struct bytes key)
{
    struct catalog *c = catalog_cache_last(db->cache);
    struct rd ids = rd_of(key);
    const bool is_user_key = key_get_id(&ids) == CATALOG_USER_DATABASE;
    const uint64_t id = key_get_id(&ids);
    const struct table *t = c != NULL && is_user_key && !ids.bad && id <= UINT32_MAX
                                ? catalog_table_by_id(c, (uint32_t)id)
                                : NULL;

    if (t != NULL && t->has_inner)
        key = row_enclosing_key(t, key);
    catalog_unref(c);
    return key;
}

struct wanted_source sql_database_wanted(struct sql_database *db)
{
    return catalog_wanted(db->cache);
}

struct cluster_restore *sql_database_restore(struct sql_database *db)
{
    return db->restore;
}

struct trace_store *sql_database_traces(struct sql_database *db)
{
    return activities_traces(db->activities);
}

void sql_database_release_sequences(struct sql_database *db)
{
    sequence_blocks_release(db->sequences);
}

void sql_database_close(struct sql_database *db)
{
    if (db == NULL)
        return;
    watch_hub_free(db->watches);
    cluster_restore_free(db->restore);
    sequence_blocks_free(db->sequences);
    advisory_free(db->advisory);
    stats_cache_free(db->stats);
    slow_rows_free(db->slow_rows);
    dump_protection_free(db->dumps);
    catalog_cache_free(db->cache);
    activities_free(db->activities);
    statement_stats_free(db->statement_stats);
    usage_free(db->usage);
    job_shares_free(db->job_env.shares);
    quotas_free(db->quotas);
    objectives_free(db->objectives);
    conflict_throttle_free(db->throttle);
    cpu_load_free(db->cpu_load);
    free(db);
}

void sql_database_answer(struct sql_database *db, struct bytes question, struct buf *out)
{
    if (!quotas_serve(db->quotas, question, out) &&
        !objectives_serve(db->objectives, question, out) &&
        !statement_cluster_serve(db->statement_stats, question, out) &&
        !trace_store_serve(sql_database_traces(db), question, out) &&
        !usage_cluster_serve(db->usage, question, out) && !outdated_indexes_serve(question, out))
        activities_answer(db->activities, question, out);
}

void sql_database_cancel(struct sql_database *db, uint32_t pid, uint32_t secret)
{
    struct activity_question q = {.what = ACTIVITY_CANCEL, .id = pid, .secret = secret};
    struct activity_view v;
    struct arena mem;

    if (secret == 0)
        return;
    arena_init(&mem, 0);
    activities_ask_of(db->activities, &q, &mem, &v);
    arena_fini(&mem);
}

int64_t sql_database_lock_round(struct sql_database *db)
{
    return advisory_round(db->advisory);
}

int64_t sql_database_quota_round(struct sql_database *db, const bool *stop)
{
    eviction_round(db);
    catalog_cache_sweep(db->cache);
    dump_protection_round(db->dumps, stop);
    return quotas_round(db->quotas, stop);
}

int64_t sql_database_watch_round(struct sql_database *db)
{
    watch_hub_run(db->watches);
    return NS_PER_S;
}

void sql_database_stop_watches(struct sql_database *db)
{
    watch_hub_stop(db->watches);
}

int64_t sql_database_round(struct sql_database *db, const bool *stop)
{
    return analyze_round(db, stop);
}

enum status sql_database_learn_histories(struct sql_database *db, const struct txn_patience *how,
                                         struct err *err)
{
    return txn_learn_held_histories(db->opts.space, slots_hold_source(db), how, err);
}

void sql_database_slot_round(struct sql_database *db, const struct txn_patience *how)
{
    slots_update_metrics(db, how);
}

int64_t sql_database_expiry_round(struct sql_database *db)
{
    return slow_rows_round(db);
}

void sql_database_stop_expiry(struct sql_database *db)
{
    slow_rows_stop(db);
}

#include "recovery/backup/backups.h"

#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/rpc_types.h"
#include "placement/upgrade/cluster_rows.h"
#include "recovery/backup/backup_pieces.h"
#include "recovery/backup/backups_int.h"
#include "txn/admin/protection.h"
#include "txn/admin/version.h"

enum {
    BACKGROUND_NICENESS = 10,
    REQUESTS_MAX = 32, /* that a node serves at once */
    /* A schedule is lagging once it has missed this many backups, and this long more. */
    LAGGING_PERIODS = 3,
    LAGGING_SLACK_S = 30
};

static enum status serve(void *arg, struct bytes request, const bool *cancel, struct buf *out,
                         struct err *err)
{
    struct backups *b = arg;
    struct rd in = rd_of(request);
    enum backup_request kind = rd_u8(&in);

    switch (kind) {
    case BACKUP_REQUEST_SURVEY:
        return backup_serve_survey(b, &in, out, err);
    case BACKUP_REQUEST_EXPORT:
    case BACKUP_REQUEST_DIGEST:
        return backup_serve_export(b, kind, &in, cancel, out, err);
    case BACKUP_REQUEST_VERIFY:
        return backup_serve_verify(b, &in, cancel, out, err);
    }
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "backup requests of kind %d are not supported", (int)kind);
}

static void register_metrics(struct backups *b)
{
    struct metrics *m = b->o.metrics;

    b->m.completed = metrics_counter(m, "meridian_backups_completed_total",
                                     "Backups that the jobs of this node completed.");
    b->m.failures = metrics_counter(m, "meridian_backup_failures_total",
                                    "Backups that failed in the jobs of this node.");
    b->m.verify_failures = metrics_counter(
        m, "meridian_backup_verify_failures_total",
        "Verifications in the jobs of this node that found damage or could not finish.");
    b->m.lag_seconds =
        metrics_gauge(m, "meridian_backup_lag_seconds",
                      "Age of the last backup of the schedule that lags most; 0 without one.");
    b->m.bytes_written = metrics_counter(m, "meridian_backup_written_bytes_total",
                                         "Bytes of data files that this node stored.");
    b->m.versions_exported = metrics_counter(m, "meridian_backup_versions_exported_total",
                                             "Row versions that this node stored in backups.");
    b->m.versions_examined = metrics_counter(m, "meridian_backup_versions_examined_total",
                                             "Row versions that this node read for exports.");
    b->m.changed_keys_bytes = metrics_gauge(m, "meridian_backup_changed_keys_bytes",
                                            "Memory of the lists of recently changed keys.");
}

struct backups *backups_new(const struct backups_options *opts)
{
    struct backups *b = xcalloc(1, sizeof *b);

    b->o = *opts;
    (void)snprintf(b->region, sizeof b->region, "%s", opts->region != NULL ? opts->region : "");
    b->o.region = b->region;
    if (b->o.bytes_per_s == 0)
        b->o.bytes_per_s = BACKUP_RATE_DEFAULT;
    b->changed_keys.max_bytes =
        opts->changed_keys_bytes != 0 ? opts->changed_keys_bytes : BACKUP_CHANGED_KEYS_BYTES;
    pthread_mutex_init(&b->mu, NULL);
    register_metrics(b);
    b->rpc = job_rpc_new(&(struct job_rpc_options){.rpc = opts->rpc,
                                                   .version = txn_cluster_version(opts->space),
                                                   .feature = "backups",
                                                   .thread_name = "mrd-backup",
                                                   .type = BACKUP_RPC,
                                                   .requests_max = REQUESTS_MAX,
                                                   .serve = serve,
                                                   .arg = b});
    backup_job_register(b);
    backup_cleanup_register(b);
    backup_verify_register(b);
    backup_retention_register(b);
    backup_schedule_register(b);
    return b;
}

void backups_stop(struct backups *b)
{
    if (b == NULL)
        return;
    job_rpc_stop(b->rpc);
    backup_end_tracking(b, INT64_MAX);
}

void backups_free(struct backups *b)
{
    if (b == NULL)
        return;
    job_rpc_free(b->rpc);
    pthread_mutex_destroy(&b->mu);
    free(b);
}

void backups_set_catalog(struct backups *b, struct backup_catalog_source source)
{
    b->catalog = source;
}

struct destinations *backups_destinations(const struct backups *b)
{
    return b->o.destinations;
}

enum status backups_own_folder(struct backups *b, const char *destination, const bool *cancel,
                               struct arena *mem, struct backup_folder *out, struct err *err)
{
    struct backup_folder folder = {.cancel = cancel};
    struct cluster_id id;
    enum status st;

    TRY(destinations_find(b->o.destinations, destination, &folder.destination, err));
    TRY(cluster_id_get(b->o.space, &(struct txn_patience){.cancel = cancel}, &id, err));
    folder.cluster_id = cluster_id_format(&id, arena_alloc(mem, CLUSTER_ID_TEXT));
    *out = folder;
out:
    return st;
}

/* Background work */

static void report_lag(struct backups *b, const struct backup_schedule_status *all, size_t n)
{
    const struct backup_schedule_status *late = NULL;
    int64_t lag_ns = 0;

    for (size_t i = 0; i < n; i++) {
        if (all[i].lag_ns > lag_ns)
            lag_ns = all[i].lag_ns;
        if (all[i].lag_ns >
            LAGGING_PERIODS * all[i].schedule.every_ns + LAGGING_SLACK_S * (int64_t)NS_PER_S)
            late = &all[i];
    }
    metric_set(b->m.lag_seconds, lag_ns / NS_PER_S);
    if (late != NULL && !b->lagging)
        log_event(b->o.log, LOG_WARN, "backup.lagging",
                  "destination=\"%s\" lag_s=%lld state=%s error=\"%s\"", late->schedule.destination,
                  (long long)(late->lag_ns / NS_PER_S), job_state_name(late->state),
                  late->last_error);
    else if (late == NULL && b->lagging)
        log_event(b->o.log, LOG_INFO, "backup.caught_up", "lag_s=%lld",
                  (long long)(lag_ns / NS_PER_S));
    b->lagging = late != NULL;
}

void backups_round(struct backups *b, const struct txn_patience *how)
{
    struct backup_schedule_status *all;
    struct arena mem;
    struct err err;
    size_t n;

    backup_end_tracking(b, mono_now());
    metric_set(b->m.changed_keys_bytes, (int64_t)atomic_load(&b->changed_keys.used_bytes));
    /* An expired protection is ignored whether it was deleted or not. */
    if (protections_expire(b->o.space, how, &err) != ST_OK ||
        destinations_count(b->o.destinations) == 0)
        return;
    arena_init(&mem, 0);
    if (backup_schedules_list(b, how, &mem, &all, &n, &err) == ST_OK)
        report_lag(b, all, n);
    arena_fini(&mem);
}

/* For the other files */

enum status backups_now(struct backups *b, tstamp *out, struct err *err)
{
    struct tt_interval now = tt_now(b->o.tt);

    if (tt_is_void(now))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "clock error of node %u is unbounded", b->o.node);
    *out = (now.latest + NS_PER_US - 1) / NS_PER_US * NS_PER_US;
    return ST_OK;
}

enum status backups_transact(struct backups *b, const struct txn_patience *how, txn_body *body,
                             void *arg, struct err *err)
{
    enum status st = txn_run(b->o.space, (struct txn_work){body, .arg = arg}, how, err);

    jobs_kick(b->o.jobs);
    return st;
}

enum status backups_fail_if_unreachable(enum status st, struct err *err)
{
    if (st == ST_RETRY && strcmp(err->sqlstate, SQLSTATE_IO_ERROR) == 0)
        return err->st = ST_REJECT;
    return st;
}

void backups_yield_cpu(void)
{
    id_t thread = (id_t)gettid();

    /* If it fails, the work merely competes on equal terms. */
    (void)setpriority(PRIO_PROCESS, thread,
                      getpriority(PRIO_PROCESS, thread) + BACKGROUND_NICENESS);
}

enum status backups_malformed(const char *what, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION, "malformed %s", what);
}

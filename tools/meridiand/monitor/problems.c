#include "tools/meridiand/monitor/problems.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/metrics_view.h"
#include "placement/health.h"
#include "sql/services/monitoring.h"
#include "sql/services/objectives/objectives.h"
#include "tools/meridiand/cert_watch.h"

enum {
    DISK_LOW_PERCENT = 10,
    DISK_SLOW_MS = 100,
    CLOCK_UNCERTAIN_MS = 100,
    LOCK_WAIT_S = 10,
    HOT_KEY_PER_S = 250,
    JOB_STALLED_S = 15,
    SQL_MEMORY_PERCENT = 90,
    CERTIFICATE_DAYS = 14
};

static int64_t gauge(const struct evidence *e, const char *name)
{
    return metrics_value(e->info->metrics, name);
}

static const char *plural(int64_t n)
{
    return n == 1 ? "" : "s";
}

static const char *table_of(const struct evidence *e, struct bytes key)
{
    const char *name = sql_table_of_key(e->db, key, e->how, e->mem);

    return name != NULL ? arena_printf(e->mem, "table \"%s\"", name) : "a system table";
}

/* Each rule returns a description of the problem, or NULL. */

static const char *node_stalled(const struct evidence *e)
{
    return e->stall != NULL ? arena_printf(e->mem, "The node is stalled: %s.", e->stall) : NULL;
}

static const char *majority_lost(const struct evidence *e)
{
    int64_t n = gauge(e, "meridian_replicas_without_quorum");

    if (n == 0)
        return NULL;
    return arena_printf(e->mem, "No majority for %" PRId64 " tablet%s: reads and writes fail.", n,
                        plural(n));
}

static const char *under_replicated(const struct evidence *e)
{
    int64_t n = e->readings->under_replicated;

    if (n == 0)
        return NULL;
    return arena_printf(e->mem, "A voter is down or catching up in %" PRId64 " tablet%s led here.",
                        n, plural(n));
}

static const char *disk_full(const struct evidence *e)
{
    return store_read_only(e->info->store) ? "The disk is full, and the node rejects writes."
                                           : NULL;
}

static const char *disk_low(const struct evidence *e)
{
    const struct readings *r = e->readings;

    if (r->disk_free >= r->disk_size / 100 * DISK_LOW_PERCENT || store_read_only(e->info->store))
        return NULL;
    return arena_printf(e->mem, "Only %" PRId64 " MB of %" PRId64 " MB are free on the disk.",
                        r->disk_free >> 20, r->disk_size >> 20);
}

static const char *disk_slow(const struct evidence *e)
{
    if (e->mean_sync_ns <= DISK_SLOW_MS * (int64_t)NS_PER_MS)
        return NULL;
    return arena_printf(e->mem, "A sync of the log takes %" PRId64 " ms on average.",
                        e->mean_sync_ns / NS_PER_MS);
}

static const char *node_slow(const struct evidence *e)
{
    struct gray_verdict verdict = health_of(e->info->health, e->info->options->node);
    struct buf cause = {0};
    const char *text;

    if (!verdict.slow)
        return NULL;
    gray_say(&verdict, &cause);
    text = arena_printf(e->mem, "The node is much slower than its peers (%.*s).", (int)cause.len,
                        (const char *)cause.ptr);
    buf_fini(&cause);
    return text;
}

static const char *clock_skew(const struct evidence *e)
{
    struct tt_report clock;

    tt_describe(e->info->tt, &clock);
    if (!clock.distrusted)
        return NULL;
    return arena_printf(e->mem, "The clock is wrong, so the node cannot lead (%s).", clock.why);
}

static const char *clock_unbounded(const struct evidence *e)
{
    struct tt_report clock;

    tt_describe(e->info->tt, &clock);
    if (clock.bound_ns >= 0)
        return NULL;
    return arena_printf(e->mem, "The clock error is unbounded, so the node cannot lead (%s).",
                        clock.why);
}

static const char *clock_uncertain(const struct evidence *e)
{
    int64_t bound_ns = gauge(e, "meridian_clock_bound_ns");

    if (bound_ns <= CLOCK_UNCERTAIN_MS * (int64_t)NS_PER_MS)
        return NULL;
    return arena_printf(e->mem, "The clock may be off by %" PRId64 " ms, which delays commits.",
                        bound_ns / NS_PER_MS);
}

static const char *lock_wait(const struct evidence *e)
{
    const struct txn_shown_lock *wait = &e->readings->longest_wait;
    uint32_t blocker;

    if (wait->for_ns <= LOCK_WAIT_S * (int64_t)NS_PER_S)
        return NULL;
    blocker = wait->n_blockers > 0 ? sql_session_of_txn(e->db, wait->blockers[0]) : 0;
    return arena_printf(
        e->mem, "A transaction has waited %" PRId64 " s for a lock on %s%s.",
        wait->for_ns / NS_PER_S, table_of(e, wait->start),
        blocker != 0 ? arena_printf(e->mem, ", blocked by session %" PRIu32, blocker) : "");
}

static const char *hot_key(const struct evidence *e)
{
    const struct readings *r = e->readings;

    if (r->hot.per_s <= HOT_KEY_PER_S)
        return NULL;
    return arena_printf(e->mem,
                        "One key of %s gets about %" PRId64
                        " requests per second, most of the load of tablet %" PRIu64 ".",
                        table_of(e, r->hot.key), r->hot.per_s, r->hot.tablet);
}

static const char *job_stuck(const struct evidence *e)
{
    const struct job *job = e->jobs->stalled;
    const char *cause;

    if (e->jobs->stalled_ns < JOB_STALLED_S * (int64_t)NS_PER_S)
        return NULL;
    cause = job->state == JOB_PAUSED    ? "It is paused"
            : job->waits_for[0] != '\0' ? arena_printf(e->mem, "Waiting for: %s", job->waits_for)
                                        : "No node runs it";
    return arena_printf(e->mem, "Job %" PRIu64 " (%s: %s) has not advanced for %" PRId64 " s. %s.",
                        job->id, job->kind, job->what, e->jobs->stalled_ns / NS_PER_S, cause);
}

static const char *backup_late(const struct evidence *e)
{
    const struct backup_schedule_status *late = e->jobs->late;

    if (late == NULL)
        return NULL;
    return arena_printf(e->mem, "No backup to \"%s\" has completed for %" PRId64 " s.",
                        late->schedule.destination, late->lag_ns / NS_PER_S);
}

static const char *scrub_failed(const struct evidence *e)
{
    return gauge(e, "meridian_scrub_failed") != 0
               ? "The last scrub failed, so replicas may still differ."
               : NULL;
}

static const char *certificate_expiring(const struct evidence *e)
{
    struct cert_problem problem = cert_watch_worst(e->info->certs);

    if (problem.state == CERT_VALID ||
        gauge(e, "meridian_certificate_expiry_seconds") >= CERTIFICATE_DAYS * 24 * 3600)
        return NULL;
    return arena_printf(e->mem, "A certificate needs renewal: %s.", problem.text);
}

static const char *audit_failing(const struct evidence *e)
{
    if (gauge(e, "meridian_audit_failing") == 0)
        return NULL;
    return arena_printf(e->mem,
                        "The audit file cannot be written or reopened. Records lost: %" PRId64 ".",
                        gauge(e, "meridian_audit_records_lost_total"));
}

static const char *tablet_limit(const struct evidence *e)
{
    return gauge(e, "meridian_tablets_at_limit") != 0
               ? "A tablet needs a split, but --max-tablets has been reached."
               : NULL;
}

static const char *sql_memory_high(const struct evidence *e)
{
    int64_t used = gauge(e, "meridian_sql_memory_bytes");
    int64_t limit = gauge(e, "meridian_sql_memory_limit_bytes");

    if (used <= limit / 100 * SQL_MEMORY_PERCENT)
        return NULL;
    return arena_printf(e->mem, "SQL sessions hold %" PRId64 " MB of the %" PRId64 " MB allowed.",
                        used >> 20, limit >> 20);
}

static const char *index_outdated(const struct evidence *e)
{
    int64_t n = gauge(e, "meridian_indexes_outdated");

    if (n == 0)
        return NULL;
    return arena_printf(
        e->mem, "Writes fail here for %" PRId64 " index%s built with another version of ICU.", n,
        n == 1 ? "" : "es");
}

static const char *import_stopped(const struct evidence *e)
{
    int64_t n = gauge(e, "meridian_import_sources_stopped");

    if (n == 0)
        return NULL;
    return arena_printf(e->mem, "An error has stopped the import from %" PRId64 " source%s.", n,
                        plural(n));
}

static const struct rule {
    const char *alert, *severity;
    const char *(*find)(const struct evidence *e);
    const char *action;
} rules[] = {
    {"MeridianNodeStalled", "critical", node_stalled,
     "Check the disk and the kernel log of its host, then restart the node."},
    {"MeridianMajorityLost", "critical", majority_lost,
     "Restart the nodes that are down, with their own data. Do not wipe any node."},
    {"MeridianDiskFull", "critical", disk_full,
     "Free or add space on the file system. The node resumes automatically."},
    {"MeridianClockSkew", "critical", clock_skew,
     "Compare the clocks with \"meridian time --peers\", and check the node's time servers."},
    {"MeridianClockUnbounded", "critical", clock_unbounded,
     "Run \"chronyc tracking\" on its host, and restore its time source."},
    {"MeridianIndexOutdated", "critical", index_outdated,
     "Run all nodes with one version of ICU, and follow the rebuilds in SHOW JOBS."},
    {"MeridianAuditFailing", "critical", audit_failing,
     "Free space for the audit file or correct its permissions, then reload the node."},
    {"MeridianUnderReplicated", "warning", under_replicated,
     "Bring the missing node back or replace it. Do not stop another node meanwhile."},
    {"MeridianDiskLow", "warning", disk_low, "Enlarge the file system, or add a node."},
    {"MeridianDiskSlow", "warning", disk_slow,
     "Look for other users of the disk, a throttled volume or a failing device."},
    {"MeridianNodeSlow", "warning", node_slow,
     "Its leaderships have moved to other nodes. Check its CPU, disk and network."},
    {"MeridianClockUncertain", "warning", clock_uncertain,
     "Run \"chronyc tracking\" on its host, and use closer time servers."},
    {"MeridianLockWait", "warning", lock_wait,
     "Let the blocking transaction finish, or end it with CANCEL SESSION."},
    {"MeridianHotKey", "warning", hot_key,
     "A split cannot help. Spread the requests over more keys, or read from followers."},
    {"MeridianJobStuck", "warning", job_stuck,
     "Remove what it waits for, or use RESUME JOB or CANCEL JOB."},
    {"MeridianBackupLate", "warning", backup_late,
     "Read last_error in SHOW BACKUP SCHEDULES, and check the destination."},
    {"MeridianImportStopped", "warning", import_stopped,
     "Read the error in SHOW IMPORTS, and go on before the source purges its log."},
    {"MeridianScrubFailed", "warning", scrub_failed,
     "Read the scrub's error in SHOW JOBS, and replace the node whose replica differs."},
    {"MeridianCertificateExpiring", "warning", certificate_expiring,
     "Create a new certificate with \"meridian cert\" and install it."},
    {"MeridianTabletLimit", "warning", tablet_limit, "Raise --max-tablets on all nodes."},
    {"MeridianSqlMemoryHigh", "warning", sql_memory_high,
     "Cancel the large statements in SHOW SESSIONS, or raise --sql-memory."},
};
enum { N_RULES = sizeof rules / sizeof *rules };

/* No node can report this about itself. */
static const struct rule node_down = {
    "MeridianNodeDown", "critical", NULL,
    "Check its process, log and network. Restart it with its own data, or replace it."};

/* Each objective has at most one of these problems, by its state. */
static const struct rule objective_rules[BUDGET_STATES] = {
    [BUDGET_FAST_BURN] = {"MeridianObjectiveFastBurn", "critical", NULL,
                          "Fix the other problems first, then look at SHOW STATEMENTS."},
    [BUDGET_MISSED] = {"MeridianObjectiveMissed", "warning", NULL,
                       "Postpone risky changes, and remove the causes of the bad statements."},
    [BUDGET_SLOW_BURN] = {"MeridianObjectiveSlowBurn", "warning", NULL,
                          "Find the slow or failing statements in SHOW STATEMENTS."}};

struct finding {
    char *summary; /* owned; NULL if the rule finds no problem */
    int64_t since_us;
};

struct problems {
    node_id node;
    struct objectives *objectives;
    pthread_mutex_t mu; /* a leaf; guards the findings */
    struct finding found[N_RULES];
};

struct problems *problems_new(node_id node, struct objectives *objectives)
{
    struct problems *p = xcalloc(1, sizeof *p);

    p->node = node;
    p->objectives = objectives;
    pthread_mutex_init(&p->mu, NULL);
    return p;
}

void problems_free(struct problems *p)
{
    for (size_t i = 0; i < N_RULES; i++)
        free(p->found[i].summary);
    pthread_mutex_destroy(&p->mu);
    free(p);
}

void problems_update(struct problems *p, const struct evidence *e)
{
    for (size_t i = 0; i < N_RULES; i++) {
        const char *summary = rules[i].find(e);
        struct finding *f = &p->found[i];

        pthread_mutex_lock(&p->mu);
        if (f->summary == NULL)
            f->since_us = wall_clock_us();
        free(f->summary);
        f->summary = summary != NULL ? xstrdup(summary) : NULL;
        pthread_mutex_unlock(&p->mu);
    }
}

enum { COLUMN_SEVERITY, COLUMN_ALERT, COLUMN_NODE };

static void put_row(const struct rule *rule, node_id node, const struct finding *f,
                    struct text_rows *out)
{
    text_rows_put_text(out, rule->severity);
    text_rows_put_text(out, rule->alert);
    text_rows_put_number(out, node);
    text_rows_put_number(out, f->since_us);
    text_rows_put_text(out, f->summary);
    text_rows_put_text(out, rule->action);
}

static void put_objective_row(const struct objective_status *o, node_id node, struct text_rows *out)
{
    static const struct {
        const char *verdict, *period;
        enum budget_window window;
    } words[BUDGET_STATES] = {
        [BUDGET_FAST_BURN] = {"burns its error budget fast", "30 minutes", WINDOW_30M},
        [BUDGET_MISSED] = {"is missed", "30 days", WINDOW_30D},
        [BUDGET_SLOW_BURN] = {"burns its error budget", "3 days", WINDOW_3D}};
    struct tally tally = o->windows[words[o->state].window];
    struct buf text = {0};

    objective_put_subject(&o->spec, &text);
    buf_printf(&text, "%s: %" PRIu64 " of %" PRIu64 " statements in the last %s ",
               words[o->state].verdict, tally.bad, tally.good + tally.bad, words[o->state].period);
    if (o->spec.threshold_ns == 0)
        buf_printf(&text, "failed");
    else
        buf_printf(&text, "took over %.10g ms", (double)o->spec.threshold_ns / NS_PER_MS);
    buf_printf(&text, ", and it allows %g%%.", o->spec.allowed_ppm / 1e4);
    buf_put_u8(&text, '\0');
    put_row(&objective_rules[o->state], node,
            &(struct finding){(char *)text.ptr, o->since_ms * (NS_PER_MS / NS_PER_US)}, out);
    buf_fini(&text);
}

static void put_objective_rows(struct problems *p, struct text_rows *out)
{
    struct objective_report report;

    objectives_report(p->objectives, NULL, &report);
    for (size_t i = 0; i < report.n; i++)
        if (report.items[i].state != BUDGET_OK)
            put_objective_row(&report.items[i], p->node, out);
    ARRAY_FINI(&report);
}

void problems_rows(struct problems *p, struct text_rows *out)
{
    pthread_mutex_lock(&p->mu);
    for (size_t i = 0; i < N_RULES; i++)
        if (p->found[i].summary != NULL)
            put_row(&rules[i], p->node, &p->found[i], out);
    pthread_mutex_unlock(&p->mu);
    put_objective_rows(p, out);
}

void problems_remove_objectives(struct text_rows *io)
{
    while (io->n > 0 && bytes_starts(bytes_str(io->items[io->n - io->width + COLUMN_ALERT]),
                                     bytes_str(OBJECTIVE_ALERT_PREFIX)))
        io->n -= io->width;
}

void problems_add_silent_node(node_id node, struct text_rows *out)
{
    char summary[64];

    (void)snprintf(summary, sizeof summary, "Node %" PRIu32 " does not answer.", node);
    put_row(&node_down, node, &(struct finding){summary, -1}, out);
}

int problems_compare(const void *a, const void *b)
{
    const char *const *x = a, *const *y = b;

    for (size_t i = COLUMN_SEVERITY; i <= COLUMN_NODE; i++) {
        int order = strverscmp(x[i] != NULL ? x[i] : "", y[i] != NULL ? y[i] : "");

        if (order != 0)
            return order;
    }
    return 0;
}

#include "sql/session/session_stats.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "sql/catalog/oids.h"
#include "sql/services/activity/statement_cluster.h"
#include "sql/services/activity/usage_cluster.h"
#include "sql/session/delegation_int.h"
#include "sql/session/session_int.h"
#include "sql/session/statement_log.h"
#include "sql/sysviews/virtual_statements.h"
#include "txn/admin/space_admission.h"
#include "txn/rpc/op_time.h"

static void describe_statement(void *session, struct admission_claim *out)
{
    const struct session *s = session;

    *out = (struct admission_claim){.tenant = s->who.login,
                                    .fingerprint = s->stats.stmt->fingerprint,
                                    .holds_locks = s->txn != NULL && txn_holds_locks(s->txn),
                                    .cancel = &s->cancel,
                                    .deadline_mono_ns = s->deadline_mono_ns,
                                    .throttle =
                                        tenancy_limits_cpu(&s->tenancy) ? session_throttle : NULL};
}

void session_stats_open(struct session *s)
{
    statement_recorder_init(&s->stats.recorder, s->db->statement_stats);
    s->stats.log = settings_log(s->settings);
    atomic_init(&s->stats.wait.kind, WAIT_IDLE);
    s->stats.latency = s->db->latency;
    s->stats.ticket = (struct admission_ticket){
        .admission = txn_admission(s->db->opts.space), .describe = describe_statement, .arg = s};
    s->env.statements = s->db->statement_stats;
    usage_recorder_open(&s->stats.usage, s->db->usage, s->database);
    s->env.usage = &s->stats.usage;
    session_trace_open(&s->stats.trace);
}

void session_stats_close(struct session *s)
{
    statement_recorder_fini(&s->stats.recorder);
    usage_recorder_close(&s->stats.usage);
    objective_meter_close(&s->stats.objectives.meter);
    session_trace_close(&s->stats.trace);
}

void session_stats_begin(struct session *s, const struct stmt *stmt, const char *source,
                         int64_t planning_ns)
{
    struct session_stats *t = &s->stats;

    if (s->delegation != NULL)
        delegation_begin_statement(s, stmt);
    t->stmt = stmt;
    t->source = source;
    t->rows = t->retries = 0;
    t->in_txn |= s->state != SESSION_FAILED;
    t->before = thread_time;
    t->outer_wait = thread_wait;
    thread_wait = &t->wait;
    wait_state_set(WAIT_RUNNING);
    (void)admission_begin(&t->ticket); /* a nested session counts against the outer one */
    t->start_mono = mono_now() - planning_ns;
    session_trace_begin(s, &t->trace, t->log, t->start_mono, planning_ns);
    if (planning_ns != 0)
        time_account_add(TIME_PLANNING, planning_ns);
    if (t->log->statements != LOG_STATEMENTS_NONE && !t->is_resumed)
        statement_log_start(s, stmt, source);
}

void session_stats_redirect(struct session *s, const struct stmt *stmt, const char *source)
{
    struct session_stats *t = &s->stats;

    t->stmt = stmt;
    t->source = source;
    if (t->log->statements != LOG_STATEMENTS_NONE)
        statement_log_start(s, stmt, source);
}

void session_stats_count_tag(struct session *s, const char *tag)
{
    const char *last_word = strrchr(tag, ' ');

    s->stats.rows = last_word == NULL ? 0 : strtoll(last_word, NULL, 10);
}

/* split is NULL if all of the time was execution. */
static inline void record(struct session_stats *t, int64_t ns, const struct time_account *split,
                          bool failed)
{
    struct statement_counts *c = &t->slot->counts;

    pthread_mutex_lock(&t->recorder.mu);
    if (!t->is_resumed)
        statement_counts_call(c, ns);
    c->total_ns += ns;
    c->rows += t->rows;
    c->errors += failed;
    c->retries += t->retries;
    for (int i = 0; split != NULL && i < TIME_KINDS; i++)
        c->split_ns[i] += split->ns[i];
    pthread_mutex_unlock(&t->recorder.mu);
    if (t->latency != NULL)
        hist_add(t->latency, ns);
    t->is_resumed = false;
    t->has_failed = failed;
}

static bool is_slow(const struct session_stats *t, int64_t ns)
{
    return t->log->min_duration_ns >= 0 && ns >= t->log->min_duration_ns;
}

/* The end of a statement that has waited, is slow, or has left its commit in flight. */
static __attribute__((noinline)) void end_with_split(struct session *s, int64_t ns, enum status st,
                                                     const struct err *err)
{
    struct session_stats *t = &s->stats;
    struct time_account split = {0};
    char *text = NULL;

    time_account_since(&t->before, &split);
    if (is_slow(t, session_leaves(s) ? INT64_MAX : ns))
        text = statement_log_text(t->stmt, t->source);
    if (session_leaves(s)) {
        t->commit.proposed_mono += thread_time.total_ns - t->commit.accounted_ns; /* lock waits */
        t->commit.split = split;
        t->commit.text = text;
        return;
    }
    record(t, ns, &split, st != ST_OK);
    if (text != NULL)
        statement_log_slow(s, text, ns, &split, st == ST_OK ? NULL : err);
    free(text);
}

void session_stats_end(struct session *s, enum status st, const struct err *err)
{
    struct session_stats *t = &s->stats;
    /* Statements that need no catalog, such as SET, may run before the current role is known. */
    struct statement_key key = {t->stmt->fingerprint, s->database,
                                s->who.shown.role != 0 ? s->who.shown.role : s->who.login};
    int64_t ns = mono_now() - t->start_mono;

    admission_end(&t->ticket);
    session_trace_detach(&t->trace);
    atomic_store_explicit(&t->wait.kind, WAIT_IDLE, memory_order_relaxed);
    thread_wait = t->outer_wait;
    if (s->delegation != NULL && !delegation_end_statement(s))
        return;
    if (st != ST_OK && err != NULL && strcmp(err->sqlstate, SQLSTATE_DEADLOCK_DETECTED) == 0)
        usage_add(&t->usage, 0, 0, USAGE_DEADLOCKS, 1);
    if (objective_meter_is_on(&t->objectives.meter))
        session_objectives_end(s, ns, st, err);
    t->slot = statement_recorder_slot(&t->recorder, key,
                                      bytes_of(t->source + t->stmt->begin, t->stmt->len));
    if (thread_time.total_ns != t->before.total_ns || s->left_commit.txn != NULL || is_slow(t, ns))
        end_with_split(s, ns, st, err);
    else
        record(t, ns, NULL, st != ST_OK);
    if (ns >= t->trace.keep_from_ns && !session_leaves(s))
        session_trace_keep(s, ns, st == ST_OK ? NULL : err);
}

void session_stats_retry(struct session *s)
{
    struct session_stats *t = &s->stats;

    if (t->slot == NULL || !t->has_failed)
        return;
    pthread_mutex_lock(&t->recorder.mu);
    t->slot->counts.errors--;
    t->slot->counts.retries++;
    pthread_mutex_unlock(&t->recorder.mu);
    t->has_failed = false;
    t->trace.is_repetition = true;
}

/* Commits that another thread ends */

static void on_commit_end(void *arg, bool committed)
{
    struct session_stats *t = arg;

    t->commit.ended_mono = mono_now();
    t->wait.commits = false;
    t->commit.told.fn(t->commit.told.arg, committed);
}

struct txn_told session_stats_leave_commit(struct session *s, struct txn_told told)
{
    struct session_stats *t = &s->stats;

    t->commit.told = told;
    t->commit.proposed_mono = mono_now();
    t->commit.accounted_ns = thread_time.total_ns;
    t->commit.ended_mono = 0;
    t->wait.commits = true;
    return (struct txn_told){on_commit_end, t};
}

/* The time between the commit's end and this call was the client's, and is not counted. */
void session_stats_begin_settle(struct session *s)
{
    struct session_stats *t = &s->stats;
    int64_t ended = t->commit.ended_mono, now = mono_now();

    if (ended == 0)
        ended = now;
    if (ended < t->commit.proposed_mono)
        ended = t->commit.proposed_mono;
    t->before = thread_time;
    t->start_mono += now - ended;
    session_trace_attach(&t->trace);
    txn_account_commit(s->db->opts.space, ended - t->commit.proposed_mono);
}

void session_stats_end_settle(struct session *s, enum status st, const struct err *err)
{
    struct session_stats *t = &s->stats;
    int64_t ns = mono_now() - t->start_mono;

    t->wait.commits = false;
    time_account_since(&t->before, &t->commit.split);
    if (st != ST_OK)
        t->rows = 0;
    if (t->objectives.in_flight != COVERS_NOTHING)
        session_objectives_settle(s, ns, st, err);
    record(t, ns, &t->commit.split, st != ST_OK);
    session_trace_detach(&t->trace);
    if (ns >= t->trace.keep_from_ns)
        session_trace_keep(s, ns, st == ST_OK ? NULL : err);
    if (t->commit.text != NULL && is_slow(t, ns))
        statement_log_slow(s, t->commit.text, ns, &t->commit.split, st == ST_OK ? NULL : err);
    free(t->commit.text);
    t->commit.text = NULL;
}

void session_stats_end_txn(struct session *s, bool committed)
{
    struct session_stats *t = &s->stats;

    if (t->in_txn)
        usage_add(&t->usage, 0, 0, committed ? USAGE_COMMITS : USAGE_ROLLBACKS, 1);
    t->in_txn = false;
    usage_flush(&t->usage);
}

enum status session_reset_usage(void *session, struct err *err)
{
    struct session *s = session;
    struct usage_report report;

    if (!s->env.user->superuser)
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "permission denied for function pg_stat_reset");
    usage_flush(&s->stats.usage);
    usage_cluster_reset(s->db->usage, s->database, &report);
    for (size_t i = 0; i < report.n_silent; i++)
        session_notice(s, SQLSTATE_WARNING, "WARNING",
                       "node %u does not answer: its counts were not reset", report.silent[i]);
    return ST_OK;
}

enum status session_reset_statements(void *session, int64_t role_oid, int64_t database_oid,
                                     int64_t fingerprint, struct err *err)
{
    struct session *s = session;
    struct statement_key which = {(uint64_t)fingerprint, pg_database_id_of(database_oid),
                                  role_oid == 0 ? 0 : pg_role_id(role_oid)};
    struct statement_report report;

    if (!s->env.user->superuser)
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "permission denied for function pg_stat_statements_reset");
    if ((role_oid != 0 && which.role == 0) || (database_oid != 0 && which.database == 0))
        return ST_OK; /* nothing has such an oid */
    statement_cluster_reset(s->db->statement_stats, which, &report);
    for (size_t i = 0; i < report.n_silent; i++)
        session_notice(s, SQLSTATE_WARNING, "WARNING",
                       "node %u does not answer: its statement statistics were not reset",
                       report.silent[i]);
    return ST_OK;
}

/* The start and end of a session's transaction, and the catalog that it sees. */
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/long_lived.h"
#include "sql/catalog/names.h"
#include "sql/exec/exec_row_version.h"
#include "sql/func/func_ctid.h"
#include "sql/session/audit_stream.h"
#include "sql/session/currvals.h"
#include "sql/session/delegation_int.h"
#include "sql/session/eviction.h"
#include "sql/session/session_hooks.h"
#include "sql/session/session_int.h"
#include "sql/session/session_lock.h"
#include "sql/session/session_mode.h"
#include "sql/session/session_text_rules.h"
#include "sql/session/session_trigger.h"
#include "sql/types/timestamp.h"
#include "txn/admin/shown.h"
#include "txn/commit/commit_hook.h"

void session_pass_notice(void *session, const struct err *note, const char *severity)
{
    struct session *s = session;

    if (s->sink != NULL && s->sink->notice != NULL && settings_sends(s->settings, severity) &&
        !delegation_has_stopped(s) && !session_hold_notice(s, note, severity))
        s->sink->notice(s->sink->arg, note, severity);
}

bool session_in_block(const struct session *s)
{
    return s->state != SESSION_IDLE || s->batch.several;
}

/* Sets txn_mono_ns for a time that was taken some while ago. */
static void find_start_mono(struct session *s)
{
    const tstamp start = s->env.txn_us * 1000, now = txn_now(s->db->opts.space);

    s->txn_mono_ns = mono_now() - (now > start ? now - start : 0);
}

static int64_t current_us(struct session *s)
{
    if (s->txn_mono_ns == 0)
        find_start_mono(s);
    return s->env.txn_us + (mono_now() - s->txn_mono_ns) / 1000;
}

/* clock_timestamp(). It stands still in a historical read, and while the clock is unbounded. */
static int64_t read_clock_us(void *session)
{
    struct session *s = session;

    return s->as_of != 0 || s->env.txn_us == 0 ? s->env.stmt_us : current_us(s);
}

/* start_mono is 0 for an early time, which is nearly always replaced before anything runs on from
 * it. */
static void set_times(struct session *s, tstamp start, int64_t start_mono)
{
    s->env.clock_us = read_clock_us;
    s->env.clock_arg = s;
    s->env.txn_us = start / 1000;
    s->env.stmt_us = s->env.txn_us;
    s->txn_mono_ns = start_mono;
}

void session_adopt_times(struct session *s, const struct func_env *host)
{
    set_times(s, host->txn_us * 1000, 0);
    s->env.stmt_us = host->stmt_us;
    find_start_mono(s);
}

static bool keeps_early_time(const struct session *s)
{
    return s->has_early_time && s->clock_read && s->env.txn_us != 0;
}

void session_set_early_time(struct session *s)
{
    if (s->txn != NULL || keeps_early_time(s))
        return;
    set_times(s, txn_now(s->db->opts.space), 0);
    s->has_early_time = true;
}

enum status session_check_early_time(const struct session *s, struct err *err)
{
    if (!s->clock_read || s->env.txn_us != 0)
        return ST_OK;
    return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                   "this node cannot bound its clock error");
}

static void set_start_time(struct session *s, tstamp start)
{
    if (!keeps_early_time(s))
        set_times(s, start, mono_now());
    else if (s->txn_mono_ns == 0)
        find_start_mono(s);
}

void session_start_clock(struct session *s)
{
    int64_t timeout = settings_timeout_ns(s->settings);

    s->deadline_mono_ns = timeout > 0 ? mono_now() + timeout - delegation_spent_ns(s) : 0;
    s->env.deadline_mono_ns = s->deadline_mono_ns;
    if (s->txn == NULL) /* a schema change has a transaction that the session does not see */
        s->txn_number = 0;
    if (!s->batch.committed) /* otherwise this is a Sync that has nothing left to run */
        session_set_early_time(s);
    session_reset_sequence_demand(s);
    session_follow_roles(s);
    session_use_text_rules(s);
}

int64_t session_deadline(const struct session *s)
{
    return s->deadline_mono_ns;
}

int64_t session_lock_timeout(const struct session *s)
{
    int64_t ns = settings_lock_timeout_ns(s->settings);

    return ns > 0 ? ns : 0;
}

struct txn_patience session_patience(const struct session *s)
{
    return (struct txn_patience){s->deadline_mono_ns, &s->cancel};
}

void session_limit_waits(struct session *s)
{
    txn_set_deadline(s->txn, s->deadline_mono_ns);
    txn_set_lock_timeout(s->txn, session_lock_timeout(s));
}

/* It is not inlined, because its large frame would cost every statement. */
static __attribute__((noinline)) enum status say_timeout(struct err *err)
{
    struct conflict c = {0};

    if (err != NULL)
        (void)conflict_read(err->detail, &c); /* mostly it waited for no lock */
    (void)err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                  "canceling statement due to statement timeout");
    return conflict_say(err, ST_REJECT, &c);
}

enum status session_check_timeout(const struct session *s, enum status st, struct err *err)
{
    if (st != ST_RETRY || s->deadline_mono_ns == 0 || mono_now() < s->deadline_mono_ns)
        return st;
    return say_timeout(err);
}

enum status session_read_catalog(struct session *s, struct txn_schema_lease *out_lease,
                                 struct catalog **out, struct err *err)
{
    struct txn_patience how = session_patience(s);
    struct catalog *fresh = NULL;
    unsigned arena;
    enum status st;

    TRY(catalog_cache_for(s->db->cache, &how, session_uses(s), out_lease, &fresh, err));
    TRY(eviction_follow_database(s, fresh, err));
    arena = long_lived_begin(); /* an idle session keeps its view of the catalog */
    session_see_database(s, &fresh);
    long_lived_end(arena);
    if (s->local != NULL)
        TRY(session_add_temp(s, fresh, out, err));
    else
        *out = catalog_ref(fresh);
out:
    catalog_unref(fresh);
    return st;
}

/* Most of the time it is the one at hand. */
enum status session_take_catalog(struct session *s, struct err *err)
{
    struct txn_patience how = session_patience(s);
    struct catalog *fresh;
    enum status st;

    TRY(txn_schema_lease(s->db->opts.space, &how, session_uses(s), &s->lease, err));
    s->state_report.hidden_writes.is_behind = false;
    /* A read of the past leaves a catalog that the roles have not been taken from. */
    if (s->catalog != NULL && s->catalog->version == s->lease.from && !s->temp_changed &&
        s->who.by == s->catalog)
        return ST_OK;
    TRY(session_read_catalog(s, &s->lease, &fresh, err));
    catalog_unref(s->catalog);
    session_use_catalog(s, fresh);
    s->temp_changed = false;
out:
    return st;
}

enum status session_take_catalog_as_of(struct session *s, tstamp t, struct err *err)
{
    struct txn_patience how = session_patience(s);
    struct catalog *then;
    enum status st = ST_OK;

    TRY(session_refresh_roles(s, err));
    TRY(catalog_cache_as_of(s->db->cache, t, &how, &then, err));
    session_see_database(s, &then);
    catalog_unref(s->catalog);
    s->catalog = then;
    s->env.enums = &then->enums;
    session_use_text_rules(s);
    s->lease = (struct txn_schema_lease){.from = then->from, .until = TSTAMP_MAX};
    s->temp_changed |= s->local != NULL; /* it has no temporary objects */
out:
    return st;
}

/* It commits under the schema that it was planned for, or not at all. */
static enum status bound_txn(struct session *s, struct err *err)
{
    struct txn_schema_lease lease = s->lease;
    enum status st = session_bound_commit(s, &lease.until, err);

    if (st == ST_OK)
        txn_set_schema(s->txn, &lease);
    return st;
}

/* A statement or a commit waits, for a lock say, and others change the schema. */
static enum status renew_between(void *session, struct err *err)
{
    return session_renew_running(session, err);
}

static enum status catch_up_in_commit(void *session, struct err *err)
{
    return session_catch_up(session, err);
}

static enum status begin_once(struct session *s, enum txn_mode mode, tstamp read_ts, tstamp age,
                              bool *out_again, struct err *err)
{
    struct txn_options opts = {.mode = mode,
                               .isolation = session_txn_isolation(s, age),
                               .read_ts = read_ts,
                               .age = age,
                               .cancel = &s->cancel,
                               .wants = &s->wants};
    enum status st = ST_OK;

    if (age == 0 && s->contended == 0)
        wants_clear(&s->wants);
    s->contended -= age == 0 && s->contended > 0;
    *out_again = false;
    TRY(read_ts != 0 ? session_take_catalog_as_of(s, read_ts, err) : session_take_catalog(s, err));
    if (read_ts != 0 || s->cluster_mode == CLUSTER_MODE_STANDBY) {
        TRY(session_choose_consistent(s, &opts, err));
        mode = opts.mode;
    }
    TRY(txn_begin(s->db->opts.space, &opts, &s->txn, err));
    if (mode == TXN_READ_ONLY) {
        tstamp t = txn_read_ts(s->txn);

        /* The lease ran out, or was called back, between the two calls: the catalog may be another one at t. */
        if (t >= s->lease.until || t < s->lease.from || !txn_set_schema(s->txn, &s->lease)) {
            txn_free(s->txn);
            s->txn = NULL;
            *out_again = true;
            return ST_OK;
        }
        if (read_ts != 0)
            set_times(s, read_ts, mono_now());
        else
            set_start_time(s, opts.read_ts != 0 ? txn_now(s->db->opts.space) : t);
    } else {
        tstamp start = txn_id_of(s->txn).start;

        overlap_follow(s);
        if (delegation_is_proxy(s))
            txn_set_origin(s->txn, s->delegation->grant.id.gateway);
        txn_on_schema(s->txn, renew_between, s);
        txn_before_commit(s->txn, catch_up_in_commit);
        s->last_age = age != 0 ? age : start; /* a third attempt is as old as the first */
        set_start_time(s, start);
    }
    s->has_early_time = false;
    s->mode = mode;
    st = mode == TXN_READ_WRITE ? bound_txn(s, err) : ST_OK;
    if (st != ST_OK) {
        txn_free(s->txn);
        s->txn = NULL;
    }
    TRY(st);
    activity_begin_txn(s->activity, txn_id_of(s->txn), mode == TXN_READ_ONLY, s->env.txn_us);
    if (s->never_writes || (mode == TXN_READ_ONLY && s->state != SESSION_IDLE))
        activity_spare_txn(s->activity);
    if (s->local != NULL)
        txn_use_local(s->txn, s->local);
out:
    return st;
}

enum status session_begin(struct session *s, enum txn_mode mode, tstamp read_ts, tstamp age,
                          struct err *err)
{
    bool again = true;

    ASSERT(s->txn == NULL);
    currvals_begin_txn(session_currvals(s));
    /* ROLLBACK TO can take back a READ ONLY that came after the first savepoint. */
    s->never_writes = s->n_savepoints > 0 ? s->savepoints[0].no_writes : s->no_writes;
    s->uses.all |= s->never_writes; /* its catalog must be valid for whatever it reads later */
    for (int i = 0; again && i < LEASE_TRIES; i++) {
        enum status st = begin_once(s, mode, read_ts, age, &again, err);

        if (st != ST_OK)
            return st;
    }
    if (again)
        return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access: the schema kept changing while a schema lease "
                       "was being acquired");
    s->turn.kind = 0;
    s->aged = age != 0;
    s->as_of = read_ts;
    s->touched = s->named = false;
    s->txn_number = 0;
    s->n_used = 0;
    if (s->called.n > 0)
        uses_clear(&s->called);
    s->row_seq = 0;
    return ST_OK;
}

static void forget_txn(struct session *s)
{
    session_end_turn(s);
    deferred_forget(&s->deferred);
    moved_forget(&s->moved);
    row_versions_forget(&s->pool.stamps);
    session_forget_own_catalog(s);
    pending_builds_clear(&s->pending_builds);
    catch_up_clear(&s->catch_up);
    catalog_unref(s->snapped);
    s->snapped = NULL;
    dropped_access_end_txn(&s->who.dropped);
    uses_clear(&s->uses);
    if (s->txn != NULL)
        activity_end_txn(s->activity);
    txn_free(s->txn);
    s->txn = NULL;
    own_sequences_end_txn(&s->own_sequences, s->db->sequences);
    tenancy_end_loads(&s->tenancy);
    s->as_of = 0;
    session_end_txn_locks(s);
}

/* What portals hold of the transaction. One that is half read is over: to say "no more rows" would be a lie. */
static void close_runs(struct session *s)
{
    for (struct portal *p = s->portals; p != NULL; p = p->next) {
        p->ended |= p->run != NULL;
        run_close(p->run);
        p->run = NULL;
        if (p->view != 0 && s->txn != NULL)
            txn_view_close(s->txn, p->view);
        if (p->view != 0)
            p->view = TXN_VIEW_EMPTY;
    }
}

bool session_may_leave_commit(const struct session *s)
{
    return s->last && s->txn != NULL && s->committed == NULL && s->mode == TXN_READ_WRITE &&
           s->sink != NULL && s->sink->leave != NULL && !settings_unsettled(s->settings) &&
           !session_holds_locks(s) && s->slots == NULL; /* these may be released after the commit */
}

struct left_commit session_take_left_commit(struct session *s)
{
    const struct left_commit c = {s->txn, s->batch.kept ? 0 : s->batch.first_made, s->tries,
                                  s->deadline_mono_ns};

    activity_end_txn(s->activity);
    s->txn = NULL;
    return c;
}

/* The last commit of a call may be left to itself once it is proposed: then whoever ends it answers the client, and this thread
 * is free for what the client says next. */
static bool leave_commit(struct session *s)
{
    struct txn_told told;

    if (!session_may_leave_commit(s) || !s->sink->leave(s->sink->arg, &told))
        return false;
    s->last = false;
    session_limit_waits(s);
    if (s->catch_up.pending || !txn_commit_leave(s->txn, session_stats_leave_commit(s, told))) {
        s->stats.wait.commits = false;
        return false;
    }
    s->left_commit = session_take_left_commit(s);
    return true;
}

bool session_leaves(const struct session *s)
{
    return s->left_commit.txn != NULL;
}

enum status session_settle(struct session *s, struct err *err)
{
    struct txn *t = s->left_commit.txn;
    tstamp ts = 0;
    enum status st;

    if (t == NULL)
        return ST_OK;
    session_stats_begin_settle(s);
    st = txn_commit_wait(t, &ts, err);
    session_stats_end_settle(s, st, err);
    txn_free(t);
    s->left_commit.txn = NULL;
    if (st != ST_OK)
        return session_fail_left_commit(s, &s->left_commit, st, err);
    s->last_commit = ts;
    return ST_OK;
}

enum status session_fail_left_commit(struct session *s, const struct left_commit *c, enum status st,
                                     struct err *err)
{
    usage_add(&s->stats.usage, 0, 0, USAGE_COMMITS, -1); /* it is counted again, as a rollback */
    s->stats.in_txn = true;
    s->state_report.resend = true; /* the reply that assumed a commit is discarded */
    s->deadline_mono_ns = c->deadline_mono_ns;
    st = session_check_timeout(s, st, err);
    session_name_conflict(s, err);
    session_statement_failed(s, st);
    session_drop_batch(s);
    s->again_from = st == ST_ABORT ? c->again_from : 0;
    s->tries = c->tries;
    return st;
}

enum status session_settle_deferred(struct session *s, bool all, struct err *err)
{
    enum status st;

    if (s->deferred.foreign == NULL)
        return ST_OK;
    session_limit_waits(s);
    /* The checks may read an index that another session has added since the rows were written.
     * A nested statement has caught up when it began. */
    st = session_routine_caller(s) == NULL ? session_catch_up(s, err) : ST_OK;
    s->run_from = s->catalog->from;
    if (st == ST_OK)
        st = deferred_settle(&s->deferred, s->catalog, all, s->n_savepoints > 0, err);
    return session_answer_error(s, session_check_timeout(s, st, err), err);
}

/* Others may have changed the schema until this one had its turn. */
static enum status seal(struct session *s, struct err *err)
{
    struct txn_patience how = session_patience(s);
    size_t max = s->tenancy.has_limited_change ? s->db->opts.definitions_max : 0;
    enum status st = catalog_seal_within(s->db->cache, s->db->opts.space, s->txn, &how, max, err);

    return st == ST_OK ? session_renew(s, err) : st;
}

static struct ddl_env build_env(struct session *s)
{
    return (struct ddl_env){.jobs = s->db->opts.jobs,
                            .txn = s->txn,
                            .cancel = &s->cancel,
                            .leave = &s->left,
                            .deadline_mono_ns = session_deadline(s),
                            .lock_timeout_ns = session_lock_timeout(s),
                            .notice = session_pass_notice,
                            .notice_arg = s};
}

static enum status create_build_jobs(struct session *s, struct err *err)
{
    struct ddl_env env = build_env(s);

    return pending_builds_create_jobs(&s->pending_builds, &env, s->catalog, err);
}

/* Ends a committed transaction, and returns once the indexes that it created are usable. */
static void finish_builds(struct session *s)
{
    struct pending_builds builds = s->pending_builds;
    struct ddl_env env;

    s->pending_builds = (struct pending_builds){0};
    forget_txn(s);
    env = build_env(s);
    pending_builds_wait(&builds, &env);
    pending_builds_clear(&builds);
}

static enum status commit_txn(struct session *s, struct err *err)
{
    tstamp ts = 0;
    bool has_left = false;
    enum status st = ST_OK;

    close_runs(s);
    st = session_settle_deferred(s, true, err);
    if (st == ST_OK)
        st = session_check_timeout(s, session_catch_up(s, err), err);
    if (st == ST_OK)
        st = session_end_temp(s, err);
    if (st == ST_OK && s->pool.stamps.n_tables > 0) {
        st = row_versions_stamp(&s->pool.stamps, s->txn, s->catalog, err);
        row_versions_forget(&s->pool.stamps);
    }
    if (s->delegation != NULL && st == ST_OK && s->txn != NULL) {
        st = delegation_before_commit(s, err);
        has_left = st == ST_OK && delegation_defer_commit(s);
    }
    if (st == ST_OK && s->txn != NULL)
        st = overlap_commit(s, &has_left, err);
    if (st != ST_OK) {
        session_rollback_own(s);
        return st;
    }
    if (has_left || leave_commit(s)) {
        deferred_forget(&s->deferred);
        moved_forget(&s->moved);
        tenancy_end_loads(&s->tenancy);
        own_sequences_end_txn(&s->own_sequences, s->db->sequences);
        catch_up_clear(&s->catch_up);
        pending_builds_clear(&s->pending_builds); /* all were rolled back */
        uses_clear(&s->uses);
        s->as_of = 0;
        session_end_txn_locks(s);
        return ST_OK;
    }
    if (s->txn != NULL && (s->mode == TXN_READ_WRITE || s->local != NULL)) {
        session_limit_waits(s);
        if (s->pending_builds.n > 0)
            st = session_check_timeout(s, create_build_jobs(s, err), err);
        if (st == ST_OK && s->shared_change)
            st = session_check_timeout(s, seal(s, err), err);
        if (st == ST_OK)
            st = session_check_timeout(s, txn_commit_wait(s->txn, &ts, err), err);
        if (st == ST_OK && s->shared_change && s->db->opts.jobs != NULL)
            jobs_kick(s->db->opts.jobs);
        if (st == ST_OK && ts != 0)
            s->last_commit = ts;
    }
    audit_commit_ended(s, st, err);
    if (s->slots != NULL)
        s->db->hooks->end_txn(s, st == ST_OK);
    if (st == ST_OK && s->pending_builds.n > 0)
        finish_builds(s);
    else
        forget_txn(s);
    return st;
}

enum status session_commit_own(struct session *s, struct err *err)
{
    enum status st = session_fire_deferred(s, true, err); /* first, since they may notify */

    if (st == ST_OK && session_txn_has_actions(s))
        st = overlap_await(s, err);
    if (st != ST_OK) {
        session_rollback_own(s);
        return st;
    }
    if (!session_txn_has_actions(s))
        return commit_txn(s, err);
    close_runs(s);
    st = s->db->hooks->begin_commit(s, err);
    if (st == ST_OK)
        st = commit_txn(s, err);
    else
        session_rollback_own(s);
    s->db->hooks->end_commit(s, st == ST_OK);
    return st;
}

void session_rollback_own(struct session *s)
{
    close_runs(s);
    if (s->txn != NULL)
        txn_rollback(s->txn);
    audit_rolled_back_to(s, 0);
    forget_txn(s);
    if (s->slots != NULL)
        s->db->hooks->end_txn(s, false);
}

static void end_txn(struct session *s, bool committed)
{
    settings_end_txn(s->settings, committed);
    deferred_end_block(&s->deferred);
    session_stats_end_txn(s, committed);
    if (s->routines.frame != NULL)
        row_numbers_trim(s->env.row_numbers);
    else
        row_numbers_clear(s->env.row_numbers);
    session_forget_savepoints(s);
    session_undo_actions(s, 0);
    s->no_writes = s->batch.may_write = false;
    s->isolation = ISOLATION_UNSET;
    s->batch.read_ts = 0;
}

/* A transaction that took long must not commit under a lease that has run out. */
static enum status commit(struct session *s, bool renews, struct err *err)
{
    enum status st = session_hold_cursors(s, err);
    bool came_through = s->txn != NULL && s->mode == TXN_READ_WRITE;

    session_end_turn(s);
    if (st == ST_OK && s->txn != NULL && renews)
        st = session_renew(s, err);
    if (st == ST_OK)
        st = session_commit_own(s, err);
    else
        session_rollback_own(s);
    if (st == ST_OK && s->notifies != NULL)
        st = s->db->hooks->commit_alone(s, err);
    end_txn(s, st == ST_OK);
    if (st == ST_OK && came_through)
        s->failed_age = 0;
    if (st == ST_OK)
        session_keep_cursors(s);
    return st;
}

enum status session_commit(struct session *s, struct err *err)
{
    return commit(s, true, err);
}

void session_rollback(struct session *s)
{
    session_rollback_own(s);
    end_txn(s, false);
}

static void forget_batch(struct session *s)
{
    s->batch = (struct batch){.first_made = s->n_made + 1};
}

enum status session_end_batch(struct session *s, struct err *err)
{
    enum status st = ST_OK;

    if (s->state == SESSION_IDLE) {
        ASSERT(!s->batch.committed || s->txn == NULL);
        if (!s->batch.committed)
            TRY(commit(s, s->txn != NULL && !session_has_only_read(s), err));
        session_end_portals(s, 0);
    }
    forget_batch(s);
    s->tries = 0;
    s->age = 0;
out:
    return st;
}

void session_drop_batch(struct session *s)
{
    forget_batch(s);
    if (s->state == SESSION_IDLE) {
        session_rollback(s);
        session_end_portals(s, 0);
    }
}

enum status session_check_alone(const struct session *s, const char *what, struct err *err)
{
    if (s->state == SESSION_IDLE && !s->batch.begun)
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_ACTIVE_SQL_TRANSACTION,
                   "%s cannot run inside a transaction block", what);
}

bool session_may_begin_again(const struct session *s)
{
    return s->state == SESSION_IN_TXN && !s->touched && !s->named && s->n_savepoints == 0;
}

enum status session_renew(struct session *s, struct err *err)
{
    /* A routine's statements keep the time of the client's. */
    if (s->as_of == 0 && s->routines.frame == NULL)
        s->env.stmt_us = current_us(s);
    return session_renew_running(s, err);
}

enum status session_renew_running(struct session *s, struct err *err)
{
    struct txn_patience how = session_patience(s);
    struct txn_schema_lease lease;
    bool followed;
    enum status st;

    if (s->as_of != 0 || session_keeps_catalog(s))
        return ST_OK;
    st = txn_schema_lease(s->db->opts.space, &how, session_uses(s), &lease, err);
    if (st != ST_OK)
        return st;
    if (lease.from != s->lease.from)
        TRY(session_follow(s, &lease, err));
    followed = lease.from != s->lease.from;
    s->lease = lease;
    TRY(bound_txn(s, err));
    if (followed) /* what it reads from now on is not to be looked for in the past */
        TRY(txn_validate(s->txn, err));
out:
    return st;
}

/* Running planned statements: alone, in a block, retried. */
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/rng.h"
#include "sql/bind/routine.h"
#include "sql/session/currvals.h"
#include "sql/session/delegation_int.h"
#include "sql/session/guest_session.h"
#include "sql/session/linked_loan.h"
#include "sql/session/loaded_tables.h"
#include "sql/session/session_cache.h"
#include "sql/session/session_hooks.h"
#include "sql/session/session_int.h"
#include "sql/session/session_mode.h"
#include "sql/session/session_past.h"
#include "sql/session/session_trigger.h"
#include "sql/session/stale_locks.h"
#include "txn/gateway/isolation.h"
#include "txn/gateway/row_locks.h"
#include "txn/run.h"

enum {
    ENTER_TRIES = 3,             /* with the rows that a plan uses; then with all */
    LEAVE_ROWS_BYTES = 16 * 1024 /* more rows than this wait for their commit with their session */
};

void planned_tag(const struct stmt *stmt, uint64_t count, char *out, size_t size)
{
    static const struct {
        char word[8];
        size_t len;
    } tags[] = {
#define PLANNED(kind, tag, has) [kind] = {tag, sizeof(tag) - 1},
#include "sql/parse/stmt_kinds.def"
    };
    size_t len = tags[stmt->kind].len, n_digits = 1;

    /* Without snprintf(), which would be 4% of the instructions of a read by key. */
    for (uint64_t rest = count; rest >= 10; rest /= 10)
        n_digits++;
    ASSERT(sizeof tags[0].word + 3 + n_digits < size);
    memcpy(out, tags[stmt->kind].word, sizeof tags[0].word);
    if (stmt->kind == STMT_INSERT) { /* where PostgreSQL once sent the oid of the row */
        out[len++] = ' ';
        out[len++] = '0';
    }
    out[len++] = ' ';
    out[len + n_digits] = '\0';
    for (; n_digits > 0; count /= 10)
        out[len + --n_digits] = (char)('0' + count % 10);
}

/* Not at login: clients install their handler of notices only once they are connected. */
static void warn_of_missing_database(struct session *s)
{
    struct err note;

    s->database_missing = false;
    err_clear(&note);
    (void)err_set(&note, ST_OK, SQLSTATE_WARNING, "database \"%s\" does not exist; using \"%s\"",
                  s->user, s->database_name);
    (void)err_hint(&note, "Create the database, or connect to \"%s\" by name.", s->database_name);
    session_pass_notice(s, &note, "WARNING");
}

enum status session_check_state(struct session *s, const struct stmt *stmt, struct err *err)
{
    if (stmt == NULL)
        return ST_OK;
    if (s->database_missing && s->sink != NULL)
        warn_of_missing_database(s);
    if (s->state != SESSION_FAILED)
        return s->stale_login.stale ? login_confirm(s, stmt, err) : ST_OK;
    if (stmt->kind == STMT_TXN && (stmt->txn->txn == TXN_COMMIT || stmt->txn->txn == TXN_ROLLBACK ||
                                   stmt->txn->txn == TXN_ROLLBACK_TO))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_IN_FAILED_SQL_TRANSACTION,
                   "current transaction is aborted, commands ignored until end of transaction "
                   "block");
}

/* A read-only transaction keeps its catalog, but each statement needs the current privileges. */
static enum status renew_for_statement(struct session *s, struct err *err)
{
    enum status st = session_renew(s, err);

    return st == ST_OK && session_keeps_catalog(s) ? session_refresh_roles(s, err) : st;
}

enum status session_catalog(struct session *s, struct err *err)
{
    enum status st;

    s->uses.all = true;
    if (s->txn != NULL)
        return s->state == SESSION_FAILED ? ST_OK : renew_for_statement(s, err);
    st = session_take_catalog(s, err);
    s->uses.all = false;
    return st;
}

void session_statement_failed(struct session *s, enum status st)
{
    const struct batch *b = &s->batch;

    if (delegation_has_stopped(s)) { /* it has not failed, but runs on another node */
        s->again_from = 0;
        session_rollback(s);
        return;
    }
    /* A statement by itself has tried often enough. */
    s->again_from =
        st == ST_ABORT && s->state == SESSION_IDLE && b->shared && !b->kept ? b->first_made : 0;
    if (s->db->errors != NULL)
        metric_add(s->db->errors, 1);
    session_keep_age(s, st);
    if (s->state == SESSION_IN_TXN)
        s->state = SESSION_FAILED;
    if (!session_keep_savepoints(s, st))
        session_rollback(s);
}

/* FOR UPDATE further inside only shows once the statement is bound. */
static bool writes_or_locks(const struct prepared *p)
{
    return stmt_changes_data(p->stmt) || p->stmt->select->locking.n > 0 ||
           (p->planned && (p->bound.locks || p->bound.calls_write));
}

/* Which kind of transaction a statement by itself wants. */
static enum txn_mode own_mode(const struct prepared *p)
{
    return writes_or_locks(p) ? TXN_READ_WRITE : TXN_READ_ONLY;
}

/* Rows that only the session has may be written at any time. */
static bool writes_temp(const struct prepared *p)
{
    return p->bound.dml != NULL && !p->bound.with_writes && p->bound.dml->table != NULL &&
           catalog_is_temp(p->bound.dml->table->id);
}

/* Outside a block the default decides; a block has been asked for its own mode. */
static bool is_read_only(const struct session *s)
{
    return s->mode == TXN_READ_ONLY || s->no_writes || !session_cluster_is_writable(s) ||
           (s->state == SESSION_IDLE && session_defaults_to_read_only(s));
}

const char *prepared_write_tag(const struct prepared *p)
{
    if (stmt_has(p->stmt, STMT_CHANGES_ROWS) || p->bound.with_writes)
        return stmt_tag(p->stmt);
    return p->bound.locks ? "SELECT FOR UPDATE" : NULL;
}

static enum status check_mode(const struct session *s, const struct prepared *p, struct err *err)
{
    const char *what;

    if (!is_read_only(s))
        return ST_OK;
    what = s->feed != NULL ? "COPY FROM" : prepared_write_tag(p);
    if (what == NULL || writes_temp(p))
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                  "cannot execute %s in a read-only transaction", what);
    return cluster_mode_explain(session_mode(s), err);
}

enum status session_check_plan(struct session *s, const struct prepared *p, struct err *err)
{
    enum status st = ST_OK;

    if (s->delegation != NULL)
        TRY(delegation_check_plan(s, p, err));
    TRY(check_mode(s, p, err));
    TRY(session_check_restored(s, p->bound.accesses, err));
    if (tenancy_may_be_limited(&s->tenancy))
        TRY(session_check_storage(s, &p->bound, err));
    if (s->routines.frame != NULL)
        TRY(routine_check_writes(session_routine_caller(s), &p->bound, err));
    if (p->bound.dml != NULL || s->loaded != NULL)
        TRY(loaded_tables_follow(s, &p->bound, err));
out:
    return st;
}

/* Under READ COMMITTED each statement of a volatile function takes a snapshot, which a read-only
 * transaction cannot do. */
static bool needs_read_write(const struct session *s, const struct bound *b)
{
    return b->locks || b->calls_write ||
           (b->calls == FUNC_VOLATILE && session_isolation(s) <= ISOLATION_READ_COMMITTED);
}

static enum status begin_own(struct session *s, struct prepared *p, tstamp age, struct err *err)
{
    const struct expr *as_of = p->stmt->kind == STMT_SELECT ? p->stmt->select->as_of : NULL;
    const struct batch *b = &s->batch;
    enum txn_mode mode = b->apart || b->reads ? own_mode(p) : TXN_READ_WRITE;
    tstamp at = b->read_ts;
    enum status st = ST_OK;

    if (as_of != NULL) {
        TRY(session_as_of(s, as_of, p->stmt->select, &at, err));
        mode = TXN_READ_ONLY;
    }
    /* Statements that share a snapshot cannot begin again when one of them meets a schema change. */
    s->uses.all |= mode == TXN_READ_ONLY && !b->apart;
    TRY(session_begin(s, mode, at, age != 0 ? age : s->age, err));
    if (b->stream && s->mode == TXN_READ_WRITE)
        txn_widen_reads(s->txn);
out:
    if (st != ST_OK && as_of != NULL)
        session_name_past(s, p->stmt->select, err);
    return st;
}

static enum status enter_block(struct session *s, const struct prepared *p, struct err *err)
{
    tstamp at;
    enum status st;

    session_thin_catalogs(s);
    st = renew_for_statement(s, err);
    if (st == ST_ABORT && session_may_begin_again(s))
        st = session_begin_again(s, err);
    TRY(st);
    if (p->stmt->kind == STMT_SELECT && p->stmt->select->as_of != NULL) {
        TRY(session_as_of(s, p->stmt->select->as_of, p->stmt->select, &at, err));
        if (at != s->as_of)
            return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                           "AS OF SYSTEM TIME in a transaction block must match the timestamp of "
                           "the transaction");
    }
out:
    return st;
}

/* A read at a time of its own, among others of a text that share a snapshot: that is opened again after it. */
static void leave_snapshot(struct session *s, const struct prepared *p)
{
    if (!s->batch.reads || s->state != SESSION_IDLE || s->txn == NULL ||
        p->stmt->kind != STMT_SELECT || p->stmt->select->as_of == NULL)
        return;
    s->batch.read_ts = txn_read_ts(s->txn);
    session_rollback_own(s);
}

static inline enum status plan_and_lock(struct session *s, struct prepared *p, tstamp age, bool own,
                                        bool *out_stale, struct err *err)
{
    enum status st;

    do { /* each of the two may move the transaction to a newer catalog */
        TRY(session_catch_up(s, err));
        TRY(session_take_snapshot(s, p, writes_or_locks(p), err));
    } while (s->catch_up.pending);
    TRY(prepared_plan(s, p, s->catalog, err));
    /* FOR UPDATE further inside only shows once the statement is bound. */
    if (own && s->mode == TXN_READ_ONLY && needs_read_write(s, &p->bound) && s->as_of == 0) {
        session_rollback_own(s);
        uses_join(&s->uses, &p->uses);
        TRY(session_begin(s, TXN_READ_WRITE, 0, age, err));
        TRY(session_take_snapshot(s, p, true, err));
        TRY(prepared_plan(s, p, s->catalog, err));
    }
    TRY(session_check_plan(s, p, err));
    *out_stale = false;
    if (s->mode != TXN_READ_WRITE)
        return ST_OK;
    if (p->bound.calls_write)
        TRY(hidden_writes_announce(s, p->stmt, err));
    TRY(session_use_tables(s, p, out_stale, err));
out:
    return st;
}

static enum status enter_once(struct session *s, struct prepared *p, tstamp age, bool *out_own,
                              struct err *err)
{
    const struct used_mark before = session_mark_used(s);
    bool stale;
    enum status st = ST_OK;

    uses_join(&s->uses, &p->uses);
    if (s->txn != NULL) {
        TRY(enter_block(s, p, err));
    } else {
        /* Of several statements the first opens the transaction that all share. */
        bool alone =
            s->batch.apart || (p->stmt->kind == STMT_SELECT && p->stmt->select->as_of != NULL);

        TRY(begin_own(s, p, age, err));
        *out_own = alone;
        s->batch.shared |= !alone;
    }
    TRY(plan_and_lock(s, p, age, *out_own, &stale, err));
    while (stale) {
        TRY(session_renew_running(s, err));
        TRY(plan_and_lock(s, p, age, *out_own, &stale, err));
        stale = stale || session_drop_stale_locks(s, p, before);
    }
    s->touched = true;
out:
    return st;
}

/* What a statement uses is known once it is planned. If a schema change has called some of it back, it asks for the lease again, and waits there. */
static enum status enter_covered(struct session *s, struct prepared *p, tstamp age, bool *out_own,
                                 struct err *err)
{
    enum status st;
    bool opens;

    leave_snapshot(s, p);
    opens = s->txn == NULL;
    for (int i = 0;; i++) {
        *out_own = s->uncovered = false;
        s->uses.all |= i == ENTER_TRIES;
        st = enter_once(s, p, age, out_own, err);
        if (st == ST_OK || !s->uncovered || i > ENTER_TRIES)
            return st;
        if (opens)
            session_rollback_own(s);
    }
}

enum status session_enter(struct session *s, struct prepared *p, const struct datum *params,
                          tstamp age, bool *out_own, struct err *err)
{
    struct given_params outer = s->given;
    enum status st;

    s->given = (struct given_params){p->types, p->declared, params,
                                     params == NULL ? 0 : p->n_params, p->variables};
    p->values = params;
    st = enter_covered(s, p, age, out_own, err);
    p->values = NULL;
    s->given = outer;
    return st;
}

/* While it runs a statement may look up more than its plan did, as pg_get_viewdef() does. Nothing may be shown that rests on rows which were called back. */
static enum status check_covered(struct session *s, struct prepared *p, struct err *err)
{
    if (!s->uses.grown)
        return ST_OK;
    s->uses.grown = false;
    if (session_covers(s, &s->uses))
        return ST_OK;
    p->uses.all = true; /* for its next attempt */
    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access: the statement uses an object that a concurrent "
                   "schema change is modifying");
}

static enum status open_in_routine(struct session *s, struct run_options *opts, struct run **out,
                                   struct err *err)
{
    enum status st;

    if (s->routines.is_guest)
        guest_adjust_run(s, opts);
    else
        session_limit_waits(s);
    st = run_open(opts, out, err);
    if (st == ST_OK)
        run_set_caller(*out, session_routine_caller(s));
    return st;
}

enum status session_open_run(struct session *s, struct prepared *p, const struct datum *params,
                             const struct stats_room *stats, struct run **out, struct err *err)
{
    struct run_options opts = {.plan = &p->plan,
                               .bound = &p->bound,
                               .catalog = p->catalog,
                               .txn = s->txn,
                               .space = s->db->opts.space,
                               .statistics = s->db->stats,
                               .mode = s->mode,
                               .params = params,
                               .env = &s->env,
                               .pool = &s->pool,
                               .spill = spill_space_usable(&s->spill),
                               .cancel = &s->cancel,
                               .deadline_mono_ns = session_deadline(s),
                               .row_seq = &s->row_seq,
                               .deferred = &s->deferred,
                               .moved = s->moved.wanted ? &s->moved : NULL,
                               .feed = p->past != NULL ? past_query_feed(p->past) : s->feed,
                               .trigger_mode = session_trigger_mode(s),
                               .read_only = is_read_only(s),
                               .in_block = s->state == SESSION_IN_TXN || s->routines.frame != NULL};

    s->run_from = p->catalog->from;
    if (p->audited != NULL)
        session_audit(s, p->audited);
    if (stats != NULL && stats->cap >= p->plan.n_nodes)
        opts.stats = stats->items;
    if (s->routines.frame != NULL)
        return open_in_routine(s, &opts, out, err);
    session_limit_waits(s);
    /* The rows of a dump, like those of a restore, include the defaults of added columns. */
    if (s->feed != NULL && !routine_bodies_are_checked(&s->env))
        txn_allow_slack(s->txn);
    return run_open(&opts, out, err);
}

uint64_t session_count_writes(struct session *s, const struct prepared *p, const struct run *run)
{
    if (!p->bound.dml->instead)
        run_count_writes(run, s->db->stats);
    return run_affected(run);
}

/* One attempt */

struct attempt {
    struct session *s;
    struct prepared *p;
    const struct datum *params;
    const struct row_out *out;
    const struct stats_room *stats;
    bool own;
    bool hold; /* rows wait for the commit */
    struct row_buffer held;
    uint64_t count;
    bool delivered; /* a row has left: no second attempt */
};

static enum status client_gone(struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE, "the client has disconnected");
}

/* Held rows are sent after the commit. A row that cannot be sent must fail the statement before. */
static enum status hold_row(struct attempt *a, const struct datum *row, struct err *err)
{
    const struct bound *b = &a->p->bound;
    enum status st = ST_OK;

    if (a->stats == NULL && (b->dml != NULL || b->with_writes || b->calls_write))
        st = session_check_encoding(a->s, row, a->p->n_cols, err);
    return st == ST_OK ? buffer_add(&a->held, row, err) : st;
}

struct watched_out {
    const struct row_out *out;
    bool refused;
};

static bool watch_row(void *arg, const struct datum *values, size_t n)
{
    struct watched_out *w = arg;

    w->refused |= !w->out->row(w->out->arg, values, n);
    return !w->refused;
}

enum status session_run_utility(struct session *s, struct prepared *p, const struct datum *params,
                                const struct row_out *out, char *tag, size_t tag_size,
                                struct err *err)
{
    struct watched_out w = {.out = out};
    enum status st =
        session_utility(s, p, params, &(struct row_out){watch_row, &w}, tag, tag_size, err);

    if (st == ST_OK)
        session_stats_count_tag(s, tag);
    return st == ST_OK && w.refused ? client_gone(err) : st;
}

/* The client is about to see this attempt. The statements of a routine have no attempts. */
static void end_retries(struct session *s)
{
    if (s->routines.frame != NULL)
        return;
    s->routines.may_retry = false;
    if (s->routines.marked || s->routines.has_locked)
        session_keep_attempt(s);
}

static enum status take_rows(struct attempt *a, struct run *run, struct err *err)
{
    const struct datum *row;
    enum status st;

    while ((st = session_next_row(a->s, a->p, run, a->count == 0 && !a->own, &row, err)) == ST_OK) {
        a->count++;
        st = check_covered(a->s, a->p, err);
        if (st != ST_OK)
            return st;
        if (a->hold) {
            st = hold_row(a, row, err);
        } else {
            st = txn_answer(a->s->txn, err);
            if (st == ST_OK) {
                if (!a->delivered)
                    end_retries(a->s);
                a->delivered = true;
                if (!a->out->row(a->out->arg, row, a->p->n_cols))
                    st = client_gone(err);
            }
        }
        if (st != ST_OK)
            return st;
    }
    /* The end tells what else was read: that no more rows are there. A commit of its own covers that. */
    if (st == ST_NOTFOUND && !(a->own && a->s->mode == TXN_READ_WRITE))
        return txn_answer(a->s->txn, err);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Errors that say nothing of any row. */
static bool tells_nothing(const struct err *err)
{
    return err != NULL && (memcmp(err->sqlstate, SQLSTATE_QUERY_CANCELED, 5) == 0 ||
                           memcmp(err->sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE, 5) == 0);
}

enum status session_next_row(struct session *s, const struct prepared *p, struct run *run,
                             bool renews, const struct datum **out, struct err *err)
{
    struct err why;
    enum status st, renewed = ST_OK;

    if (p->bound.dml == NULL && !p->bound.with_writes && !p->bound.locks && !p->bound.calls_write)
        return run_next(run, out, err);
    s->n_running++;
    st = run_next(run, out, err);
    if (st == ST_REJECT ? !tells_nothing(err) : renews && (st == ST_OK || st == ST_NOTFOUND))
        renewed = session_renew_running(s, &why);
    s->n_running--;
    if (renewed == ST_OK)
        return st;
    if (err != NULL)
        *err = why;
    return renewed;
}

enum status session_answer_error(struct session *s, enum status st, struct err *err)
{
    struct err why;

    if (st != ST_REJECT || s->txn == NULL || tells_nothing(err))
        return st;
    txn_set_deadline(s->txn, 0); /* perhaps it is why the statement failed */
    if (txn_answer(s->txn, &why) == ST_OK)
        return st;
    if (err != NULL)
        *err = why;
    return why.st;
}

static enum status attempt_once(struct attempt *a, tstamp age, struct err *err)
{
    struct session *s = a->s;
    struct uses *watching = watch_into(&s->watch, NULL);
    struct run *run = NULL;
    struct linked_loan loan;
    bool leases = false;
    enum status st = ST_OK;

    a->count = 0;
    loan.s = NULL;
    loan.before = session_mark_used(s);
    s->replans = false;
    st = session_enter(s, a->p, a->params, age, &a->own, err);
    s->n_running++;
    TRY(st);
    watch_into(&s->watch, &s->uses);
    a->hold = a->own && s->mode == TXN_READ_WRITE && a->p->n_cols > 0;
    a->held.width = a->p->n_cols; /* it has been planned now */
    leases = s->cache != NULL && a->own && session_cache_begin(s, a->p);
    if (a->p->past != NULL)
        TRY(past_query_open(a->p->past, a->params, err));
    if (a->p->tables.n_locks > 0)
        linked_loan_begin(&loan, s, a->p);
    TRY(session_open_run(s, a->p, a->params, a->stats, &run, err));
    TRY(take_rows(a, run, err));
    if (a->p->choice.candidate)
        plan_choice_executed(&a->p->choice, run_rows_examined(run), a->count + run_affected(run));
    if (a->p->bound.dml != NULL)
        a->count = session_count_writes(s, a->p, run);
out:
    run_close(run);
    linked_loan_end(&loan);
    past_query_close(a->p->past);
    watch_into(&s->watch, watching);
    if ((st == ST_OK || st == ST_REJECT) && check_covered(s, a->p, err) != ST_OK)
        st = ST_ABORT;
    st = session_answer_error(s, session_check_timeout(s, st, err), err);
    if (st == ST_OK) /* a full disk must show before the commit */
        st = buffer_flush(&a->held, err);
    if (st == ST_OK && leases)
        session_cache_lease(s, a->p);
    /* A long statement must not commit under a lease that has run out. */
    if (a->own && st == ST_OK && s->mode == TXN_READ_WRITE)
        st = session_renew(s, err);
    if (a->held.mem->used > LEAVE_ROWS_BYTES || a->held.rest != NULL)
        s->last = false;
    if (a->own && st == ST_OK)
        st = session_commit_own(s, err);
    else if (a->own)
        session_rollback_own(s);
    s->n_running--;
    return st;
}

void session_back_off(struct session *s, int attempt)
{
    int64_t now = mono_now();
    struct rng own = *s->rng; /* the client may have seeded it, so it must not advance */

    rng_seed(&own, rng_next(&own) ^ (uint64_t)now);
    mono_sleep_until(now + txn_backoff_ns(attempt, rng_next(&own)));
    session_trace_pause(&s->stats.trace, now);
}

static enum status deliver_held(struct attempt *a, struct err *err)
{
    struct arena *mem = run_pool_take(&a->s->pool);
    const struct datum *row;
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < a->held.n; i++) {
        arena_reset(mem);
        st = buffer_read(&a->held, i, mem, &row, err);
        if (st == ST_OK && !a->out->row(a->out->arg, row, a->p->n_cols))
            st = client_gone(err);
    }
    run_pool_give(&a->s->pool, mem);
    if (st != ST_OK && err != NULL)
        (void)err_context(err, "sending the result of a statement that has been committed");
    return st;
}

/* The first statement of a block has given way. REPEATABLE READ owes its client the 40001 of a row that has changed since the snapshot; a
 * deadlock, or a failure before the snapshot was taken, says nothing of that kind. */
bool session_block_may_retry(const struct session *s, const struct err *why)
{
    if (s->txn == NULL || s->mode != TXN_READ_WRITE || s->feed != NULL)
        return false;
    return txn_isolation_of(s->txn) != TXN_REPEATABLE_READ || !s->touched ||
           (why != NULL && memcmp(why->sqlstate, SQLSTATE_DEADLOCK_DETECTED, 5) == 0);
}

enum status session_run_planned(struct session *s, struct prepared *p, const struct datum *params,
                                const struct row_out *out, const struct stats_room *stats,
                                uint64_t *out_count, struct err *err)
{
    struct attempt a = {.s = s, .p = p, .params = params, .out = out, .stats = stats};
    bool alone = s->txn == NULL, first = session_may_begin_again(s);
    size_t n_notifies = session_mark_actions(s);
    struct currvals *currvals = session_currvals(s);
    struct currval_mark before;
    tstamp age = 0;
    enum status st;

    currvals_mark(currvals, &before);
    buffer_init_apart(&a.held, spill_space_usable(&s->spill), run_pool_take(&s->pool), 0);
    if (s->routines.frame == NULL) {
        s->routines.may_retry = true;
        s->write_mark = alone ? 0 : txn_write_mark(s->txn);
    }
    for (int i = 0;; i++) {
        st = attempt_once(&a, age, err);
        if (st != ST_ABORT ||
            !((s->replans && session_can_replan(s)) ||
              (first ? session_block_may_retry(s, err) : alone && a.own)) ||
            a.delivered || (s->routines.frame == NULL && !s->routines.may_retry) ||
            i + 1 >= AUTOCOMMIT_TRIES || __atomic_load_n(&s->cancel, __ATOMIC_RELAXED) ||
            (s->feed != NULL && !s->feed->again(s->feed->arg)))
            break;
        if (s->db->retries != NULL)
            metric_add(s->db->retries, 1);
        s->stats.retries++;
        age = s->mode == TXN_READ_WRITE ? s->last_age : 0;
        s->gave_way = age != 0;
        buffer_clear(&a.held);
        session_undo_actions(s, n_notifies);
        session_undo_attempt(s);
        currvals_go_back(currvals, &before);
        if (first && (st = session_begin_again(s, err)) != ST_OK)
            break;
        session_back_off(s, i);
    }
    currvals_release(currvals, &before);
    end_retries(s);
    if (st == ST_OK && a.hold)
        st = deliver_held(&a, err);
    *out_count = a.count;
    buffer_clear(&a.held);
    run_pool_give(&s->pool, a.held.mem);
    return st;
}

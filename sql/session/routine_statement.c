/* Runs the SQL statements of a routine inside the transaction of the client's statement. */
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "sql/bind/portable.h"
#include "sql/bind/routine.h"
#include "sql/limits.h"
#include "sql/session/called_routines.h"
#include "sql/session/currvals.h"
#include "sql/session/linked_loan.h"
#include "sql/session/routine_frame.h"
#include "sql/session/stale_locks.h"
#include "txn/gateway/row_locks.h"

/* The transaction */

static bool writes(const struct prepared *p)
{
    return !stmt_is_planned(p->stmt) || stmt_changes_data(p->stmt) || p->stmt->locks;
}

static bool is_nested(const struct session *s)
{
    return s->routines.frame->caller != NULL;
}

/* L1: a volatile routine takes a snapshot for each statement, as the client's statements do. */
static enum status take_snapshot(struct session *s, const struct prepared *p, struct err *err)
{
    const struct routine_frame *frame = s->routines.frame;

    if (frame->read_only || s->mode == TXN_READ_ONLY)
        return ST_OK;
    if (frame->caller == NULL || txn_isolation_of(s->txn) == TXN_READ_COMMITTED)
        return session_take_snapshot(s, p, stmt_is_planned(p->stmt) && writes(p), err);
    return writes(p) ? txn_validate(s->txn, err) : ST_OK;
}

enum status routine_begin_statement(struct session *s, const struct prepared *p, struct err *err)
{
    enum status st = ST_OK;

    if (s->routines.notices.n > 0)
        routine_flush_notices(s);
    s->uses.all = true;
    session_reset_sequence_demand(s);
    session_thin_catalogs(s);
    TRY(session_renew(s, err));
    do { /* each of the two may move the transaction to a newer catalog */
        TRY(is_nested(s) ? session_catch_up_nested(s, err) : session_catch_up(s, err));
        TRY(take_snapshot(s, p, err));
    } while (s->catch_up.pending && (!is_nested(s) || session_can_catch_up_nested(s)));
    if (!stmt_is_planned(p->stmt))
        TRY(session_check_caught_up(s, NULL, err));
    s->touched = true;
    s->env.stmt_us = s->routines.frame->stmt_us;
out:
    return st;
}

void routine_end_statement(struct session *s)
{
    const struct routine_frame *frame = s->routines.frame;

    s->env.stmt_us = frame->stmt_us;
    session_follow_roles(s);
    if (s->txn == NULL) /* a COMMIT in a procedure has failed */
        return;
    txn_view_use(s->txn, frame->view);
    if (frame->read_only)
        txn_snapshot_use(s->txn, frame->snapshot);
}

/* Plans */

static bool is_in_use(const struct prepared *p)
{
    return p->refs > 1;
}

static struct prepared *take_statement(struct session *s, const struct pl_request *request)
{
    const struct stmt *stmt = request->stmt;
    struct prepared *p = request->plan != NULL ? *request->plan : NULL;

    if (p == NULL) {
        p = xmalloc(sizeof *p);
        prepared_init(s, p, stmt->kind == STMT_CALL ? stmt->call->query : stmt,
                      request->plan != NULL ? &s->routines.cached_bytes : &s->pool.held);
        arena_count(&p->ast_mem, SESSION_OBJECT_BYTES);
        p->text = request->text;
        p->pins_literals = request->pins_literals;
        if (request->plan == NULL)
            return p;
        *request->plan = p;
    }
    p->refs++;
    return p;
}

static enum status refuse_in_guest(const char *tag, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                   "a function cannot execute %s while existing rows are indexed or checked", tag);
}

static enum status check_plan(struct session *s, const struct prepared *p, bool *out_stale,
                              struct err *err)
{
    const struct bound *b = &p->bound;
    enum status st;

    if (p->past != NULL || (p->stmt->kind == STMT_SELECT && p->stmt->select->as_of != NULL)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "AS OF SYSTEM TIME is not supported in a function");
        return err_hint(err, "Add it to the query that calls the function.");
    }
    if (s->routines.frame->read_only && (b->dml != NULL || b->with_writes || b->locks))
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "%s is not allowed in a non-volatile function", prepared_write_tag(p));
    if (s->routines.is_guest && (b->dml != NULL || b->with_writes || b->locks))
        return refuse_in_guest(prepared_write_tag(p), err);
    TRY(session_check_caught_up(s, b, err));
    TRY(session_check_plan(s, p, err));
    *out_stale = false;
    if (s->mode == TXN_READ_WRITE)
        TRY(session_use_tables(s, p, out_stale, err));
out:
    return st;
}

static enum status plan_once(struct session *s, struct prepared *p,
                             const struct pl_request *request, const struct datum *values,
                             struct err *err)
{
    enum status st;

    if (request->plan != NULL && p->refs > 2) { /* an outer call runs it too */
        st = prepared_reuse(s, p, err);
    } else {
        if (request->variables == NULL) { /* the client's CALL */
            p->types = s->given.types;
            p->declared = s->given.declared;
            p->n_params = s->given.n;
        }
        p->variables = request->variables;
        p->values = values;
        st = prepared_plan(s, p, s->catalog, err);
        p->variables = NULL;
        p->values = NULL;
    }
    return st;
}

enum status routine_plan(struct session *s, struct prepared *p, const struct pl_request *request,
                         const struct datum *values, struct err *err)
{
    const struct used_mark before = session_mark_used(s);
    bool stale, has_waited = false;
    enum status st;

    do {
        TRY(plan_once(s, p, request, values, err));
        TRY(check_plan(s, p, &stale, err));
        stale = stale || (has_waited && session_drop_stale_locks(s, p, before));
        has_waited = true;
        if (stale)
            TRY(routine_begin_statement(s, p, err));
    } while (stale);
out:
    return st;
}

static enum status begin_unplanned(struct session *s, const struct pl_request *request,
                                   struct err *err)
{
    const struct stmt *stmt = request->stmt;
    struct prepared described = {.stmt = stmt->kind == STMT_CALL ? stmt->call->query : stmt,
                                 .text = request->text};

    return routine_begin_statement(s, &described, err);
}

enum status routine_start(struct session *s, const struct pl_request *request,
                          struct prepared **out, struct err *err)
{
    struct prepared *cached = request->plan != NULL ? *request->plan : NULL;
    enum status st =
        cached != NULL ? routine_begin_statement(s, cached, err) : begin_unplanned(s, request, err);

    if (st != ST_OK)
        return st;
    /* L6: a plan that an outer call is running is never replaced in place. */
    if (cached != NULL && is_in_use(cached) &&
        (cached->choice.is_custom || !prepared_is_current(s, cached, s->catalog))) {
        prepared_unref(cached);
        *request->plan = NULL;
    }
    *out = take_statement(s, request);
    return ST_OK;
}

static bool is_current_expression(const struct session *s, const struct prepared *plan)
{
    const struct bound *b = &plan->bound;
    const struct query *q = b->query;

    return prepared_is_current(s, plan, s->catalog) && q != NULL && q->kind == QUERY_SELECT &&
           q->n_targets == 1 && q->from == NULL && q->n_where == 0 && !q->grouped &&
           q->n_windows == 0 && q->target_calls.n == 0 && q->limit == NULL && q->offset == NULL &&
           b->n_subqueries == 0 && b->n_withs == 0 && !plan->choice.is_custom;
}

const struct bx *routine_expression(void *session, const struct prepared *plan)
{
    const struct bound *b = &plan->bound;

    if (!is_current_expression(session, plan))
        return NULL;
    for (const struct routine *r = b->routines; r != NULL; r = r->next) {
        if (r->value == NULL)
            return NULL;
        session_note_called(session, r->object);
    }
    n_unportable += plan->is_unportable;
    return b->query->targets[0];
}

static enum status run_expression(struct session *s, struct prepared *p, const struct datum *values,
                                  struct arena *mem, struct datum *out, struct err *err)
{
    const struct datum *row;
    struct run *run = NULL;
    bool stale;
    enum status st;

    TRY(prepared_reuse(s, p, err));
    TRY(check_plan(s, p, &stale, err));
    if (stale) /* the caller runs it as a statement, which is planned again */
        return ST_NOTFOUND;
    TRY(session_open_run(s, p, values, NULL, &run, err));
    if (!p->plan.views)
        run_set_view(run, s->routines.frame->view);
    *out = datum_null(p->cols[0].type);
    while ((st = session_next_row(s, p, run, true, &row, err)) == ST_OK) {
        if (!row[0].null)
            *out = datum_copy(&row[0], mem);
        TRY(limit_memory(mem, err));
    }
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    run_close(run);
    return st;
}

enum status routine_evaluate(void *session, struct prepared *plan, const struct datum *values,
                             struct arena *mem, struct datum *out, struct err *err)
{
    struct session *s = session;
    enum status st;

    if (!is_current_expression(s, plan) || plan->choice.candidate)
        return ST_NOTFOUND;
    plan->refs++;                               /* L6 */
    TRY(routine_begin_statement(s, plan, err)); /* may move to a newer catalog */
    session_follow_roles(s);
    st = prepared_is_current(s, plan, s->catalog) ? run_expression(s, plan, values, mem, out, err)
                                                  : ST_NOTFOUND;
out:
    prepared_unref(plan);
    routine_end_statement(s);
    return st;
}

/* Statements with a plan */

struct record_field *routine_columns(const struct column_desc *cols, size_t n, struct arena *mem)
{
    struct record_field *fields = arena_alloc(mem, (n + 1) * sizeof *fields);

    for (size_t i = 0; i < n; i++)
        fields[i] = (struct record_field){arena_copy(mem, bytes_str(cols[i].name)), cols[i].typmod,
                                          datum_null(cols[i].type), cols[i].decl};
    return fields;
}

enum status routine_run_plan(struct session *s, struct prepared *p,
                             const struct pl_request *request, struct pl_sink *sink,
                             struct err *err)
{
    const struct datum *row;
    struct run *run = NULL;
    enum status st = ST_OK;

    sink->count = 0;
    if (prepared_returns_rows(s, p))
        TRY(sink->columns(sink, routine_columns(p->cols, p->n_cols, request->mem), p->n_cols, err));
    TRY(session_open_run(s, p, request->values, NULL, &run, err));
    if (!p->plan.views)
        run_set_view(run, s->routines.frame->view);
    run_limit_locks(run, sink->limit);
    while ((st = session_next_row(s, p, run, sink->count == 0, &row, err)) == ST_OK) {
        TRY(sink->row(sink, row, err));
        if (++sink->count == sink->limit && !p->plan.writes)
            break;
    }
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    if (p->choice.candidate)
        plan_choice_executed(&p->choice, run_rows_examined(run), sink->count + run_affected(run));
    if (p->bound.dml != NULL)
        sink->count = session_count_writes(s, p, run);
out:
    run_close(run);
    return st;
}

static enum status attempt_planned(struct session *s, const struct pl_request *request,
                                   struct pl_sink *sink, struct err *err)
{
    struct linked_loan loan = {.before = session_mark_used(s)};
    struct prepared *p = NULL;
    enum status st = ST_OK;

    TRY(routine_start(s, request, &p, err));
    TRY(routine_plan(s, p, request, request->values, err));
    if (p->tables.n_locks > 0)
        linked_loan_begin(&loan, s, p);
    s->routines.frame->attempt = sink;
    s->routines.frame->write_mark = txn_write_mark(s->txn);
    TRY(routine_run_plan(s, p, request, sink, err));
out:
    linked_loan_end(&loan);
    prepared_unref(p);
    return st;
}

/* T38: a statement that has waited for a partition starts again. */
static enum status execute_planned(struct session *s, const struct pl_request *request,
                                   struct pl_sink *sink, struct err *err)
{
    struct currvals *currvals = session_currvals(s);
    struct currval_mark before;
    bool again;
    enum status st;

    currvals_mark(currvals, &before);
    do {
        currvals_go_back(currvals, &before);
        s->replans = false;
        st = attempt_planned(s, request, sink, err);
        again = st == ST_ABORT && s->replans && session_can_replan(s) &&
                !MUTATED(table_routine_not_replanned);
        s->routines.frame->attempt = NULL;
    } while (again);
    currvals_release(currvals, &before);
    return st;
}

/* Other statements */

bool sink_adapter_row(void *adapter, const struct datum *values, size_t n)
{
    struct sink_adapter *a = adapter;

    (void)n;
    a->st = a->sink->row(a->sink, values, &a->why);
    a->sink->count++;
    return a->st == ST_OK;
}

enum status sink_adapter_outcome(const struct sink_adapter *a, enum status st, struct err *err)
{
    if (a->st == ST_OK)
        return st;
    *err = a->why;
    return a->st;
}

static enum status check_utility(const struct session *s, const struct pl_request *request,
                                 struct err *err)
{
    const struct stmt *stmt = request->stmt;

    if (stmt->kind == STMT_TXN) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      request->dynamic ? "EXECUTE of transaction commands is not implemented"
                                       : "unsupported transaction command in PL/pgSQL");
        return err_hint(err, "Use a block with an EXCEPTION clause instead of a savepoint.");
    }
    if (stmt_has(stmt, STMT_CLIENT_ONLY) || session_is_restore_ddl(stmt)) {
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "%s cannot be executed from a function",
                      stmt->kind == STMT_COPY ? "COPY" : "this statement");
        return err_hint(err, "Send it from the client.");
    }
    if (s->routines.frame->read_only)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "%s is not allowed in a non-volatile function", stmt_tag(stmt));
    if (s->routines.is_guest && stmt->kind != STMT_CALL)
        return refuse_in_guest(stmt_tag(stmt), err);
    if (s->env.user->on_behalf != NULL && stmt->kind != STMT_CALL)
        return err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_PRIVILEGE,
                       "cannot execute %s while acting as the owner of a table", stmt_tag(stmt));
    if (s->mode == TXN_READ_ONLY && stmt_has(stmt, STMT_IS_SCHEMA_CHANGE))
        return err_set(err, ST_REJECT, SQLSTATE_READ_ONLY_SQL_TRANSACTION,
                       "cannot execute %s in a read-only transaction", stmt_tag(stmt));
    return ST_OK;
}

/* Not inlined: its frame is large, and recursive calls do not pass through it. */
static __attribute__((noinline)) enum status execute_utility(struct session *s,
                                                             const struct pl_request *request,
                                                             struct pl_sink *sink, struct err *err)
{
    struct sink_adapter adapter = {.sink = sink};
    struct column_desc *cols;
    struct prepared p;
    char tag[64] = "";
    size_t n;
    enum status st = ST_OK;

    prepared_init(s, &p, request->stmt, &s->pool.held);
    p.text = request->text;
    p.variables = request->variables;
    sink->count = 0;
    s->last = false;
    if (p.stmt->kind != STMT_SET) /* SET TRANSACTION must come before the first snapshot */
        TRY(routine_begin_statement(s, &p, err));
    TRY(utility_columns(s, p.stmt, request->mem, &cols, &n, err));
    if (cols != NULL)
        TRY(sink->columns(sink, routine_columns(cols, n, request->mem), n, err));
    st = session_utility(s, &p, request->values, &(struct row_out){sink_adapter_row, &adapter}, tag,
                         sizeof tag, err);
    TRY(sink_adapter_outcome(&adapter, st, err));
    if (cols == NULL && strrchr(tag, ' ') != NULL) /* "SELECT 5" of CREATE TABLE AS */
        sink->count = strtoull(strrchr(tag, ' '), NULL, 10);
out:
    prepared_fini(&p);
    return st;
}

enum status routine_execute(void *session, const struct pl_request *request, struct pl_sink *sink,
                            struct err *err)
{
    struct session *s = session;
    enum status st = ST_OK;

    if (stmt_is_planned(request->stmt)) {
        TRY(execute_planned(s, request, sink, err));
    } else {
        TRY(check_utility(s, request, err));
        TRY(request->stmt->kind == STMT_CALL ? routine_run_call(s, request, sink, err)
                                             : execute_utility(s, request, sink, err));
    }
out:
    routine_end_statement(s);
    return st;
}

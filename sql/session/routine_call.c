/* DO and CALL: their transaction and its retries, and COMMIT and ROLLBACK inside them. */
#include "base/reason.h"
#include "sql/bind/routine.h"
#include "sql/catalog/function.h"
#include "sql/limits.h"
#include "sql/plpgsql/plpgsql.h"
#include "sql/session/currvals.h"
#include "sql/session/delegation_int.h"
#include "sql/session/routine_frame.h"

/* One DO or CALL, from a client or a routine */

struct arguments {
    struct pl_sink sink;
    struct arena *mem;
    struct datum *values;
};

static enum status skip_columns(struct pl_sink *sink, struct record_field *columns, size_t n,
                                struct err *err)
{
    (void)sink, (void)columns, (void)n, (void)err;
    return ST_OK;
}

static struct datum *values_of(const struct datum *record, struct arena *mem, size_t *out_n)
{
    const struct record_field *fields = record_fields(record, mem, out_n);
    struct datum *values = arena_alloc(mem, (*out_n + 1) * sizeof *values);

    for (size_t i = 0; i < *out_n; i++)
        values[i] = fields[i].value;
    return values;
}

static enum status keep_arguments(struct pl_sink *sink, const struct datum *row, struct err *err)
{
    struct arguments *args = (struct arguments *)sink;
    struct datum record = datum_copy(&row[0], args->mem);
    size_t n;

    args->values = values_of(&record, args->mem, &n);
    return limit_memory(args->mem, err);
}

static enum status send_outputs(const struct routine *r, struct row_buffer *results,
                                struct arena *mem, struct pl_sink *sink, struct err *err)
{
    struct record_field *columns;
    size_t n;
    enum status st = ST_OK;

    if (r->object->function->returns_void)
        return ST_OK;
    if (results->n == 0 || results->first.rows[0]->null)
        return err_set(err, ST_REJECT, SQLSTATE_NULL_VALUE_NOT_ALLOWED,
                       "procedure %s returned no row for its output parameters", r->func.name);
    columns = record_fields(&r->blank, mem, &n);
    for (size_t i = 0; i < n; i++)
        columns[i].name = arena_copy(mem, columns[i].name);
    TRY(sink->columns(sink, columns, n, err));
    TRY(sink->row(sink, values_of(results->first.rows[0], results->mem, &n), err));
    sink->count = 1;
out:
    return st;
}

static enum status run_procedure(struct session *s, const struct pl_request *request,
                                 bool may_commit, struct pl_sink *sink, struct err *err)
{
    struct arena *mem = run_pool_take(&s->pool);
    struct arguments args = {.sink = {.columns = skip_columns, .row = keep_arguments}, .mem = mem};
    struct prepared *p = NULL;
    const struct routine *r;
    struct row_buffer results;
    struct routine_frame frame;
    enum status st = ST_OK;

    TRY(routine_start(s, request, &p, err));
    TRY(routine_plan(s, p, request, NULL, err));
    r = p->bound.procedure->func.func->routine;
    if (r->failure != NULL) {
        *err = *r->failure;
        TRY(ST_REJECT);
    }
    if (sink->procedure != NULL)
        TRY(sink->procedure(sink, p->bound.procedure, err));
    TRY(routine_run_plan(s, p, request, &args.sink, err));
    buffer_init_apart(&results, NULL, mem, 1);
    st = routine_enter(s, &frame, r->object, NULL, err);
    /* The role and the settings of a frame belong to one transaction. */
    frame.may_commit = may_commit && !frame.changed_role && frame.n_overrides == 0;
    if (st == ST_OK)
        st = pl_call(routine_cache(s),
                     &(struct pl_call){p->catalog, r, args.values, &results, NULL}, err);
    routine_leave(s, st);
    if (st == ST_OK)
        st = send_outputs(r, &results, request->mem, sink, err);
out:
    prepared_unref(p);
    run_pool_give(&s->pool, mem);
    return st;
}

enum status routine_run_call(struct session *s, const struct pl_request *request,
                             struct pl_sink *sink, struct err *err)
{
    bool may_commit = s->routines.frame->may_commit && !request->dynamic;
    struct routine_frame frame;
    enum status st;

    sink->count = 0;
    if (request->stmt->call->body == NULL)
        return run_procedure(s, request, may_commit, sink, err);
    st = routine_enter(s, &frame, NULL, NULL, err);
    frame.may_commit = may_commit;
    if (st == ST_OK)
        st = pl_run_block(routine_cache(s), request->stmt->call->body, err);
    routine_leave(s, st);
    return st;
}

/* COMMIT and ROLLBACK */

/* The loops that are running keep their remaining rows, as cursors WITH HOLD do. */
static enum status hold_loops(struct session *s, struct err *err)
{
    enum status st = ST_OK;

    for (struct portal *p = s->portals; st == ST_OK && p != NULL; p = p->next) {
        if (!p->pinned || p->made == 0)
            continue;
        if (p->prepared->stmt->kind != STMT_SELECT || stmt_changes_data(p->prepared->stmt))
            return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                           "cannot end the transaction inside a loop over a statement that is not "
                           "a read-only query");
        st = portal_hold(s, p, err);
        if (st == ST_OK)
            p->made = 0;
    }
    return st;
}

enum status routine_end_transaction(void *session, const struct txn_stmt *how, struct err *err)
{
    struct session *s = session;
    enum isolation level = s->isolation;
    bool read_only = s->no_writes;
    enum status st = ST_OK;

    if (!s->routines.frame->may_commit) {
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_TRANSACTION_TERMINATION,
                      "invalid transaction termination");
        return err_hint(err, "Only a procedure or DO block that is sent by itself, outside a "
                             "transaction block, can end its transaction.");
    }
    if (s->n_savepoints > 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_TRANSACTION_TERMINATION,
                       "cannot %s while a subtransaction is active",
                       how->txn == TXN_COMMIT ? "commit" : "roll back");
    TRY(delegation_keep_here(s, err));
    TRY(hold_loops(s, err));
    if (how->txn == TXN_COMMIT)
        st = session_commit(s, err);
    else
        session_rollback(s);
    s->routines.marked = false; /* the settings have no marks any more */
    TRY(st);
    s->batch.kept = true; /* L4: the statement cannot run again */
    s->has_committed_part |= how->txn == TXN_COMMIT;
    session_keep_attempt(s);
    session_end_portals(s, 0);
    s->isolation = how->chain ? level : ISOLATION_UNSET;
    s->no_writes = how->chain && read_only;
    s->uses.all = true;
    TRY(session_begin(s, TXN_READ_WRITE, 0, 0, err));
    routine_end_statement(s);
out:
    return st;
}

/* The client's DO or CALL */

/* Holds the output row until the transaction has committed. */
struct call_result {
    struct pl_sink sink;
    struct session *s;
    struct prepared *p;
    struct arena *mem;
    struct datum *row; /* NULL: there is none */
};

static void set_columns(struct prepared *p, const struct record_field *columns, size_t n)
{
    arena_reset(&p->plan_mem);
    p->cols = arena_zalloc(&p->plan_mem, (n + 1) * sizeof *p->cols);
    p->n_cols = n;
    for (size_t i = 0; i < n; i++) {
        p->cols[i].name =
            arena_strndup(&p->plan_mem, (const char *)columns[i].name.ptr, columns[i].name.len);
        p->cols[i].type = columns[i].value.type;
        p->cols[i].typmod = -1;
    }
}

static struct record_field *outputs_of(const struct bx *call, struct arena *mem, size_t *out_n)
{
    const struct routine *r = call->func.func->routine;

    *out_n = 0;
    return r->failure != NULL || r->blank.null ? NULL : record_fields(&r->blank, mem, out_n);
}

/* A prepared CALL has been described to the client. */
static enum status check_outputs(struct pl_sink *sink, const struct bx *call, struct err *err)
{
    struct call_result *result = (struct call_result *)sink;
    struct prepared *p = result->p;
    size_t n;
    const struct record_field *columns = outputs_of(call, result->mem, &n);
    bool same = n == p->n_cols;

    if (p == &result->s->simple) {
        set_columns(p, columns, n);
        return ST_OK;
    }
    for (size_t i = 0; same && i < n; i++)
        same = columns[i].value.type == p->cols[i].type;
    return same ? ST_OK
                : err_set_for(err, REASON_RESULT_TYPE_CHANGED, ST_REJECT,
                              SQLSTATE_FEATURE_NOT_SUPPORTED,
                              "cached plan must not change result type");
}

static enum status hold_row(struct pl_sink *sink, const struct datum *values, struct err *err)
{
    struct call_result *result = (struct call_result *)sink;
    size_t n = result->p->n_cols;

    result->row = arena_alloc(result->mem, n * sizeof *result->row);
    for (size_t i = 0; i < n; i++)
        result->row[i] = datum_copy(&values[i], result->mem);
    return session_check_encoding(result->s, result->row, n, err);
}

static enum status attempt(struct call_result *result, const struct datum *params, bool alone,
                           tstamp age, struct err *err)
{
    struct session *s = result->s;
    const struct pl_request request = {
        .stmt = result->p->stmt, .text = result->p->text, .values = params, .mem = result->mem};
    struct routine_frame frame;
    enum status st;

    s->uses.all = true;
    TRY(alone                      ? session_begin(s, TXN_READ_WRITE, 0, age, err)
        : s->state == SESSION_IDLE ? session_join_batch(s, err)
                                   : ST_OK);
    TRY(session_catalog(s, err));
    st = routine_enter(s, &frame, NULL, NULL, err);
    frame.may_commit = alone;
    if (st == ST_OK)
        st = routine_run_call(s, &request, &result->sink, err);
    routine_leave(s, st);
    st = session_answer_error(s, session_check_timeout(s, st, err), err);
    if (st == ST_OK && !alone)
        st = txn_answer(s->txn, err);
    if (st == ST_OK && alone) {
        st = session_commit(s, err);
        s->routines.marked = false; /* the settings have no marks any more */
    }
out:
    return st;
}

static enum status prepare_retry(struct session *s, bool alone, int n_tries, struct err *err)
{
    if (s->db->retries != NULL)
        metric_add(s->db->retries, 1);
    s->stats.retries++;
    s->gave_way = true;
    session_undo_attempt(s);
    s->routines.notices.n = 0;
    if (alone)
        session_rollback(s);
    else if (session_begin_again(s, err) != ST_OK)
        return err->st;
    session_back_off(s, n_tries);
    return ST_OK;
}

enum status session_call(struct session *s, struct prepared *p, const struct datum *params,
                         const struct row_out *out, struct err *err)
{
    struct call_result result = {
        .sink = {.columns = skip_columns, .row = hold_row, .procedure = check_outputs},
        .s = s,
        .p = p,
        .mem = run_pool_take(&s->pool)};
    bool alone = s->state == SESSION_IDLE && s->txn == NULL && s->batch.apart;
    bool first = session_may_begin_again(s);
    uint64_t n_portals = s->n_made_portals;
    struct currval_mark before;
    struct err why;
    enum status st = ST_OK;

    currvals_mark(session_currvals(s), &before);
    s->last = false;
    s->routines.may_retry = true;
    for (int i = 0; st == ST_OK; i++) {
        st = attempt(&result, params, alone, i == 0 ? s->age : s->last_age, &why);
        if (st != ST_ABORT || !s->routines.may_retry || i + 1 >= AUTOCOMMIT_TRIES ||
            !(alone || (first && !s->named && session_block_may_retry(s, &why))) ||
            limit_time(&s->env, NULL) != ST_OK)
            break;
        session_end_portals(s, n_portals);
        currvals_go_back(session_currvals(s), &before);
        st = prepare_retry(s, alone, i, &why);
    }
    currvals_release(session_currvals(s), &before);
    session_keep_attempt(s);
    s->batch.kept |= alone;
    if (st != ST_OK && err != NULL)
        *err = why;
    if (st == ST_OK && result.row != NULL)
        (void)out->row(out->arg, result.row, p->n_cols); /* the caller notices a refusal */
    run_pool_give(&s->pool, result.mem);
    return st;
}

enum status session_describe_call(struct session *s, struct prepared *p, struct err *err)
{
    struct prepared query;
    struct record_field *columns;
    size_t n;
    enum status st;

    prepared_init(s, &query, p->stmt->call->query, &s->pool.held);
    query.types = p->types;
    query.declared = p->declared;
    query.n_params = p->n_params;
    st = prepared_plan(s, &query, s->catalog, err);
    if (st == ST_OK) {
        columns = outputs_of(query.bound.procedure, &query.plan_mem, &n);
        if (n > 0)
            set_columns(p, columns, n);
    }
    prepared_fini(&query);
    return st;
}

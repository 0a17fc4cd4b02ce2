/* The cursors and FOR loops of routines. Each is a portal of the session. */
#include <stdio.h>

#include "sql/limits.h"
#include "sql/session/current_of.h"
#include "sql/session/routine_frame.h"

static enum status open_portal(struct session *s, const char *name, struct portal **out,
                               struct err *err)
{
    char generated[48];

    if (name != NULL && portal_find(s, name) != NULL)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_CURSOR, "cursor \"%s\" already in use",
                       name);
    while (name == NULL) {
        (void)snprintf(generated, sizeof generated, "<unnamed portal %llu>",
                       (unsigned long long)++s->routines.n_unnamed);
        name = portal_find(s, generated) == NULL ? generated : NULL;
    }
    return portal_open(s, name, out, err);
}

/* The variables may change while the cursor is read. */
static enum status keep_values(struct portal *p, const struct pl_request *request, struct err *err)
{
    enum status st = ST_OK;

    p->params = arena_alloc(&p->mem, (request->n_values + 1) * sizeof *p->params);
    for (unsigned i = 0; st == ST_OK && i < request->n_values; i++) {
        p->params[i] = request->is_used(request->variables->arg, i)
                           ? datum_copy(&request->values[i], &p->mem)
                           : datum_null(request->values[i].type);
        st = limit_memory(&p->mem, err);
    }
    return st;
}

/* A query is read as its rows are fetched. */
static enum status start_query(struct session *s, struct portal *p,
                               const struct pl_request *request,
                               const struct pl_cursor_options *options, struct err *err)
{
    struct prepared *q = p->prepared;
    const struct routine_frame *frame = s->routines.frame;
    enum status st = ST_OK;

    if (!prepared_is_current(s, q, s->catalog)) /* tells which variables it reads */
        TRY(routine_plan(s, q, request, NULL, err));
    if (options->name != NULL || !options->for_loop) {
        q->variables = request->variables;
        st = prepared_add_key(s, q, err);
        q->variables = NULL;
        TRY(st);
    }
    TRY(keep_values(p, request, err));
    TRY(routine_plan(s, q, request, p->params, err));
    portal_set_scroll(p, options->scroll);
    /* A loop of a function that is not volatile ends before the caller's view does. */
    p->view = frame->view != 0 && options->for_loop ? 0 : txn_view_open(s->txn);
    p->batches =
        options->for_loop && options->name == NULL && q->bound.impure && !frame->may_commit;
    p->n_moved = s->moved.n;
    if (q->n_hidden > 0)
        moved_want(&s->moved, s->pool.budget, &s->in_portals);
    p->row_width = q->n_cols;
    portal_enter(s, p);
    st = session_open_run(s, q, p->params, NULL, &p->run, err);
    if (st == ST_OK)
        run_set_view(p->run, p->view != 0 ? p->view : frame->view);
    portal_leave(s, p, st);
out:
    return st;
}

struct kept_result {
    struct pl_sink sink;
    struct portal *portal;
};

static enum status keep_columns(struct pl_sink *sink, struct record_field *columns, size_t n,
                                struct err *err)
{
    struct portal *p = ((struct kept_result *)sink)->portal;
    struct prepared *q = p->prepared;

    (void)err;
    q->cols = arena_zalloc(&q->plan_mem, (n + 1) * sizeof *q->cols);
    p->row_width = q->n_cols = n;
    for (size_t i = 0; i < n; i++) {
        q->cols[i].name =
            arena_strndup(&q->plan_mem, (const char *)columns[i].name.ptr, columns[i].name.len);
        q->cols[i].type = columns[i].value.type;
        q->cols[i].typmod = columns[i].typmod;
    }
    return ST_OK;
}

static enum status keep_row(struct pl_sink *sink, const struct datum *values, struct err *err)
{
    struct portal *p = ((struct kept_result *)sink)->portal;

    return portal_keep_row(p, values, p->row_width, err);
}

/* Any other statement runs to its end first. */
static enum status keep_result(struct session *s, struct portal *p,
                               const struct pl_request *request, struct err *err)
{
    struct kept_result kept = {.sink = {.columns = keep_columns, .row = keep_row}, .portal = p};
    enum status st;

    if (request->stmt->kind == STMT_CALL) /* it could end the transaction, and the portal */
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_DEFINITION,
                       "cannot open DO or CALL as cursor");
    p->keeps = p->scroll = p->active = true;
    st = routine_execute(s, request, &kept.sink, err);
    p->active = false;
    if (st == ST_OK && p->prepared->cols == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_DEFINITION,
                       "cannot open a statement that returns no rows as cursor");
    return st;
}

/* Only a loop over a written query uses the cached plan. Other cursors may outlive the routine or
 * their text, so they parse a copy. */
enum status routine_open(void *session, const struct pl_request *request,
                         const struct pl_cursor_options *options, struct pl_cursor *out,
                         struct err *err)
{
    struct session *s = session;
    bool is_query = request->stmt->kind == STMT_SELECT && !stmt_changes_data(request->stmt);
    struct pl_request own = *request;
    struct prepared *q = NULL;
    struct portal *p = NULL;
    enum status st = ST_OK;

    if (is_query && options->for_loop && options->name == NULL && request->plan != NULL) {
        TRY(routine_start(s, request, &q, err));
    } else {
        own.plan = NULL;
        TRY(prepared_parse(s, request->text, &q, err));
        TRY(routine_begin_statement(s, q, err));
    }
    TRY(open_portal(s, options->name, &p, err));
    p->prepared = q;
    p->begun = true;
    p->pinned = options->for_loop;
    TRY(is_query ? start_query(s, p, &own, options, err) : keep_result(s, p, request, err));
    *out = (struct pl_cursor){p, p->name, routine_columns(q->cols, q->n_cols, request->mem),
                              q->n_cols};
out:
    if (st != ST_OK && p != NULL)
        portal_close(s, p);
    else if (st != ST_OK)
        prepared_unref(q);
    routine_end_statement(s);
    return st;
}

/* PostgreSQL fetches the rows of FOR over a query in batches, unless the loop can commit. That
 * shows in which rows are locked, and in when volatile functions run. */
static enum status prepare_next(struct session *s, struct portal *p, struct err *err)
{
    enum { FIRST_BATCH = 10, NEXT_BATCH = 50 };

    if (p->batches && p->run != NULL && p->at == p->n_read)
        return portal_read_ahead(s, p, p->n_read == 0 ? FIRST_BATCH : NEXT_BATCH, err);
    portal_expect_rows(p, 1);
    return ST_OK;
}

enum status routine_next(void *session, struct portal *portal, const struct datum **out,
                         struct err *err)
{
    struct session *s = session;
    enum status st;

    if (portal->failed || portal->ended)
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "portal \"%s\" cannot be run", portal->name);
    portal_enter(s, portal);
    if (portal->view == 0)
        txn_view_use(s->txn, s->routines.frame->view);
    st = prepare_next(s, portal, err);
    if (st == ST_OK)
        st = portal_next(s, portal, out, err);
    portal_leave(s, portal, st == ST_NOTFOUND ? ST_OK : st);
    routine_end_statement(s);
    return st;
}

void routine_close(void *session, struct portal *portal)
{
    portal_close(session, portal);
    routine_end_statement(session);
}

enum status routine_fetch(void *session, const struct fetch_stmt *fetch, struct arena *mem,
                          struct pl_sink *sink, struct err *err)
{
    struct session *s = session;
    const struct portal *p = portal_find(s, fetch->name);
    struct sink_adapter adapter = {.sink = sink};
    char tag[64];
    enum status st = ST_OK;

    if (p != NULL && !p->begun) /* its columns are not certain yet */
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "portal \"%s\" cannot be run", fetch->name);
    if (p != NULL && p->row_width != p->prepared->n_cols)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_STATE,
                       "portal \"%s\" is not a cursor", fetch->name);
    if (p != NULL)
        TRY(sink->columns(sink, routine_columns(p->prepared->cols, p->row_width, mem), p->row_width,
                          err));
    st = session_fetch(s, fetch, &(struct row_out){sink_adapter_row, &adapter}, tag, sizeof tag,
                       err);
    TRY(sink_adapter_outcome(&adapter, st, err));
    sink->count = strtoull(strchr(tag, ' '), NULL, 10);
out:
    routine_end_statement(s);
    return st;
}

enum status routine_close_named(void *session, const char *name, struct err *err)
{
    enum status st = session_close_cursor(session, name, err);

    routine_end_statement(session);
    return st;
}

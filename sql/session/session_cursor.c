/*
 * Portals that are read bit by bit, by Execute or by FETCH: DECLARE makes a portal as Bind does.
 *
 * A plan only runs forwards. A cursor that may go back keeps the rows that it has read; one that PostgreSQL lets go back without
 * being asked for it keeps none until it does: then its query runs again, through the same view of the same transaction, and so
 * gives the same rows.
 */
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "sql/exec/exec_spill.h"
#include "sql/limits.h"
#include "sql/session/current_of.h"
#include "sql/session/restriction.h"
#include "sql/session/session_int.h"
#include "sql/session/session_quota.h"

/* Rows */

enum status portal_keep_row(struct portal *p, const struct datum *values, size_t n, struct err *err)
{
    enum status st;

    p->rows.width = n;
    st = buffer_add(&p->rows, values, err);
    p->n_read += st == ST_OK;
    return st;
}

enum status portal_kept_row(struct portal *p, uint64_t number, const struct datum **out,
                            struct err *err)
{
    ASSERT(number > p->n_lost);
    arena_reset(&p->read_mem);
    return buffer_read(&p->rows, number - p->n_lost - 1, &p->read_mem, out, err);
}

bool portal_reads(const struct portal *p)
{
    const struct stmt *stmt = p->prepared->stmt;

    return stmt != NULL && stmt->kind == STMT_SELECT && !stmt_changes_data(stmt) &&
           (p->declared != NULL || !p->prepared->planned || !p->prepared->bound.calls_write);
}

enum status portal_start(struct session *s, struct portal *p, struct err *err)
{
    bool own;
    enum status st = ST_OK;

    s->uses.all = true;
    TRY(session_enter(s, p->prepared, p->params, 0, &own, err));
    s->uses.all = true; /* nobody watches what it looks up */
    p->snapshot = txn_snapshot_ts(s->txn);
    p->row_width = p->prepared->n_cols;
    TRY(session_open_run(s, p->prepared, p->params, NULL, &p->run, err));
    if (p->view != 0)
        run_set_view(p->run, p->view);
    p->begun = true;
out:
    return st;
}

/* One more row of the run. */
static enum status read_row(struct session *s, struct portal *p, const struct datum **out,
                            struct err *err)
{
    enum status st = ST_OK;

    TRY(limit_memory(&p->mem, err)); /* the session's other portals may hold too much */
    if (p->run != NULL && tenancy_may_be_limited(&s->tenancy)) /* its functions may write */
        TRY(session_check_storage(s, &p->prepared->bound, err));
    st = p->run == NULL ? ST_NOTFOUND : session_next_row(s, p->prepared, p->run, true, out, err);
    if (st == ST_NOTFOUND && p->run != NULL) {
        run_close(p->run);
        p->run = NULL;
        st = txn_answer(s->txn, err);
        return st == ST_OK ? ST_NOTFOUND : st;
    }
    if (st != ST_OK)
        return st == ST_NOTFOUND ? st : session_answer_error(s, st, err);
    TRY(txn_answer(s->txn, err));
    if (!p->keeps) {
        p->n_lost = ++p->n_read;
        p->hand = *out;
        return ST_OK;
    }
    st = portal_keep_row(p, *out, p->row_width + p->prepared->n_hidden, err);
out:
    return st;
}

enum status portal_next(struct session *s, struct portal *p, const struct datum **out,
                        struct err *err)
{
    enum status st = ST_OK;

    if (p->at > p->n_read)
        return ST_NOTFOUND;
    if (p->at < p->n_read)
        st = portal_kept_row(p, p->at + 1, out, err);
    else
        st = read_row(s, p, out, err);
    if (st == ST_OK || st == ST_NOTFOUND)
        p->at++;
    return st;
}

void portal_expect_rows(struct portal *p, uint64_t rows)
{
    if (p->run != NULL)
        run_expect_rows(p->run, rows >= FETCH_ALL / 2 ? 0 : rows);
}

enum status portal_read_ahead(struct session *s, struct portal *p, uint64_t rows, struct err *err)
{
    const struct datum *row;
    enum status st = ST_OK;

    ASSERT(p->at == p->n_read);
    buffer_clear(&p->rows);
    p->n_lost = p->n_read;
    p->keeps = true;
    for (; st == ST_OK && rows > 0; rows--) {
        portal_expect_rows(p, rows);
        st = read_row(s, p, &row, err);
    }
    return st == ST_NOTFOUND ? ST_OK : st;
}

void portal_enter(struct session *s, struct portal *p)
{
    if (s->txn != NULL) {
        txn_view_use(s->txn, p->view);
        if (p->snapshot == 0)
            p->snapshot = txn_snapshot_ts(s->txn);
        else
            txn_snapshot_use(s->txn, p->snapshot);
        if (!s->routines.is_guest)
            session_limit_waits(s);
    }
    if (p->run != NULL) {
        run_set_deadline(p->run, session_deadline(s));
        run_set_caller(p->run, session_routine_caller(s));
    }
    p->active = true;
    /* While it runs, what it holds outside arenas is as bounded as that of any statement. */
    s->in_portals -= p->suspended_bytes;
    p->suspended_bytes = 0;
}

static size_t uncounted_bytes(const struct portal *p)
{
    return (p->run != NULL ? run_uncounted_bytes(p->run) : 0) + spill_cache_max(p->rows.rest) +
           spill_cache_max(p->rows.offsets);
}

void portal_count_memory(struct session *s, struct portal *p)
{
    s->in_portals -= p->suspended_bytes;
    p->suspended_bytes = uncounted_bytes(p);
    /* Reading ahead only saves time, so it gets no more than half of the budget. */
    if (p->run != NULL && s->in_portals + p->suspended_bytes > arena_spill_budget(&p->mem) / 2) {
        run_stop_read_ahead(p->run);
        p->suspended_bytes = uncounted_bytes(p);
    }
    s->in_portals += p->suspended_bytes;
}

void portal_leave(struct session *s, struct portal *p, enum status st)
{
    p->active = false;
    if (s->txn != NULL)
        txn_view_use(s->txn, 0);
    if (st != ST_OK) {
        run_close(p->run);
        p->run = NULL;
        p->failed = true;
    }
    portal_count_memory(s, p);
}

/* From now on all rows are kept; those that were lost are read again. */
static enum status keep_all(struct session *s, struct portal *p, struct err *err)
{
    uint64_t n = p->n_read;
    const struct datum *row;
    enum status st = ST_OK;

    p->keeps = true;
    if (p->n_lost == 0)
        return ST_OK;
    ASSERT(p->n_lost == n);
    run_close(p->run);
    p->run = NULL;
    p->n_read = p->n_lost = 0;
    TRY(session_open_run(s, p->prepared, p->params, NULL, &p->run, err));
    while (st == ST_OK && p->n_read < n)
        st = read_row(s, p, &row, err);
    if (st == ST_NOTFOUND)
        st = err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR,
                     "the query of cursor \"%s\" returned fewer rows than before", p->name);
out:
    return st;
}

/* FETCH and MOVE */

struct travel {
    struct session *s;
    struct portal *p;
    const struct row_out *out; /* NULL: MOVE */
    uint64_t n;                /* rows shown, or passed */
};

static enum status show(struct travel *t, const struct datum *row, struct err *err)
{
    t->n++;
    if (t->out == NULL || t->out->row(t->out->arg, row, t->p->row_width))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE, "the client has disconnected");
}

/* The row at hand, which is kept. */
static enum status show_kept(struct travel *t, struct err *err)
{
    const struct datum *row = NULL;
    enum status st = t->out == NULL ? ST_OK : portal_kept_row(t->p, t->p->at, &row, err);

    return st == ST_OK ? show(t, row, err) : st;
}

static enum status may_go_back(struct travel *t, struct err *err)
{
    if (t->p->scroll)
        return keep_all(t->s, t->p, err);
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cursor can only scan forward");
    return err == NULL ? ST_REJECT
                       : err_hint(err, "Declare it with SCROLL option to enable backward scan.");
}

static enum status forward(struct travel *t, int64_t count, struct err *err)
{
    const struct datum *row;
    enum status st = ST_OK;

    for (int64_t i = 0; i < count; i++) {
        portal_expect_rows(t->p, (uint64_t)(count - i));
        st = portal_next(t->s, t->p, &row, err);
        if (st == ST_NOTFOUND)
            return ST_OK;
        TRY(st);
        TRY(show(t, row, err));
    }
out:
    return st;
}

static enum status backward(struct travel *t, int64_t count, struct err *err)
{
    struct portal *p = t->p;
    enum status st = ST_OK;

    if (t->out == NULL && count == FETCH_ALL && p->at == 0)
        return ST_OK;
    TRY(may_go_back(t, err));
    for (int64_t i = 0; i < count && p->at > 0; i++) {
        p->at--;
        if (p->at > 0)
            TRY(show_kept(t, err));
    }
out:
    return st;
}

/* The row at hand once more. */
static enum status stay(struct travel *t, struct err *err)
{
    struct portal *p = t->p;
    enum status st = ST_OK;

    if (p->at == 0 || p->at > p->n_read)
        return ST_OK;
    if (t->out != NULL)
        TRY(may_go_back(t, err));
    st = show_kept(t, err);
out:
    return st;
}

/* So many rows on, or back, of which only the last one is shown. */
static enum status jump(struct travel *t, int64_t by, struct err *err)
{
    struct travel silent = {.s = t->s, .p = t->p};
    enum status st = ST_OK;

    if (by == 0)
        return stay(t, err);
    if (by > 0) {
        TRY(forward(&silent, by - 1, err));
        return forward(t, 1, err);
    }
    TRY(backward(&silent, -by - 1, err));
    st = backward(t, 1, err);
out:
    return st;
}

static enum status jump_to(struct travel *t, int64_t number, struct err *err)
{
    struct travel silent = {.s = t->s, .p = t->p};
    struct portal *p = t->p;
    enum status st = ST_OK;

    if (number < 0) {
        TRY(forward(&silent, FETCH_ALL, err));
        return jump(t, number, err);
    }
    if (p->at > 0 && (uint64_t)number <= p->at) {
        TRY(may_go_back(t, err));
        p->at = number == 0 ? 0 : (uint64_t)number - 1;
    }
    if (number > 0)
        st = jump(t, number - (int64_t)p->at, err);
out:
    return st;
}

static enum status travel(struct travel *t, const struct fetch_stmt *f, struct err *err)
{
    int64_t count = f->way == FETCH_BACKWARD ? -f->count : f->count;

    if (f->way == FETCH_ABSOLUTE)
        return jump_to(t, count, err);
    if (f->way == FETCH_RELATIVE)
        return jump(t, count, err);
    if (count == 0)
        return stay(t, err);
    return count > 0 ? forward(t, count, err) : backward(t, -count, err);
}

enum status portal_missing(const char *name, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_NAME, "cursor \"%s\" does not exist",
                   name);
}

/* A retry closes the cursors that its attempt has opened, but cannot move older ones back. */
static void note_cursor_changed(struct session *s, const struct portal *p)
{
    s->batch.kept |= p->made == 0;
    if (s->routines.marked && p->made <= s->routines.n_made_portals)
        session_forbid_retry(s);
}

enum status session_fetch(struct session *s, const struct fetch_stmt *t, const struct row_out *out,
                          char *tag, size_t size, struct err *err)
{
    struct portal *p = portal_find(s, t->name);
    struct travel way = {.s = s, .p = p, .out = t->move ? NULL : out};
    enum status st;

    if (p == NULL)
        return portal_missing(t->name, err);
    if (p->failed || p->active || p == s->running || (!p->begun && !portal_reads(p)))
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "portal \"%s\" cannot be run", t->name);
    note_cursor_changed(s, p);
    p->done = false;
    TRY(s->txn == NULL ? ST_OK : session_renew(s, err));
    portal_enter(s, p);
    st = p->begun ? ST_OK : portal_start(s, p, err);
    if (st == ST_OK)
        st = travel(&way, t, err);
    portal_leave(s, p, st);
    (void)snprintf(tag, size, "%s %llu", t->move ? "MOVE" : "FETCH", (unsigned long long)way.n);
out:
    return st;
}

enum status session_close_cursor(struct session *s, const char *name, struct err *err)
{
    struct portal *p = name == NULL ? s->portals : portal_find(s, name);

    if (name != NULL && p == NULL)
        return portal_missing(name, err);
    if (name != NULL && p->pinned)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_STATE,
                       "cannot drop pinned portal \"%s\"", name);
    if (name != NULL && (p == s->running || p->active))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_STATE,
                       "cannot drop active portal \"%s\"", name);
    for (struct portal *next; p != NULL; p = next) {
        next = name == NULL ? p->next : NULL;
        if (p == s->running || p->active || p->pinned || restriction_hides(s, p))
            continue;
        note_cursor_changed(s, p);
        portal_close(s, p);
    }
    return ST_OK;
}

/* DECLARE */

/* What a cursor that locks its rows must not be. */
static enum status check_locks(const struct declare_stmt *d, bool locks, struct err *err)
{
    const char *what = d->hold                      ? "Holdable"
                       : d->scroll == CURSOR_SCROLL ? "Scrollable"
                       : d->insensitive             ? "Insensitive"
                                                    : NULL;

    if (!locks || what == NULL)
        return ST_OK;
    if (d->hold || d->scroll == CURSOR_SCROLL)
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "DECLARE %s ... FOR UPDATE is not supported",
                      d->hold ? "CURSOR WITH HOLD" : "SCROLL CURSOR");
    else
        (void)err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_DEFINITION,
                      "DECLARE INSENSITIVE CURSOR ... FOR UPDATE is not valid");
    return err == NULL ? ST_REJECT : err_detail(err, "%s cursors must be READ ONLY.", what);
}

/* The query as a statement of its own, which lives as long as the cursor. */
static enum status make_query(struct session *s, const struct prepared *by, struct prepared **out,
                              struct err *err)
{
    const struct declare_stmt *d = by->stmt->declare;
    struct stmt select = {.kind = STMT_SELECT, .select = d->select};
    size_t end = by->stmt->begin + by->stmt->len;
    char *text = xmalloc(end - d->query_at + 1);
    enum status st = ST_OK;

    memcpy(text, d->text.ptr + d->query_at, end - d->query_at);
    text[end - d->query_at] = 0;
    if (stmt_changes_data(&select))
        st = err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                     "DECLARE CURSOR must not contain data-modifying statements in WITH");
    else if ((size_t)by->stmt->max_param > by->n_params)
        st = err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_PARAMETER, "there is no parameter $%d",
                     by->stmt->max_param);
    if (st == ST_OK) {
        st = prepared_new(s, d->name, text, by->declared, by->n_params, out, err);
        if (st != ST_OK && err != NULL && err->position > 0)
            err->position += d->query_pos - 1;
    }
    free(text);
    return st;
}

void portal_set_scroll(struct portal *p, enum cursor_scroll scroll)
{
    const struct prepared *q = p->prepared;
    bool back = !q->bound.locks && plan_goes_back(&q->plan);

    p->scroll = scroll == CURSOR_SCROLL || (scroll == CURSOR_SCROLL_UNSET && back);
    p->keeps = p->scroll && (!back || q->bound.impure);
}

static void describe(struct portal *p, const struct declare_stmt *d)
{
    const struct prepared *q = p->prepared;

    p->declared = arena_strndup(&p->mem, (const char *)d->text.ptr, d->text.len);
    portal_set_scroll(p, d->scroll);
    p->hold = d->hold;
    p->binary = d->binary;
    for (size_t i = 0; i < q->n_cols; i++)
        q->cols[i].binary = d->binary;
}

enum status session_declare(struct session *s, const struct prepared *by,
                            const struct datum *params, struct err *err)
{
    const struct declare_stmt *d = by->stmt->declare;
    struct prepared *query;
    struct portal *p = NULL;
    enum status st = ST_OK;

    if (!d->hold && !session_in_block(s))
        return err_set(err, ST_REJECT, SQLSTATE_NO_ACTIVE_SQL_TRANSACTION,
                       "DECLARE CURSOR can only be used in transaction blocks");
    TRY(session_catalog(s, err));
    TRY(make_query(s, by, &query, err));
    st = check_locks(d, query->bound.locks, err);
    if (st == ST_OK && !d->hold)
        st = prepared_add_key(s, query, err);
    if (st == ST_OK)
        st = portal_open(s, d->name, &p, err);
    if (st != ST_OK) {
        prepared_unref(query);
        goto out;
    }
    p->prepared = query;
    describe(p, d);
    st = portal_keep_params(p, params, by->n_params, err);
    if (st != ST_OK) {
        portal_close(s, p);
        goto out;
    }
    p->view = s->txn != NULL ? txn_view_open(s->txn) : TXN_VIEW_EMPTY;
    p->n_moved = s->moved.n;
    if (query->n_hidden > 0)
        moved_want(&s->moved, s->pool.budget, &s->in_portals);
    portal_enter(s, p);
    st = portal_start(s, p, err);
    portal_leave(s, p, st);
out:
    return st;
}

/* WITH HOLD */

static bool to_be_held(const struct portal *p)
{
    return p->hold && p->made != 0 && !p->ended && !p->failed;
}

static enum status hold(struct session *s, struct portal *p, struct err *err)
{
    const struct datum *row;
    enum status st = ST_OK;

    if (p->scroll)
        TRY(keep_all(s, p, err));
    p->keeps = true;
    portal_expect_rows(p, FETCH_ALL);
    while (st == ST_OK)
        st = read_row(s, p, &row, err);
    if (st == ST_NOTFOUND)
        st = buffer_flush(&p->rows, err);
out:
    return st;
}

enum status portal_hold(struct session *s, struct portal *p, struct err *err)
{
    enum status st;

    portal_enter(s, p);
    st = hold(s, p, err);
    portal_leave(s, p, st);
    return st;
}

enum status session_hold_cursors(struct session *s, struct err *err)
{
    enum status st = ST_OK;

    for (struct portal *p = s->portals; st == ST_OK && p != NULL; p = p->next) {
        if (!to_be_held(p))
            continue;
        s->last = false; /* whether they stay is known when the commit is */
        st = portal_hold(s, p, err);
    }
    return st;
}

void session_keep_cursors(struct session *s)
{
    for (struct portal *p = s->portals; p != NULL; p = p->next)
        if (to_be_held(p))
            p->made = 0;
}

/* Others that ask */

struct table_use {
    const struct catalog *now;
    const char *altered; /* name of the table whose definition the statement was about, or NULL */
    const struct table *lost;
};

static bool find_lost(void *arg, const struct plan *scan)
{
    struct table_use *u = arg;
    const struct table *was = scan->scan.rte->table;
    const struct table *is = catalog_table_by_id(u->now, was->id);

    if (table_index_by_id(is, scan->scan.index->id) == NULL ||
        (u->altered != NULL && is->version != was->version && strcmp(u->altered, was->name) == 0))
        u->lost = was;
    return u->lost == NULL;
}

enum status session_check_unused(struct session *s, const struct stmt *by, struct err *err)
{
    struct table_use u = {.now = s->catalog};

    if (by->kind == STMT_ALTER_TABLE)
        u.altered = by->alter_table->table.name;

    for (const struct portal *p = s->portals; u.lost == NULL && p != NULL; p = p->next)
        if (p->run != NULL || (p->declared != NULL && p->made != 0 && !p->ended && !p->failed))
            (void)plan_each_scan(&p->prepared->plan, &p->prepared->bound, find_lost, &u);
    if (u.lost == NULL)
        return session_check_callers(s, by, err);
    return err_set(err, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                   "cannot %s \"%s\" because it is being used by active queries in this session",
                   by->kind == STMT_TRUNCATE ? "TRUNCATE" : stmt_tag(by), u.lost->name);
}

void session_each_cursor(void *session, void (*fn)(void *fn_arg, const struct func_cursor *c),
                         void *fn_arg)
{
    const struct session *s = session;

    for (const struct portal *p = s->portals; p != NULL; p = p->next) {
        struct func_cursor c = {.name = p->name,
                                .statement = p->declared != NULL ? p->declared : p->prepared->text,
                                .hold = p->hold,
                                .binary = p->binary,
                                .scroll = p->scroll,
                                .made_us = p->made_us};

        if (!p->ended && p->name[0] != 0 && !restriction_hides(s, p))
            fn(fn_arg, &c);
    }
}

/* The extended protocol: prepared statements, portals, and the transaction that ends at Sync. */
#include <stdlib.h>

#include "base/check.h"
#include "sql/limits.h"
#include "sql/parse/fingerprint.h"
#include "sql/session/currvals.h"
#include "sql/session/restriction.h"
#include "sql/session/session_cache.h"
#include "sql/session/session_int.h"
#include "sql/session/session_route.h"
#include "txn/admin/shown.h"

/* Extended protocol */

static enum status fail(struct session *s, enum status st, struct err *err)
{
    st = session_check_timeout(s, st, err);
    if (st != ST_OK) {
        s->stats.trace.next_parent = (struct traceparent){0};
        session_name_types(s, err);
        session_log_denied(s, err);
        session_statement_failed(s, st);
        if (err != NULL)
            overlap_note_error(s, err);
    }
    s->sink = NULL;
    return st;
}

/* Like fail(), for a step before the statement runs. waited_ns is cluster_wait_ns() at the step's
 * start, or INT64_MAX if the step starts no statement_timeout of its own. */
static enum status fail_early(struct session *s, int64_t waited_ns, enum status st, struct err *err)
{
    if (st != ST_OK)
        session_objectives_refuse(s, cluster_wait_ns(&thread_time) - waited_ns, st, err);
    return fail(s, st, err);
}

/* Publishes the statement. session_start_clock() has just read the time, unless a transaction is
 * open or a value has fixed its start. */
static void show_work(struct session *s, const char *text)
{
    const bool is_fresh = s->txn == NULL && !s->clock_read;

    activity_work(s->activity, text, is_fresh ? s->env.stmt_us : 0);
}

enum status session_prepare(struct session *s, const char *name, const char *text,
                            const enum sql_type *param_types, size_t n_params, struct err *err)
{
    int64_t planned_ns = thread_time.ns[TIME_PLANNING];
    int64_t waited_ns = cluster_wait_ns(&thread_time);
    struct prepared *p;
    enum status st = ST_OK;

    session_start_call(s, NULL);
    session_start_clock(s);
    show_work(s, text);
    if (name[0] == 0)
        (void)session_drop_prepared(s, name,
                                    NULL); /* also if the new text is none; mostly there is none */
    if (tenancy_may_be_limited(&s->tenancy))
        TRY(session_check_parsing(s, text, err));
    TRY(prepared_new(s, name, text, param_types, n_params, &p, err));
    if ((st = session_check_early_time(s, err)) != ST_OK) {
        prepared_unref(p);
        goto out;
    }
    p->planning_ns = thread_time.ns[TIME_PLANNING] - planned_ns;
    TRY(session_add_prepared(s, p, err));
out:
    return fail_early(s, waited_ns, st, err);
}

static enum status find_statement(struct session *s, const char *name, struct prepared **out,
                                  struct err *err)
{
    *out = prepared_find(s, name);
    s->batch.unnamed |= name[0] == 0;
    if (*out != NULL)
        return ST_OK;
    if (name[0] == 0)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_SQL_STATEMENT_NAME,
                       "unnamed prepared statement does not exist");
    return err_set(err, ST_REJECT, SQLSTATE_INVALID_SQL_STATEMENT_NAME,
                   "prepared statement \"%s\" does not exist", name);
}

/* The columns as the client is told of them now: they must stay so. */
static void remember_shown(struct prepared *p)
{
    if (p->shown_types != NULL || !stmt_is_planned(p->stmt))
        return;
    p->shown_types = xcalloc(p->n_cols + 1, sizeof *p->shown_types);
    p->n_shown = p->n_cols;
    for (size_t i = 0; i < p->n_cols; i++)
        p->shown_types[i] = p->cols[i].type;
}

static enum status describe(struct session *s, struct prepared *p,
                            const struct column_desc **out_cols, size_t *out_n, struct err *err)
{
    enum status st = ST_OK;

    if (!stmt_is_planned(p->stmt) && (p->stmt == NULL || p->stmt->kind != STMT_CALL)) {
        struct column_desc *cols;

        TRY(utility_columns(s, p->stmt, &p->plan_mem, &cols, out_n, err));
        *out_cols = cols;
        return ST_OK;
    }
    remember_shown(p);
    *out_cols = p->cols;
    *out_n = p->n_cols;
out:
    return st;
}

enum status session_describe(struct session *s, const char *name, const enum sql_type **out_params,
                             size_t *out_n_params, const struct column_desc **out_cols,
                             size_t *out_n_cols, struct err *err)
{
    struct prepared *p;
    enum status st = ST_OK;

    s->has_committed_part = false; /* an error from here on belongs to the next statement */
    TRY(find_statement(s, name, &p, err));
    session_set_early_time(s); /* the caller converts the values of a Bind next */
    for (size_t i = 0; i < p->n_params; i++)
        if (type_user_id(p->types[i]) != 0)
            TRY(session_catalog(s, err)); /* the client's labels are read by it */
    TRY(describe(s, p, out_cols, out_n_cols, err));
    *out_params = p->types;
    *out_n_params = p->n_params;
out:
    return fail_early(s, INT64_MAX, st, err);
}
static struct portal **portal_at(struct session *s, const char *name)
{
    struct portal **at = &s->portals;

    while (*at != NULL && strcmp((*at)->name, name) != 0)
        at = &(*at)->next;
    return at;
}

static void close_view(struct session *s, struct portal *p)
{
    if (s->txn != NULL && p->view != 0)
        txn_view_close(s->txn, p->view);
    p->view = 0;
}

struct portal *portal_find(struct session *s, const char *name)
{
    struct portal *p = *portal_at(s, name);

    return p == NULL || p->ended || restriction_hides(s, p) ? NULL : p;
}

static void reuse(struct session *s, struct portal *p)
{
    struct portal was;

    run_close(p->run);
    close_view(s, p);
    prepared_unref(p->prepared);
    buffer_clear(&p->rows);
    s->in_portals -= p->suspended_bytes;
    arena_trim(&p->rows_mem);
    arena_trim(&p->read_mem);
    arena_trim(&p->mem);
    was = *p;
    *p = (struct portal){.next = was.next,
                         .name = was.name,
                         .mem = was.mem,
                         .rows_mem = was.rows_mem,
                         .read_mem = was.read_mem};
}

enum status portal_open(struct session *s, const char *name, struct portal **out, struct err *err)
{
    struct portal *p = *portal_at(s, name);

    if (p != NULL && name[0] != 0 && !p->ended)
        return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_CURSOR, "cursor \"%s\" already exists",
                       name);
    if (p == NULL) {
        p = xcalloc(1, sizeof *p);
        arena_init_shared(&p->mem, s->pool.budget, &s->in_portals);
        arena_init_shared(&p->rows_mem, s->pool.budget, &s->in_portals);
        arena_init_shared(&p->read_mem, s->pool.budget, &s->in_portals);
        p->name = xstrdup(name);
        p->next = s->portals;
        s->portals = p;
    } else {
        reuse(s, p);
    }
    if (name[0] != 0)
        arena_count(&p->mem, SESSION_OBJECT_BYTES + strlen(name));
    buffer_init_apart(&p->rows, spill_space_usable(&s->spill), &p->rows_mem, 0);
    p->made = ++s->n_made_portals;
    p->made_us = s->env.stmt_us;
    *out = p;
    return ST_OK;
}

enum status portal_keep_params(struct portal *p, const struct datum *params, size_t n,
                               struct err *err)
{
    p->params = arena_alloc(&p->mem, (n + 1) * sizeof *p->params);
    if (n == 0 && p->name[0] == 0) /* CLOSE must get through when the budget is used up */
        return ST_OK;
    for (size_t i = 0; i < n; i++) {
        p->params[i] = datum_copy(&params[i], &p->mem);
        if (limit_memory(&p->mem, err) != ST_OK)
            return ST_REJECT;
    }
    return limit_memory(&p->mem, err);
}

enum status session_bind(struct session *s, const char *portal, const char *statement,
                         const struct datum *params, size_t n_params, struct err *err)
{
    struct prepared *p;
    struct portal *q = NULL;
    enum status st = ST_OK;

    TRY(find_statement(s, statement, &p, err));
    TRY(session_check_state(s, p->stmt, err));
    TRY(session_check_early_time(s, err));
    if (n_params != p->n_params) {
        st = err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                     "bind message supplies %zu parameters, but prepared statement \"%s\" requires "
                     "%zu",
                     n_params, statement, p->n_params);
        goto out;
    }
    TRY(portal_open(s, portal, &q, err));
    s->batch.used = true;
    q->prepared = p;
    p->refs++;
    if (p->stmt != NULL && p->stmt->kind == STMT_SELECT)
        q->view = s->txn != NULL ? txn_view_open(s->txn) : TXN_VIEW_EMPTY;
    st = portal_keep_params(q, params, n_params, err);
    if (st != ST_OK)
        portal_close(s, q);
out:
    return fail_early(s, INT64_MAX, st, err);
}

static enum status find_portal(struct session *s, const char *name, struct portal **out,
                               struct err *err)
{
    struct portal *p = *portal_at(s, name);

    /* One that ended with its block's failure is still there until ROLLBACK. */
    if (p == NULL || (p->ended && s->state != SESSION_FAILED))
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_CURSOR_NAME, "portal \"%s\" does not exist",
                       name);
    *out = p;
    return ST_OK;
}

enum status session_describe_portal(struct session *s, const char *portal,
                                    const struct column_desc **out_cols, size_t *out_n_cols,
                                    struct err *err)
{
    struct portal *p;
    enum status st = ST_OK;

    TRY(find_portal(s, portal, &p, err));
    TRY(describe(s, p->prepared, out_cols, out_n_cols, err));
out:
    return fail(s, st, err);
}

/* Execution */

static bool sink_row(void *arg, const struct datum *values, size_t n)
{
    struct session *s = arg;

    return session_row_is_encodable(s, values, n) &&
           (s->sink->row == NULL || s->sink->row(s->sink->arg, values, n));
}

/* The tag of one Execute counts the rows that it has shown, if there are any to show. */
static void set_tag(struct portal *p, uint64_t count)
{
    if (stmt_is_planned(p->prepared->stmt))
        planned_tag(p->prepared->stmt, count, p->tag, sizeof p->tag);
}

static enum status run_whole(struct session *s, struct portal *p, const struct row_out *out,
                             struct err *err)
{
    uint64_t count;
    enum status st;

    if (!stmt_is_planned(p->prepared->stmt))
        return session_run_utility(s, p->prepared, p->params, out, p->tag, sizeof p->tag, err);
    st = session_run_planned(s, p->prepared, p->params, out, NULL, &count, err);
    if (st != ST_OK)
        return st;
    set_tag(p, count);
    s->stats.rows = (int64_t)count;
    if (p->prepared->wants_hints && s->as_of == 0)
        session_route_executed(s, p->prepared, p->params);
    return ST_OK;
}

static enum status fetch(struct session *s, struct portal *p, uint64_t max_rows,
                         const struct sql_sink *sink, bool *out_suspended, struct err *err)
{
    const struct datum *row;
    uint64_t n = 0;
    enum status st = ST_OK;

    for (; n < max_rows; n++) {
        portal_expect_rows(p, max_rows - n);
        st = portal_next(s, p, &row, err);
        if (st == ST_NOTFOUND)
            break;
        TRY(st);
        TRY(session_check_encoding(s, row, p->row_width, err));
        if (sink->row != NULL && !sink->row(sink->arg, row, p->row_width))
            return err_set(err, ST_REJECT, SQLSTATE_CONNECTION_FAILURE,
                           "the client has disconnected");
    }
    st = ST_OK;
    *out_suspended = n == max_rows;
    p->done = !*out_suspended;
    set_tag(p, n);
    s->stats.rows = (int64_t)n;
out:
    return st;
}

/* Rows on their way into a portal, and why one did not get there. */
struct keeping {
    struct portal *portal;
    enum status st;
    struct err why;
};

static bool keep_row(void *arg, const struct datum *values, size_t n)
{
    struct keeping *k = arg;

    k->portal->row_width = n;
    k->st = portal_keep_row(k->portal, values, n, &k->why);
    return k->st == ST_OK;
}

/* The statement runs to its end at once, and its rows wait. */
static enum status run_and_keep(struct session *s, struct portal *p, struct err *err)
{
    struct keeping k = {.portal = p};
    enum status st = run_whole(s, p, &(struct row_out){keep_row, &k}, err);

    if (k.st != ST_OK && err != NULL)
        *err = k.why;
    return k.st != ST_OK ? k.st : st;
}

static enum status execute_limited(struct session *s, struct portal *p, uint64_t max_rows,
                                   const struct sql_sink *sink, bool *out_suspended,
                                   struct err *err)
{
    enum status st = ST_OK;

    if (!p->begun)
        TRY(portal_reads(p) ? portal_start(s, p, err) : run_and_keep(s, p, err));
    p->begun = true;
    TRY(fetch(s, p, max_rows, sink, out_suspended, err));
out:
    return st;
}

static enum status execute(struct session *s, struct portal *p, uint64_t max_rows,
                           const struct sql_sink *sink, bool *out_suspended, struct err *err)
{
    struct row_out out = {sink_row, s};
    bool rows = prepared_returns_rows(s, p->prepared);
    enum status st = ST_OK;

    if (p->failed || (p->done && !rows))
        return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                       "portal \"%s\" cannot be run", p->name);
    if (p->done) {
        set_tag(p, 0); /* a second Execute finds no more rows */
        return ST_OK;
    }
    /* Writers of any role wait for the messages of a cache (RL4). */
    if (tenancy_may_be_limited(&s->tenancy) && !session_cache_is_message(s, p->prepared->text))
        TRY(session_check_quotas(s, p->prepared->stmt, err));
    if (s->db->statements != NULL)
        metric_add(s->db->statements, 1);
    if (p->begun || (max_rows > 0 && rows))
        return execute_limited(s, p, max_rows == 0 ? UINT64_MAX : max_rows, sink, out_suspended,
                               err);
    TRY(session_encoding_outcome(s, run_whole(s, p, &out, err), err));
    p->done = true;
out:
    return st;
}

/* Whose transaction a statement belongs to depends on what the client has sent behind it. */
static void join_batch(struct session *s, uint64_t max_rows, enum session_next next)
{
    if (next != SESSION_NEXT_SYNC)
        s->batch.several = true;
    if (next == SESSION_NEXT_WAITS && max_rows > 0 && s->txn == NULL)
        s->batch.stream = true;
    s->batch.apart = next == SESSION_NEXT_SYNC && s->txn == NULL;
}

static enum status run_portal(struct session *s, struct portal *p, uint64_t max_rows,
                              const struct sql_sink *sink, bool *out_suspended, struct err *err)
{
    enum status st;

    portal_enter(s, p);
    st = execute(s, p, max_rows, sink, out_suspended, err);
    portal_leave(s, p, st);
    if ((p->done && !p->scroll) || p->failed)
        close_view(s, p);
    return st;
}

enum status session_execute(struct session *s, const char *portal, uint64_t max_rows,
                            enum session_next next, const struct sql_sink *sink,
                            bool *out_suspended, struct err *err)
{
    struct portal *p;
    enum status st = ST_OK;

    session_start_call(s, sink);
    session_start_clock(s);
    *out_suspended = false;
    TRY(find_portal(s, portal, &p, err));
    show_work(s, p->prepared->text);
    TRY(session_check_state(s, p->prepared->stmt, err));
    if (p->prepared->stmt == NULL) {
        if (sink->empty != NULL)
            sink->empty(sink->arg);
        goto out;
    }
    TRY(overlap_admit(s, p->prepared, err));
    join_batch(s, max_rows, next);
    s->last = next == SESSION_NEXT_SYNC && max_rows == 0;
    s->running = p;
    if (!p->begun && !p->done)
        TRY(prepared_unshare(s, &p->prepared, err));
    s->stats.is_resumed = p->begun || p->done;
    session_trace_read_comments(&s->stats.trace, p->prepared->text, p->prepared->stmt->begin,
                                p->prepared->stmt->begin + p->prepared->stmt->len);
    session_stats_begin(s, p->prepared->stmt, p->prepared->text, p->prepared->planning_ns);
    p->prepared->planning_ns = 0;
    st = run_portal(s, p, max_rows, sink, out_suspended, err);
    s->batch.begun |= st == ST_OK;
    if (st == ST_OK && next == SESSION_NEXT_SYNC && !*out_suspended) {
        st = session_end_batch(s, err);
        s->batch.committed = st == ST_OK && s->state == SESSION_IDLE;
    }
    session_stats_end(s, st, err);
    TRY(st);
    if (!*out_suspended && sink->complete != NULL)
        sink->complete(sink->arg, p->tag);
out:
    s->running = NULL;
    return fail(s, st, err);
}

static void free_portal(struct session *s, struct portal *p)
{
    run_close(p->run);
    close_view(s, p);
    prepared_unref(p->prepared);
    buffer_clear(&p->rows);
    s->in_portals -= p->suspended_bytes;
    arena_fini(&p->rows_mem);
    arena_fini(&p->read_mem);
    arena_fini(&p->mem);
    free(p->name);
    free(p);
}

void session_end_portals(struct session *s, uint64_t after)
{
    struct portal **at = &s->portals;

    while (*at != NULL) {
        struct portal *p = *at;

        if (p->made <= after) {
            at = &p->next;
        } else if (p == s->running || p->name[0] == 0) { /* the latter is kept for the next Bind */
            run_close(p->run);
            p->run = NULL;
            portal_count_memory(s, p);
            close_view(s, p);
            p->ended = true;
            at = &p->next;
        } else {
            *at = p->next;
            free_portal(s, p);
        }
    }
}

void session_free_portals(struct session *s)
{
    while (s->portals != NULL) {
        struct portal *p = s->portals;

        s->portals = p->next;
        free_portal(s, p);
    }
}

/* A commit at a Sync that arrives after its statements have been recorded counts as a COMMIT. */
static enum status commit_batch(struct session *s, struct err *err)
{
    static const char text[] = "COMMIT";
    struct txn_stmt commit = {.txn = TXN_COMMIT};
    struct stmt stmt = {.kind = STMT_TXN, .len = sizeof text - 1, .txn = &commit};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    stmt.fingerprint = fingerprint_of(bytes_str(text), &mem);
    arena_fini(&mem);
    session_stats_begin(s, &stmt, text, 0);
    st = session_end_batch(s, err);
    session_stats_end(s, st, err);
    return st;
}

enum status session_sync(struct session *s, const struct sql_sink *notices, struct err *err)
{
    enum status st;

    ASSERT(notices == NULL || (notices->leave == NULL && notices->overlap == NULL));
    s->sink = notices;
    session_start_clock(s);
    if (s->txn != NULL && s->state == SESSION_IDLE && txn_n_writes(s->txn) > 0)
        st = commit_batch(s, err);
    else
        st = session_end_batch(s, err);
    if (st != ST_OK) {
        session_name_conflict(s, err);
        session_statement_failed(s, st);
        session_drop_batch(s);
    }
    s->sink = NULL;
    session_rests(s);
    return st;
}

void session_drop_made_since(struct session *s, uint64_t from)
{
    for (struct prepared *p = s->statements, *next; p != NULL; p = next) {
        next = p->next;
        if (p->made >= from)
            (void)session_drop_prepared(s, p->name, NULL); /* it is there */
    }
}

bool session_again(struct session *s)
{
    uint64_t from = s->again_from;

    s->again_from = 0;
    session_drop_batch(s);
    if (from != 0 && s->tries < AUTOCOMMIT_TRIES) {
        session_back_off(s, s->tries);
        if (!__atomic_load_n(&s->cancel, __ATOMIC_RELAXED)) {
            session_drop_made_since(s, from);
            currvals_go_back(session_currvals(s), &session_currvals(s)->txn);
            if (s->db->retries != NULL)
                metric_add(s->db->retries, 1);
            session_stats_retry(s);
            s->tries++;
            s->age = s->last_age;
            return true;
        }
    }
    s->tries = 0;
    s->age = 0;
    return false;
}

void session_failed(struct session *s)
{
    /* An error that the caller found, in a parameter's value say, fails the block as a statement's would. */
    if (s->state == SESSION_IN_TXN)
        session_statement_failed(s, ST_REJECT);
    session_drop_batch(s);
    session_rests(s);
}

enum status session_close_statement(struct session *s, const char *name, struct err *err)
{
    (void)err;
    (void)session_drop_prepared(s, name, NULL); /* closing what is not there is no error */
    return ST_OK;
}

void portal_close(struct session *s, struct portal *p)
{
    *portal_at(s, p->name) = p->next;
    free_portal(s, p);
}

enum status session_close_portal(struct session *s, const char *name, struct err *err)
{
    struct portal *p = *portal_at(s, name);

    (void)err;
    if (p != NULL)
        portal_close(s, p);
    return ST_OK;
}

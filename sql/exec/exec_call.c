/* Functions that give rows: in FROM, and among the targets. Several go on side by side, with NULLs for those that have ended. */
#include "base/check.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_trigger.h"
#include "sql/func/func_changes.h"
#include "sql/func/func_record.h"
#include "sql/func/func_rows.h"
#include "sql/limits.h"
#include "sql/limits_change.h"

struct call_run {
    const struct bx *call;
    struct rows_state state; /* of a built-in function that gives rows */
    struct row_buffer rows;  /* of all others: they are there at once */
    size_t at;
    bool is_kept; /* `rows` serve all runs of the node */
    /* If the rows are changes: holds the last one, outside the statement's budget. Else NULL. */
    struct arena *change_mem;
};

/* The node has so many calls; they are made when it first runs. */
static void open_calls(struct node *n, size_t count)
{
    if (n->calls.items != NULL)
        return;
    n->calls.items = arena_zalloc(n->run->mem, (count + 1) * sizeof *n->calls.items);
    n->calls.n_items = count;
}

static void call_release(struct call_run *c)
{
    if (c->state.release != NULL)
        c->state.release(c->state.held);
    c->state = (struct rows_state){0};
    if (c->change_mem == NULL)
        return;
    limit_allow_change(0);
    arena_fini(c->change_mem);
    free(c->change_mem);
    c->change_mem = NULL;
}

static void call_end(struct call_run *c)
{
    buffer_clear(&c->rows);
    call_release(c);
}

void calls_close(struct node *n)
{
    for (size_t i = 0; i < n->calls.n_items; i++)
        call_end(&n->calls.items[i]);
}

static struct row_buffer *rows_of(struct node *n, struct call_run *c)
{
    if (c->rows.mem == NULL)
        buffer_init(&c->rows, n->run, run_take(n->run), 1);
    return &c->rows;
}

/* The arguments are kept: the rows may be pieces of them. *out_null: one is NULL. */
static enum status keep_args(struct node *n, const struct bx *call, struct datum **out,
                             bool *out_null, struct err *err)
{
    struct datum *args = arena_alloc(node_keep(n), (call->func.n + 1) * sizeof *args);
    struct eval ev = node_eval(n);
    enum status st = ST_OK;

    *out_null = false;
    for (size_t i = 0; i < call->func.n; i++) {
        TRY(bx_eval_typed(call->func.args[i], &ev, &args[i], err));
        args[i] = datum_copy(&args[i], node_keep(n));
        TRY(limit_memory(n->keep_mem, err));
        *out_null |= args[i].null;
    }
    *out = args;
out:
    return st;
}

/* Returns whether it is a set-returning call whose records are checked against domains. */
static bool has_checked_rows(const struct bx *call)
{
    return call->kind == BX_TYPMOD && call->typmodded.domain != NULL &&
           bx_gives_rows(call->typmodded.arg);
}

static enum status call_start(struct node *n, const struct bx *call, struct call_run *out,
                              struct err *err)
{
    struct eval ev = node_eval(n);
    struct datum *args, value;
    bool null;
    enum status st = ST_OK;

    call_end(out);
    *out = (struct call_run){.call = call, .rows = out->rows};
    if (has_checked_rows(call))
        call = call->typmodded.arg;
    if (!bx_gives_rows(call)) {
        TRY(bx_eval_typed(call, &ev, &value, err));
        return buffer_add(rows_of(n, out), &value, err);
    }
    TRY(keep_args(n, call, &args, &null, err));
    if (null && !call->func.func->lax)
        return ST_OK;
    if (call->func.func == &func_transition_rows)
        return trigger_transition_rows(n->run->o.pool, args, rows_of(n, out), err);
    if (call->func.func->routine != NULL)
        return routine_rows(call->func.func, ev.env, args, rows_of(n, out), err);
    out->state = (struct rows_state){.func = call->func.func,
                                     .env = ev.env,
                                     .args = args,
                                     .n_args = call->func.n,
                                     .keep = node_keep(n)};
    if (func_gives_changes(call->func.func)) {
        out->change_mem = xmalloc(sizeof *out->change_mem);
        arena_init(out->change_mem, LIMIT_CHANGE_COPIES * LIMIT_CHANGE_BYTES);
    }
out:
    return st;
}

static enum status next_change(struct call_run *c, struct datum *out, struct err *err)
{
    enum status st;

    arena_reset(c->change_mem);
    st = rows_next(&c->state, c->change_mem, out, err);
    limit_allow_change(st == ST_OK ? out->s.len : 0);
    return st;
}

static enum status next_of_builtin(struct node *n, struct call_run *c, struct datum *out,
                                   struct err *err)
{
    enum status st = c->change_mem == NULL ? rows_next(&c->state, n->row_mem, out, err)
                                           : next_change(c, out, err);

    c->state.n_rows++;
    return st;
}

/* Behind its last row *out is NULL, and *io_any stays as it is. */
static enum status call_next(struct node *n, struct call_run *c, struct datum *out, bool *io_any,
                             struct err *err)
{
    enum status st = ST_NOTFOUND;

    if (c->state.func != NULL) {
        st = next_of_builtin(n, c, out, err);
    } else if (c->at < c->rows.n) {
        const struct datum *row;

        st = buffer_read(&c->rows, c->at++, n->row_mem, &row, err);
        if (st == ST_OK)
            *out = *row;
    }
    if (st == ST_OK && has_checked_rows(c->call))
        st = domain_check(c->call->typmodded.domain, out, n->run->o.env, n->row_mem, err);
    *io_any |= st == ST_OK;
    if (st != ST_NOTFOUND)
        return st == ST_OK ? limit_memory(n->row_mem, err) : st;
    c->state.func = NULL;
    *out = datum_null(c->call->type);
    return ST_OK;
}

/* In FROM */

static enum walk_step stop_at_input(void *arg, const struct bx *e, unsigned level)
{
    (void)arg;
    return e->kind == BX_VAR && e->var.level >= level ? WALK_STOP : WALK_ON;
}

/* As in PostgreSQL, a function in FROM is called again only if its arguments may have changed. That
 * shows only if it is volatile. */
static bool is_called_once(const struct bx *call)
{
    return bx_contains(call, BX_VOLATILE) && !bx_visit(call, stop_at_input, NULL);
}

static enum status keep_rows(struct node *n, struct call_run *c, struct err *err)
{
    struct datum row;
    enum status st = ST_OK;

    while (c->state.func != NULL) {
        TRY(run_check(n->run, err));
        arena_reset(n->row_mem);
        st = next_of_builtin(n, c, &row, err);
        if (st == ST_NOTFOUND)
            c->state.func = NULL;
        else
            TRY(st == ST_OK ? buffer_add(rows_of(n, c), &row, err) : st);
    }
    call_release(c);
    c->is_kept = true;
    st = ST_OK;
out:
    return st;
}

static enum status calls_start(struct node *n, struct err *err)
{
    const struct rte *r = n->plan->rel.rte;
    enum status st = ST_OK;

    arena_reset(n->row_mem);
    open_calls(n, r->n_calls);
    n->calls.n_rows = 0;
    for (size_t i = 0; i < r->n_calls; i++) {
        struct call_run *c = &n->calls.items[i];
        const bool is_first = c->call == NULL;

        c->at = 0;
        if (!c->is_kept)
            TRY(call_start(n, r->calls[i], c, err));
        if (is_first && n->repeats && is_called_once(c->call))
            TRY(keep_rows(n, c, err));
    }
    n->started = true;
out:
    return st;
}

static enum status calls_row(struct node *n, struct err *err)
{
    const struct rte *r = n->plan->rel.rte;
    struct datum *slots = n->frame->slots + r->slot, record;
    size_t at = 0;
    bool any = false;
    enum status st = ST_OK;

    for (size_t i = 0; i < r->n_calls; i++) {
        if (r->widths[i] == 0) {
            TRY(call_next(n, &n->calls.items[i], &slots[at++], &any, err));
            continue;
        }
        TRY(call_next(n, &n->calls.items[i], &record, &any, err));
        TRY(record_spread(&record, r->types + at, r->widths[i], n->row_mem, slots + at, err));
        at += r->widths[i];
    }
    if (r->ordinality) /* counted before any condition is asked */
        slots[at] = (struct datum){.type = TYPE_INT8, .i = ++n->calls.n_rows};
    node_mark_row(n, r);
    st = any ? ST_OK : ST_NOTFOUND;
out:
    return st;
}

enum status calls_next(struct node *n, struct err *err)
{
    struct eval ev = node_eval(n);
    bool pass = false;
    enum status st = ST_OK;

    if (!n->started)
        TRY(calls_start(n, err));
    while (!pass) {
        TRY(run_check(n->run, err));
        arena_reset(n->row_mem);
        TRY(calls_row(n, err));
        TRY(bx_all_true(n->plan->filter, n->plan->n_filter, &ev, &pass, err));
    }
out:
    return st;
}

/* Among the targets */

static enum status set_start(struct node *n, struct err *err)
{
    const struct row_calls *all = n->plan->set.calls;
    enum status st = ST_OK;

    TRY(node_next(n->child, err));
    arena_reset(node_keep(n));
    open_calls(n, all->n);
    for (size_t i = 0; i < all->n; i++) {
        if (all->items[i].level == n->plan->set.level)
            TRY(call_start(n, all->items[i].call, &n->calls.items[i], err));
    }
out:
    return st;
}

/* n->started: the functions are going for the row that the child shows. */
enum status project_set_next(struct node *n, struct err *err)
{
    const struct row_calls *all = n->plan->set.calls;
    enum status st = ST_OK;

    do {
        TRY(run_check(n->run, err));
        arena_reset(n->row_mem);
        if (!n->started)
            TRY(set_start(n, err));
        n->started = false;
        for (size_t i = 0; i < all->n; i++) {
            if (all->items[i].level == n->plan->set.level)
                TRY(call_next(n, &n->calls.items[i], &n->frame->slots[all->items[i].slot],
                              &n->started, err));
        }
    } while (!n->started);
out:
    return st;
}

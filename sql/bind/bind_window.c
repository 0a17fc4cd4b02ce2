/*
 * Windows: OVER, and the names that WINDOW gives. A query keeps one window for each order in which its functions look at
 * rows, with their calls; where a call stood, stands the slot of its result.
 */
#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/collated.h"
#include "sql/expr/expr_match.h"
#include "sql/limits.h"
#include "sql/reject.h"

/* What stands in the parentheses of OVER, with what it has from another window. */
struct window_spec {
    const char *name; /* that WINDOW gives it, or NULL */
    struct bx **partition;
    size_t n_partition;
    struct bx_sort *order;
    size_t n_order;
    struct bx_frame *frame;
    bool framed; /* a frame was written */
};

static const struct window_spec *find_spec(const struct block *k, const char *name)
{
    for (size_t i = 0; i < k->n_windows; i++) {
        if (strcmp(k->windows[i].name, name) == 0)
            return &k->windows[i];
    }
    return NULL;
}

/* The window begins like another one, which must leave to it what it says itself. */
static enum status copy_spec(const struct window_def *w, const struct window_spec *from,
                             struct window_spec *out, struct err *err)
{
    *out = *from;
    if (!w->copies)
        return ST_OK;
    if (w->partition_by.n > 0)
        (void)err_set(err, ST_REJECT, SQLSTATE_WINDOWING_ERROR,
                      "cannot override PARTITION BY clause of window \"%s\"", from->name);
    else if (w->order_by.n > 0 && from->n_order > 0)
        (void)err_set(err, ST_REJECT, SQLSTATE_WINDOWING_ERROR,
                      "cannot override ORDER BY clause of window \"%s\"", from->name);
    else if (from->framed)
        (void)err_set(err, ST_REJECT, SQLSTATE_WINDOWING_ERROR,
                      "cannot copy window \"%s\" because it has a frame clause", from->name);
    else
        return ST_OK;
    if (w->order_by.n == 0 && w->partition_by.n == 0 && w->frame == NULL)
        (void)err_hint(err, "Omit the parentheses in this OVER clause.");
    return err_position(err, w->pos);
}

/* Frames */

static void note_variable(void *arg, const struct bx *e, unsigned level)
{
    const struct bx **found = arg;

    if (e->kind == BX_VAR && e->var.level == level)
        *found = e;
}

/* What may be added to a sort key of this type; UNKNOWN: nothing. */
static enum sql_type offset_type(enum sql_type key)
{
    if (key == TYPE_INT2 || key == TYPE_INT4 || key == TYPE_INT8)
        return TYPE_INT8;
    if (key == TYPE_FLOAT4 || key == TYPE_FLOAT8)
        return TYPE_FLOAT8;
    if (key == TYPE_NUMERIC)
        return TYPE_NUMERIC;
    return key == TYPE_DATE || key == TYPE_TIME || key == TYPE_TIMETZ || key == TYPE_TIMESTAMP ||
                   key == TYPE_TIMESTAMPTZ || key == TYPE_INTERVAL
               ? TYPE_INTERVAL
               : TYPE_UNKNOWN;
}

static enum status bind_range_offset(struct binder *b, const struct bx_sort *order,
                                     struct bx_edge *io, struct err *err)
{
    enum sql_type key = order->key->type, want = offset_type(key), type = io->offset->type;
    int pos = io->offset->pos;
    bool back = (io->edge == EDGE_PRECEDING) != order->desc;
    enum status st = ST_OK;

    if (want == TYPE_UNKNOWN)
        return reject_at(
            err, pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
            "RANGE with offset PRECEDING/FOLLOWING is not supported for column type %s",
            type_info(key)->name);
    if (type != TYPE_UNKNOWN && cast_find(type, want, CAST_IMPLICIT) == NULL) {
        (void)reject_at(err, pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "RANGE with offset PRECEDING/FOLLOWING is not supported for column type %s "
                        "and offset type %s",
                        type_info(key)->name, type_info(type)->name);
        return err_hint(err, "Cast the offset value to an appropriate type.");
    }
    TRY(coerce(b, io->offset, want, CAST_IMPLICIT, &io->offset, err));
    TRY(oper_resolve(NULL, back ? "-" : "+", key == TYPE_DATE ? TYPE_TIMESTAMP : key, want, pos,
                     &io->shift, err));
out:
    return st;
}

/* A date moved by an interval is a timestamp: so the rows are sorted by that. */
static enum status range_key(struct binder *b, struct window_spec *spec, struct err *err)
{
    struct bx_sort *order = arena_alloc(b->mem, sizeof *order);

    if (spec->order[0].key->type != TYPE_DATE)
        return ST_OK;
    *order = spec->order[0];
    spec->order = order;
    return coerce(b, order->key, TYPE_TIMESTAMP, CAST_IMPLICIT, &order->key, err);
}

static enum status bind_edge(struct binder *b, struct block *k, const struct frame_clause *f,
                             const struct frame_bound *from, const struct window_spec *w,
                             struct bx_edge *out, struct err *err)
{
    static const char *const modes[] = {
        [FRAME_RANGE] = "RANGE", [FRAME_ROWS] = "ROWS", [FRAME_GROUPS] = "GROUPS"};
    const struct bx *variable = NULL;
    enum status st = ST_OK;

    out->edge = from->edge;
    if (from->offset == NULL)
        return ST_OK;
    k->clause = CLAUSE_FRAME;
    TRY(bind_expr(b, k, from->offset, &out->offset, err));
    if (f->mode == FRAME_RANGE)
        TRY(bind_range_offset(b, &w->order[0], out, err));
    else
        TRY(coerce(b, out->offset, TYPE_INT8, CAST_ASSIGNMENT, &out->offset, err));
    bx_walk(out->offset, note_variable, &variable);
    if (variable != NULL)
        return reject_at(err, variable->pos, SQLSTATE_INVALID_COLUMN_REFERENCE,
                         "argument of %s must not contain variables", modes[f->mode]);
out:
    return st;
}

static enum status bind_frame(struct binder *b, struct block *k, const struct window_def *w,
                              struct window_spec *spec, struct err *err)
{
    static const struct frame_clause usual = {.start = {.edge = EDGE_FIRST},
                                              .end = {.edge = EDGE_CURRENT}};
    const struct frame_clause *f = w->frame != NULL ? w->frame : &usual;
    struct bx_frame *frame = arena_zalloc(b->mem, sizeof *frame);
    bool offsets = f->start.offset != NULL || f->end.offset != NULL;
    enum status st = ST_OK;

    frame->mode = f->mode;
    frame->exclude = f->exclude;
    spec->frame = frame;
    spec->framed = w->frame != NULL;
    if (f->mode == FRAME_GROUPS && spec->n_order == 0)
        return reject_at(err, w->pos, SQLSTATE_WINDOWING_ERROR,
                         "GROUPS mode requires an ORDER BY clause");
    if (f->mode == FRAME_RANGE && offsets && spec->n_order != 1)
        return reject_at(
            err, w->pos, SQLSTATE_WINDOWING_ERROR,
            "RANGE with offset PRECEDING/FOLLOWING requires exactly one ORDER BY column");
    TRY(bind_edge(b, k, f, &f->start, spec, &frame->start, err));
    TRY(bind_edge(b, k, f, &f->end, spec, &frame->end, err));
    if (f->mode == FRAME_RANGE && offsets)
        TRY(range_key(b, spec, err));
out:
    return st;
}

/* Windows */

static enum status bind_partition(struct binder *b, struct block *k, const struct expr_list *list,
                                  struct window_spec *spec, struct err *err)
{
    enum status st = ST_OK;

    TRY(bind_items(b, k, list, &spec->partition, err));
    spec->n_partition = list->n;
    for (size_t i = 0; i < list->n; i++) {
        TRY(settle_unknown(b, spec->partition[i], &spec->partition[i], err));
        TRY(need_order(spec->partition[i]->type, err));
        TRY(bind_collate_key(b, FOR_EQUALITY, &spec->partition[i], err));
    }
out:
    return st;
}

static enum status bind_spec(struct binder *b, struct block *k, const struct window_def *w,
                             struct window_spec *out, struct err *err)
{
    enum clause clause = k->clause;
    struct window_spec spec = {0};
    const struct window_spec *from;
    enum status st = ST_OK;

    k->clause = CLAUSE_WINDOW;
    if (w->name != NULL) {
        from = find_spec(k, w->name);
        if (from == NULL) {
            st = reject_at(err, w->pos, SQLSTATE_UNDEFINED_OBJECT, "window \"%s\" does not exist",
                           w->name);
            goto out;
        }
        TRY(copy_spec(w, from, &spec, err));
    }
    if (w->partition_by.n > 0)
        TRY(bind_partition(b, k, &w->partition_by, &spec, err));
    if (w->order_by.n > 0) {
        TRY(bind_sorts(b, k, &w->order_by, &spec.order, err));
        spec.n_order = w->order_by.n;
        for (size_t i = 0; i < spec.n_order; i++)
            TRY(bind_collate_key(b, FOR_ORDER, &spec.order[i].key, err));
    }
    if (w->name == NULL || w->copies)
        TRY(bind_frame(b, k, w, &spec, err));
    *out = spec;
out:
    k->clause = clause;
    return st;
}

static bool same_order(const struct bx_window *w, const struct window_spec *spec)
{
    if (w->n_partition != spec->n_partition || w->n_order != spec->n_order)
        return false;
    for (size_t i = 0; i < w->n_partition; i++) {
        if (!bx_matches(w->partition[i], spec->partition[i]))
            return false;
    }
    for (size_t i = 0; i < w->n_order; i++) {
        if (!bx_matches(w->order[i].key, spec->order[i].key) ||
            w->order[i].desc != spec->order[i].desc ||
            w->order[i].nulls_first != spec->order[i].nulls_first)
            return false;
    }
    return true;
}

/* The query's window for this order. */
static enum status window_of(struct binder *b, struct query *q, const struct window_spec *spec,
                             struct bx_window **out, struct err *err)
{
    struct bx_window *w;

    for (size_t i = 0; i < q->n_windows; i++) {
        if (same_order(q->windows[i], spec)) {
            *out = q->windows[i];
            return ST_OK;
        }
    }
    if (++b->n_windows > BIND_WINDOWS_MAX)
        return err_set(err, ST_REJECT, SQLSTATE_STATEMENT_TOO_COMPLEX,
                       "a statement can have at most %d windows with different orderings",
                       BIND_WINDOWS_MAX);
    w = arena_zalloc(b->mem, sizeof *w);
    *w = (struct bx_window){.partition = spec->partition,
                            .n_partition = spec->n_partition,
                            .order = spec->order,
                            .n_order = spec->n_order};
    q->windows = ARENA_COPY(b->mem, q->windows, q->n_windows, 1);
    q->windows[q->n_windows++] = w;
    *out = w;
    return ST_OK;
}

enum status bind_windows(struct binder *b, struct block *k, const struct select_stmt *s,
                         struct err *err)
{
    struct bx_window *w;
    enum status st = ST_OK;

    k->windows = arena_alloc(b->mem, (s->n_windows + 1) * sizeof *k->windows);
    for (size_t i = 0; i < s->n_windows; i++) {
        const struct ident *name = &s->windows[i].name;
        struct window_spec *spec = &k->windows[i];

        TRY(limit_time(b->opts->env, err));
        if (find_spec(k, name->name) != NULL)
            return reject_at(err, name->pos, SQLSTATE_WINDOWING_ERROR,
                             "window \"%s\" is already defined", name->name);
        TRY(bind_spec(b, k, s->windows[i].def, spec, err));
        spec->name = name->name;
        k->n_windows++;
        /* Grouping looks at it, whether it is mentioned or not. */
        TRY(window_of(b, k->query, spec, &w, err));
    }
out:
    return st;
}

/* Calls */

static enum status over_place(const struct block *k, const struct expr *e, struct err *err)
{
    enum clause c = k->clause;

    if (k->in_agg && c != CLAUSE_FILTER)
        (void)err_set(err, ST_REJECT, SQLSTATE_GROUPING_ERROR,
                      "aggregate function calls cannot contain window function calls");
    else if (k->in_over && c != CLAUSE_FILTER)
        (void)err_set(err, ST_REJECT, SQLSTATE_WINDOWING_ERROR,
                      "window function calls cannot be nested");
    else if (c != CLAUSE_TARGET && c != CLAUSE_ORDER)
        (void)err_set(err, ST_REJECT, SQLSTATE_WINDOWING_ERROR,
                      "window functions are not allowed in %s",
                      clause_name(c == CLAUSE_FRAME ? CLAUSE_WINDOW : c));
    else
        return ST_OK;
    return err_position(err, e->pos);
}

/* What may stand in a call, but not before OVER. */
static enum status over_form(const struct expr *e, bool aggregate, struct err *err)
{
    const struct expr_func *f = &e->func;
    const char *what = f->distinct         ? "DISTINCT"
                       : f->variadic       ? "VARIADIC"
                       : f->within_group   ? "WITHIN GROUP"
                       : f->order_by.n > 0 ? "aggregate ORDER BY"
                                           : NULL;

    if (what == NULL && (f->filter == NULL || aggregate))
        return ST_OK;
    if (what != NULL)
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "%s is not implemented for window functions", what);
    else
        (void)err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                      "FILTER is not implemented for non-aggregate window functions");
    return err_position(err, e->pos);
}

static enum status bind_window_func(struct binder *b, const struct expr *e, struct bx **args,
                                    struct bx_over *out, enum sql_type *out_type, struct err *err)
{
    const struct expr_func *f = &e->func;
    enum sql_type *types = arena_alloc(b->mem, (f->args.n + 1) * sizeof *types);
    const struct func *func = NULL;
    struct bx *call;
    enum status st = ST_OK;

    for (size_t i = 0; i < f->args.n; i++)
        types[i] = args[i]->type;
    if (!call_may_be_users(b, f) || func_exists(f->schema, f->name))
        TRY(func_resolve(f->schema, f->name, types, f->args.n, e->pos, &func, err));
    if (func == NULL || func->window == WINDOW_NONE)
        return reject_at(
            err, e->pos, SQLSTATE_WRONG_OBJECT_TYPE,
            "OVER specified, but %s is not a window function nor an aggregate function", f->name);
    TRY(bind_func_call(b, func, args, f->args.n, e->pos, &call, err));
    out->func = func;
    out->args = call->func.args;
    *out_type = call->type;
out:
    return st;
}

static bool same_edge(const struct bx_edge *a, const struct bx_edge *b)
{
    return a->edge == b->edge && (a->offset == NULL || bx_matches(a->offset, b->offset));
}

static bool same_call(const struct bx_over *a, const struct bx_over *b)
{
    if (a->func != b->func || a->agg != b->agg || a->n_args != b->n_args ||
        (a->filter == NULL) != (b->filter == NULL) || a->frame->mode != b->frame->mode ||
        a->frame->exclude != b->frame->exclude || !same_edge(&a->frame->start, &b->frame->start) ||
        !same_edge(&a->frame->end, &b->frame->end))
        return false;
    for (size_t i = 0; i < a->n_args; i++) {
        if (!bx_matches(a->args[i], b->args[i]))
            return false;
    }
    return a->filter == NULL || bx_matches(a->filter, b->filter);
}

/* Equal calls are computed once. */
static const struct bx_over *remember_call(struct binder *b, struct query *q, struct bx_window *w,
                                           struct bx_over *call)
{
    for (size_t i = 0; i < w->n_calls; i++) {
        if (same_call(w->calls[i], call))
            return w->calls[i];
    }
    w->calls = ARENA_COPY(b->mem, w->calls, w->n_calls, 1);
    w->calls[w->n_calls++] = call;
    call->slot = query_slots(q, 1);
    return call;
}

static enum status bind_over_args(struct binder *b, struct block *k, const struct expr *e,
                                  bool aggregate, struct bx_over *out, enum sql_type *out_type,
                                  struct err *err)
{
    const struct expr_func *f = &e->func;
    enum clause clause = k->clause;
    bool impure = b->impure;
    enum status st = ST_OK;

    k->in_over = true;
    b->impure = false;
    TRY(bind_items(b, k, &f->args, &out->args, err));
    out->n_args = f->args.n;
    if (aggregate)
        TRY(bind_agg_call(b, e, out->args, &out->agg, out_type, err));
    else
        TRY(bind_window_func(b, e, out->args, out, out_type, err));
    k->clause = CLAUSE_FILTER;
    if (f->filter != NULL)
        TRY(bind_condition(b, k, f->filter, "FILTER", &out->filter, err));
    out->steady = !b->impure;
out:
    b->impure |= impure;
    k->clause = clause;
    k->in_over = false;
    return st;
}

enum status bind_over(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                      struct err *err)
{
    const struct expr_func *f = &e->func;
    bool aggregate = agg_exists(f->schema, f->name) || call_is_users_aggregate(b, f);
    struct bx_over *call = arena_zalloc(b->mem, sizeof *call);
    struct window_spec spec;
    struct bx_window *w;
    const struct bx_over *known;
    struct bx_agg as_plain;
    enum sql_type type;
    enum status st = ST_OK;

    TRY(over_place(k, e, err));
    TRY(over_form(e, aggregate, err));
    TRY(bind_over_args(b, k, e, aggregate, call, &type, err));
    as_plain = (struct bx_agg){.agg = call->agg, .args = call->args, .n_args = call->n_args};
    if (aggregate)
        TRY(bind_collate_aggregate(b, &as_plain, err));
    TRY(bind_spec(b, k, f->over, &spec, err));
    call->frame = spec.frame;
    TRY(window_of(b, k->query, &spec, &w, err));
    known = remember_call(b, k->query, w, call);
    *out = bx_var(b, 0, known->slot, type, -1, NULL, f->name);
    bx_declare_call(b, *out, call->agg, call->func, call->args, call->n_args);
    (*out)->pos = e->pos;
    if (aggregate)
        *out = bind_collate_result(b, &as_plain, *out);
out:
    return st;
}

/* Volatile keys */

static struct bx **key_of(struct bx_window *w, size_t i)
{
    return i < w->n_partition ? &w->partition[i] : &w->order[i - w->n_partition].key;
}

/* Adds first_value(key) over the current row alone, which the executor reads from the sorted row. */
static enum status key_value(struct binder *b, struct query *q, struct bx_window *w, size_t i,
                             struct bx **out, struct err *err)
{
    struct bx *key = *key_of(w, i);
    struct bx_over *call = arena_zalloc(b->mem, sizeof *call);
    enum status st = func_resolve(NULL, "first_value", &key->type, 1, key->pos, &call->func, err);

    call->args = ARENA_COPY(b->mem, &key, 1, 0);
    call->n_args = 1;
    call->frame = arena_alloc(b->mem, sizeof *call->frame);
    *call->frame =
        (struct bx_frame){.mode = FRAME_ROWS, .start.edge = EDGE_CURRENT, .end.edge = EDGE_CURRENT};
    call->slot = query_slots(q, 1);
    call->key = (unsigned)i + 1;
    w->calls = ARENA_COPY(b->mem, w->calls, w->n_calls, 1);
    w->calls[w->n_calls++] = call;
    *out = bx_var(b, 0, call->slot, key->type, key->typmod, NULL, "key");
    (*out)->decl = decl_of_result(key);
    return st;
}

/* Makes the targets and later windows that repeat key i of window `at` use its value. */
static enum status share_key(struct binder *b, struct query *q, size_t at, size_t i,
                             struct err *err)
{
    const struct bx *key = *key_of(q->windows[at], i);
    struct bx ***places = NULL, *value;
    size_t n = 0;
    enum status st = ST_OK;

    for (size_t t = 0; t < q->n_targets; t++) {
        ARENA_EXTEND(b->mem, places, n);
        places[n++] = &q->targets[t];
    }
    for (size_t w = at + 1; w < q->n_windows; w++) {
        for (size_t k = 0; k < q->windows[w]->n_partition + q->windows[w]->n_order; k++) {
            ARENA_EXTEND(b->mem, places, n);
            places[n++] = key_of(q->windows[w], k);
        }
    }
    value = NULL;
    for (size_t p = 0; p < n; p++) {
        if (!bx_matches(*places[p], key))
            continue;
        if (value == NULL)
            TRY(key_value(b, q, q->windows[at], i, &value, err));
        *places[p] = ARENA_COPY(b->mem, value, 1, 0);
    }
out:
    return st;
}

enum status bind_window_keys(struct binder *b, struct query *q, struct err *err)
{
    enum status st = ST_OK;

    for (size_t at = 0; at < q->n_windows; at++) {
        struct bx_window *w = q->windows[at];

        /* A window that begins like another one shares its lists, which may be changed below. */
        w->partition = ARENA_COPY(b->mem, w->partition, w->n_partition, 0);
        w->order = ARENA_COPY(b->mem, w->order, w->n_order, 0);
    }
    for (size_t at = 0; at < q->n_windows; at++) {
        struct bx_window *w = q->windows[at];

        for (size_t i = 0; w->n_calls > 0 && i < w->n_partition + w->n_order; i++) {
            if (bx_contains(*key_of(w, i), BX_VOLATILE))
                TRY(share_key(b, q, at, i, err));
        }
    }
out:
    return st;
}

/* What others ask */

bool is_window_slot(const struct query *q, unsigned slot)
{
    for (size_t i = 0; i < q->n_windows; i++) {
        for (size_t c = 0; c < q->windows[i]->n_calls; c++) {
            if (q->windows[i]->calls[c]->slot == slot)
                return true;
        }
    }
    return false;
}

struct looking {
    const struct query *q;
    bool found;
};

static void note_window(void *arg, const struct bx *e, unsigned level)
{
    struct looking *l = arg;

    l->found |= e->kind == BX_VAR && e->var.level == level && is_window_slot(l->q, e->var.slot);
}

bool has_window(const struct query *q, const struct bx *e)
{
    struct looking l = {.q = q};

    bx_walk(e, note_window, &l);
    return l.found;
}

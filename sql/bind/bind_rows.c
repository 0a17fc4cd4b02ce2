/* Functions that give rows: in FROM, where any function may stand, and among the targets and keys of a query. */
#include "base/arena_array.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/field_domains.h"
#include "sql/catalog/names.h"
#include "sql/expr/expr_match.h"
#include "sql/parse/deparse.h"
#include "sql/parse/field_list.h"
#include "sql/reject.h"

enum status bind_rows_place(struct binder *b, struct block *k, const struct expr *e,
                            struct err *err)
{
    const char *why = NULL;

    if (k->from_call != NULL && k->from_call->pos == e->pos)
        return ST_OK;
    if (k->in_agg)
        why = "aggregate function calls cannot contain set-returning function calls";
    else if (k->in_over)
        why = "window function calls cannot contain set-returning function calls";
    else if (k->clause == CLAUSE_FROM)
        why = "set-returning functions must appear at top level of FROM";
    else if (k->query->kind != QUERY_SELECT ||
             (k->clause != CLAUSE_TARGET && k->clause != CLAUSE_ORDER && k->clause != CLAUSE_GROUP))
        why = arena_printf(b->mem, "set-returning functions are not allowed in %s",
                           clause_name(k->clause));
    b->refused_rows = why != NULL;
    k->gives_rows |= why == NULL;
    return why == NULL ? ST_OK : reject_at(err, e->pos, SQLSTATE_FEATURE_NOT_SUPPORTED, "%s", why);
}

static enum status shape_of_columns(struct binder *b, struct bx *io, struct err *err)
{
    const struct func *f = io->func.func;
    struct record_field *fields = arena_alloc(b->mem, f->columns->n * sizeof *fields);

    for (size_t i = 0; i < f->columns->n; i++) {
        enum sql_type type = f->columns->types[i];

        if (type == FUNC_ELEMENT)
            type = type_item_of(io->func.args[0]->type);
        fields[i] =
            (struct record_field){bytes_str(f->columns->names[i]), -1, .value = datum_null(type)};
    }
    return shape_add(b, fields, f->columns->n, &io->typmod, err);
}

/* The fields are those of the record that it is given, or else those that are written behind the call. */
static enum status pass_shape(struct binder *b, const struct block *k, const struct expr *e,
                              struct bx *io, struct err *err)
{
    bool in_from = k->from_call != NULL && k->from_call->pos == e->pos;
    const struct bx *base = io->func.args[0];
    struct datum blank;

    if (base->kind == BX_CAST && base->type == TYPE_RECORD &&
        type_is_composite(base->cast.arg->type))
        io->type = base->cast.arg->type;
    if (shape_of(b, base) != NULL)
        io->typmod = base->typmod;
    else if (in_from)
        io->typmod = k->from_shape;
    if (shape_of(b, io) == NULL && !in_from)
        return reject_at(err, e->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "could not determine row type for result of %s", io->func.func->name);
    if (shape_of(b, io) == NULL || b->opts->as_written)
        return ST_OK;
    blank = shape_of(b, io)->record;
    blank.type = io->type;
    io->func.args[io->func.n++] = bx_const(b, blank, e->pos); /* there is room for one more */
    return ST_OK;
}

enum status bind_call_result(struct binder *b, struct block *k, const struct expr *e, struct bx *io,
                             struct err *err)
{
    const struct func *f = io->func.func;
    enum status st = ST_OK;

    if (f->gives_rows)
        TRY(bind_rows_place(b, k, e, err));
    if (f->columns != NULL && f->columns->n > 1)
        TRY(shape_of_columns(b, io, err));
    else if (f->shaped)
        TRY(pass_shape(b, k, e, io, err));
    else if (f->gives_rows && io->type == TYPE_RECORD) /* unnest */
        io->typmod = io->func.args[0]->typmod;
out:
    return st;
}

/* In FROM */

/* AS (a int, b text) */
static enum status bind_written_shape(struct binder *b, const struct alias *a,
                                      struct named_type *out_types, int32_t *out, struct err *err)
{
    struct record_field *fields = arena_alloc(b->mem, (a->columns.n + 1) * sizeof *fields);
    enum status st = ST_OK;

    *out = -1;
    if (a->types == NULL)
        return ST_OK;
    for (size_t i = 0; i < a->columns.n && i <= RECORD_FIELDS_MAX; i++) {
        const char *name = a->columns.items[i].name;

        for (size_t k = 0; k < i; k++) {
            if (strcmp(a->columns.items[k].name, name) == 0)
                return err_set(err, ST_REJECT, SQLSTATE_DUPLICATE_COLUMN,
                               "column name \"%s\" specified more than once", name);
        }
        TRY(bind_type(b, &a->types[i], &out_types[i], err));
        fields[i] = (struct record_field){bytes_str(name), out_types[i].typmod,
                                          .value = datum_null(out_types[i].type)};
    }
    TRY(shape_add(b, fields, a->columns.n, out, err));
out:
    return st;
}

/* Does the function say by itself what the fields of its records are? */
static bool knows_fields(const struct bx *call)
{
    const struct func *f = call->kind == BX_FUNC ? call->func.func : NULL;

    return f != NULL && (f->columns != NULL || (f->routine != NULL && !f->shaped));
}

static enum status bind_from_call(struct binder *b, struct block *k, const struct expr *e,
                                  const struct alias *columns, struct bx **out, struct err *err)
{
    struct named_type *types = arena_zalloc(b->mem, (columns->columns.n + 1) * sizeof *types);
    int32_t written;
    enum status st = ST_OK;

    TRY(bind_written_shape(b, columns, types, &written, err));
    k->from_call = e;
    k->from_shape = written;
    TRY(bind_expr(b, k, e, out, err));
    TRY(settle_unknown(b, *out, out, err));
    if (written >= 0 && ((*out)->type != TYPE_RECORD || knows_fields(*out)))
        TRY(reject_at(
            err, columns->pos, SQLSTATE_SYNTAX_ERROR,
            "a column definition list is only allowed for functions returning \"record\""));
    if (written >= 0) {
        (*out)->typmod = written;
        TRY(bind_field_domains(b, types, out, err));
    }
    if ((*out)->type == TYPE_RECORD && shape_of(b, *out) == NULL)
        TRY(reject_at(err, e->pos, SQLSTATE_SYNTAX_ERROR,
                      "a column definition list is required for functions returning \"record\""));
out:
    k->from_call = NULL;
    return st;
}

static bool unnests_several(const struct expr *e)
{
    return e->kind == EXPR_FUNC && e->func.args.n > 1 && strcmp(e->func.name, "unnest") == 0 &&
           (e->func.schema == NULL || strcmp(e->func.schema, "pg_catalog") == 0);
}

struct bound_calls {
    struct bx **calls;
    const struct expr **written; /* each of them */
    size_t n;
};

/* unnest(a, b) is ROWS FROM (unnest(a), unnest(b)). */
static enum status bind_one_of(struct binder *b, struct block *k, const struct from_item *item,
                               const struct from_call *c, struct bound_calls *all, struct err *err)
{
    const struct alias *columns = item->alias.types != NULL ? &item->alias : &c->columns;
    size_t n = unnests_several(c->call) ? c->call->func.args.n : 1;
    enum status st = ST_OK;

    if (item->alias.types != NULL &&
        (n > 1 || item->func.n_calls > 1 || c->columns.types != NULL || item->func.ordinality))
        return reject_at(err, item->alias.pos, SQLSTATE_SYNTAX_ERROR,
                         "a column definition list must follow its function inside ROWS FROM()");
    for (size_t i = 0; i < n; i++) {
        struct expr *one = c->call;

        if (n > 1) {
            one = arena_alloc(b->mem, sizeof *one);
            *one = *c->call;
            one->func.args = (struct expr_list){&c->call->func.args.items[i], 1};
        }
        all->written[all->n] = one;
        TRY(bind_from_call(b, k, one, columns, &all->calls[all->n++], err));
    }
out:
    return st;
}

static const char *name_of(const struct expr *call)
{
    return target_name(
        &(struct target){.expr = (struct expr *)(uintptr_t)call}); /* only looked at */
}

/* Of a function that gives one plain value: its OUT parameter; the alias, if it stands alone; its own name. */
static const char *column_name(const struct rte *r, const struct bx *call,
                               const struct expr *written)
{
    const struct func *f = call->kind == BX_FUNC ? call->func.func : NULL;

    if (f != NULL && f->columns != NULL)
        return f->columns->names[0];
    return r->n_calls == 1 ? r->alias : name_of(written);
}

static void add_columns(struct binder *b, struct rte *r, const struct bound_calls *all,
                        const struct from_item *item)
{
    const char *known = item->func.fields;
    size_t at = 0, n_aliases = item->alias.columns.n;

    for (size_t i = 0; i < all->n; i++) {
        const struct shape *shape = shape_of(b, all->calls[i]);

        r->widths[i] = shape != NULL ? shape->n : 0;
        for (size_t k = 0; k < r->widths[i]; k++, at++) {
            const struct record_field *f = &shape->fields[k];
            struct named_type written;

            r->names[at] = arena_strndup(b->mem, (const char *)f->name.ptr, f->name.len);
            r->types[at] = f->value.type;
            r->typmods[at] = f->typmod;
            r->decls[at] = decl_of_record_field(b, all->calls[i], k);
            if (item->alias.types != NULL && at < n_aliases &&
                bind_type(b, &item->alias.types[at], &written, NULL) == ST_OK)
                r->decls[at] = decl_of_type(&written);
            r->hidden[at] = known != NULL && !field_list_has(known, i, r->names[at]);
            bind_note_field(b, all->calls[i]->type, k, &r->want[at]);
        }
        if (r->widths[i] > 0)
            continue;
        r->names[at] = column_name(r, all->calls[i], all->written[i]);
        r->decls[at] = decl_of_result(all->calls[i]);
        r->types[at++] = all->calls[i]->type;
    }
    if (r->ordinality) {
        r->names[at] = "ordinality";
        r->types[at] = TYPE_INT8;
    }
}

static void note_calls(struct binder *b, const struct from_item *item, const struct rte *r)
{
    struct bind_uses *uses = b->opts->uses;
    struct bind_calls_use *use;
    size_t n_fields = 0;

    for (size_t i = 0; uses != NULL && i < r->n_calls; i++)
        n_fields += r->widths[i];
    if (n_fields == 0 || item->alias.types != NULL)
        return;
    use = arena_alloc(b->mem, sizeof *use);
    *use = (struct bind_calls_use){item, r, ARENA_COPY(b->mem, r->names, r->n_columns, 0),
                                   uses->calls};
    uses->calls = use;
}

enum status bind_from_func(struct binder *b, struct block *k, const struct from_item *item,
                           struct rte **out, struct err *err)
{
    struct bound_calls all = {0};
    size_t room = 0, n_columns = item->func.ordinality;
    rel_set deps = 0;
    struct rte *r;
    enum status st = ST_OK;

    for (size_t i = 0; i < item->func.n_calls; i++)
        room +=
            unnests_several(item->func.calls[i].call) ? item->func.calls[i].call->func.args.n : 1;
    all.calls = arena_alloc(b->mem, room * sizeof *all.calls);
    all.written = arena_alloc(b->mem, room * sizeof *all.written);
    k->lateral_deps = &deps;
    k->clause = CLAUSE_FROM;
    for (size_t i = 0; i < item->func.n_calls; i++)
        TRY(bind_one_of(b, k, item, &item->func.calls[i], &all, err));
    for (size_t i = 0; i < all.n; i++) {
        const struct shape *shape = shape_of(b, all.calls[i]);

        n_columns += shape != NULL && shape->n > 0 ? shape->n : 1;
    }
    if (n_columns > RECORD_FIELDS_MAX)
        TRY(err_set(err, ST_REJECT, SQLSTATE_TOO_MANY_COLUMNS,
                    "functions in FROM can return at most %d columns", RECORD_FIELDS_MAX));
    r = rte_new(b, k, RTE_CALLS, n_columns);
    r->alias = item->alias.name != NULL ? item->alias.name : name_of(all.written[0]);
    r->calls = all.calls;
    r->n_calls = all.n;
    r->widths = arena_alloc(b->mem, all.n * sizeof *r->widths);
    r->ordinality = item->func.ordinality;
    r->deps = deps;
    add_columns(b, r, &all, item);
    note_calls(b, item, r);
    TRY(routine_inline(b, r, err));
    *out = r;
out:
    k->lateral_deps = NULL;
    return st;
}

/* Among targets and keys */

struct lifting {
    struct binder *b;
    struct query *q;
    struct row_calls *calls;
    unsigned level;            /* above those of all calls met so far */
    const char *conditional;   /* CASE or COALESCE stands around; NULL: neither */
    const struct bx *separate; /* a call that shares no evaluation if it is volatile, or NULL */
    struct err *err;
};

static const struct row_call *add_call(struct lifting *l, struct bx *call)
{
    struct row_calls *all = l->calls;

    for (size_t i = 0; i < all->n; i++) {
        if (call == l->separate ? bx_equal(all->items[i].call, call)
                                : bx_matches(all->items[i].call, call))
            return &all->items[i];
    }
    all->items = ARENA_COPY(l->b->mem, all->items, all->n, 1);
    all->items[all->n] = (struct row_call){call, query_slots(l->q, 1), l->level};
    return &all->items[all->n++];
}

static bool lift(void *arg, struct bx **child)
{
    struct lifting *l = arg, inner = *l;
    struct bx *e = *child;

    inner.level = 0;
    if (e->kind == BX_CASE || e->kind == BX_COALESCE)
        inner.conditional = e->kind == BX_CASE ? "CASE" : "COALESCE";
    /* NULL + generate_series(1, 3) is one row, as in PostgreSQL, but the call must be allowed. */
    if (e->kind == BX_CONST && e->stands_for != NULL) {
        struct row_calls unused = {0};

        inner.calls = &unused;
        return lift(&inner, &e->stands_for);
    }
    if (!bx_each(e, lift, &inner))
        return false;
    for (size_t i = 0; e->kind == BX_VAR && e->var.level == 0 && i < l->calls->n; i++) {
        if (l->calls->items[i].slot == e->var.slot) /* in a part that two trees share */
            inner.level = l->calls->items[i].level + 1;
    }
    if (bx_gives_rows(e) && l->conditional != NULL) {
        (void)reject_at(l->err, e->pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                        "set-returning functions are not allowed in %s", l->conditional);
        return false;
    }
    if (bx_gives_rows(e)) {
        *child = bx_var(l->b, 0, add_call(&inner, e)->slot, e->type, e->typmod, NULL,
                        e->func.func->name);
        (*child)->decl = e->decl;
        inner.level++;
    }
    l->level = inner.level > l->level ? inner.level : l->level;
    return true;
}

static bool note_depth(void *arg, struct bx **child)
{
    unsigned *deepest = arg, depth = 0;

    (void)bx_each(*child, note_depth, &depth); /* it never stops the walk */
    depth += bx_gives_rows(*child);
    *deepest = depth > *deepest ? depth : *deepest;
    return true;
}

/* Returns how deeply set-returning calls are nested in `e`; 0 if it has none. */
static unsigned call_depth(struct bx *e)
{
    unsigned depth = 0;

    (void)note_depth(&depth, &e); /* it always returns true */
    return depth;
}

/* Identical set-returning calls run once, as in (f()).*. PostgreSQL makes one exception: if all the
 * deepest targets are bare calls, as in SELECT f(), f(), each of them runs. Returns their depth in
 * that case, and otherwise 0. */
static unsigned depth_of_separate_calls(const struct query *q)
{
    unsigned deepest = 0;
    bool bare = true;

    for (size_t i = 0; i < q->n_targets; i++) {
        unsigned depth = call_depth(q->targets[i]);

        if (depth >= deepest) {
            bare = (bare || depth > deepest) && bx_gives_rows(q->targets[i]);
            deepest = depth;
        }
    }
    return bare ? deepest : 0;
}

enum status bind_row_calls(struct binder *b, struct query *q, struct err *err)
{
    struct lifting l = {.b = b, .q = q, .calls = &q->key_calls, .err = err};
    unsigned separate_depth = depth_of_separate_calls(q);

    for (size_t i = 0; i < q->n_group_keys; i++) {
        if (!lift(&l, &q->group_keys[i]))
            return ST_REJECT;
    }
    l.calls = &q->target_calls;
    for (size_t i = 0; i < q->n_targets; i++) {
        l.separate = call_depth(q->targets[i]) == separate_depth ? q->targets[i] : NULL;
        if (!lift(&l, &q->targets[i]))
            return ST_REJECT;
    }
    return ST_OK;
}

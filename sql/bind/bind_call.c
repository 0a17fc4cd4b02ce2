/* Calls: aggregates, functions, subqueries. */
#include <ctype.h>
#include <limits.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "sql/bind/bind_int.h"
#include "sql/bind/collated.h"
#include "sql/bind/field_domains.h"
#include "sql/bind/portable.h"
#include "sql/catalog/names.h"
#include "sql/catalog/oids.h"
#include "sql/expr/expr_match.h"
#include "sql/func/agg_within.h"
#include "sql/reject.h"
#include "sql/types/collator.h"
#include "sql/types/type_ops.h"

/* Aggregates */

const char *clause_name(enum clause c)
{
    static const char *const names[] = {[CLAUSE_TARGET] = "the select list",
                                        [CLAUSE_WHERE] = "WHERE",
                                        [CLAUSE_ON] = "JOIN conditions",
                                        [CLAUSE_GROUP] = "GROUP BY",
                                        [CLAUSE_HAVING] = "HAVING",
                                        [CLAUSE_ORDER] = "ORDER BY",
                                        [CLAUSE_FILTER] = "FILTER",
                                        [CLAUSE_WINDOW] = "window definitions",
                                        [CLAUSE_FRAME] = "window frames",
                                        [CLAUSE_LIMIT] = "LIMIT",
                                        [CLAUSE_VALUES] = "VALUES",
                                        [CLAUSE_SET] = "UPDATE",
                                        [CLAUSE_RETURNING] = "RETURNING",
                                        [CLAUSE_DEFAULT] = "DEFAULT expressions",
                                        [CLAUSE_EXECUTE] = "EXECUTE parameters",
                                        [CLAUSE_SPLIT] = "SPLIT AT",
                                        [CLAUSE_AS_OF] = "AS OF SYSTEM TIME",
                                        [CLAUSE_WATCH] = "WATCH",
                                        [CLAUSE_CHECK] = "check constraints",
                                        [CLAUSE_TRANSFORM] = "transform expressions",
                                        [CLAUSE_GENERATED] = "column generation expressions",
                                        [CLAUSE_INDEX] = "index expressions",
                                        [CLAUSE_INDEX_WHERE] = "index predicates",
                                        [CLAUSE_TRIGGER] = "trigger WHEN conditions",
                                        [CLAUSE_POLICY] = "policy expressions",
                                        [CLAUSE_FROM] = "functions in FROM"};

    return names[c];
}

static enum status agg_place(const struct block *k, const struct expr *e, struct err *err)
{
    enum clause c = k->clause;

    if (c == CLAUSE_FILTER || (!k->in_agg && c != CLAUSE_TARGET && c != CLAUSE_HAVING &&
                               c != CLAUSE_ORDER && c != CLAUSE_WINDOW))
        (void)err_set(err, ST_REJECT, SQLSTATE_GROUPING_ERROR,
                      "aggregate functions are not allowed in %s", clause_name(c));
    else if (k->in_agg)
        (void)err_set(err, ST_REJECT, SQLSTATE_GROUPING_ERROR,
                      "aggregate function calls cannot be nested");
    else
        return ST_OK;
    return err_position(err, e->pos);
}

static bool same_agg(const struct bx_agg *a, const struct bx_agg *b)
{
    if (a->agg != b->agg || a->n_args != b->n_args || a->distinct != b->distinct ||
        a->n_order != 0 || b->n_order != 0 || (a->filter == NULL) != (b->filter == NULL))
        return false;
    for (size_t i = 0; i < a->n_args; i++) {
        if (!bx_equal(a->args[i], b->args[i]))
            return false;
    }
    return a->filter == NULL || bx_equal(a->filter, b->filter);
}

/* The query's own list of aggregates; equal calls are computed once. */
static struct bx_agg *remember_agg(struct binder *b, struct query *q, struct bx_agg *a)
{
    for (size_t i = 0; i < q->n_aggs; i++) {
        if (same_agg(q->aggs[i], a))
            return q->aggs[i];
    }
    q->aggs = ARENA_COPY(b->mem, q->aggs, q->n_aggs, 1);
    q->aggs[q->n_aggs++] = a;
    a->slot = query_slots(q, 1);
    q->grouped = true;
    return a;
}

enum status bind_sorts(struct binder *b, struct block *k, const struct sort_list *list,
                       struct bx_sort **out, struct err *err)
{
    struct bx_sort *order = arena_alloc(b->mem, (list->n + 1) * sizeof *order);
    enum status st = ST_OK;

    for (size_t i = 0; i < list->n; i++) {
        const struct sort_item *s = &list->items[i];

        TRY(bind_expr(b, k, s->expr, &order[i].key, err));
        TRY(settle_unknown(b, order[i].key, &order[i].key, err));
        TRY(need_order(order[i].key->type, err));
        order[i].desc = s->desc;
        order[i].nulls_first = s->nulls == NULLS_DEFAULT ? s->desc : s->nulls == NULLS_FIRST;
    }
    *out = order;
out:
    return st;
}

/* Of equal arguments one is left: what it is sorted by must be one of them. */
static enum status check_distinct_order(const struct bx_agg *a, const struct expr *e,
                                        struct err *err)
{
    for (size_t i = 0; a->distinct && i < a->n_order; i++) {
        bool found = false;

        for (size_t k = 0; k < a->n_args; k++) {
            const struct bx *arg = a->args[k];
            bool coerced = arg->kind == BX_CAST && arg->cast.context != CAST_EXPLICIT;

            found |= bx_same_collation(a->order[i].key, arg) &&
                     (bx_matches(a->order[i].key, arg) ||
                      (coerced && bx_matches(a->order[i].key, arg->cast.arg)));
        }
        if (!found)
            return reject_at(err, e->func.order_by.items[i].expr->pos,
                             SQLSTATE_INVALID_COLUMN_REFERENCE,
                             "in an aggregate with DISTINCT, ORDER BY expressions must appear in "
                             "argument list");
    }
    return ST_OK;
}

/* Where nobody says in which order, what DISTINCT leaves comes sorted by itself. */
static void order_distinct(struct binder *b, struct bx_agg *a)
{
    if (!a->distinct || a->n_order > 0 || !a->agg->in_order)
        return;
    a->order = arena_zalloc(b->mem, (a->n_args + 1) * sizeof *a->order);
    for (size_t i = 0; i < a->n_args; i++)
        a->order[i].key = a->args[i];
    a->n_order = a->n_args;
}

enum status bind_agg_call(struct binder *b, const struct expr *e, struct bx **args,
                          const struct agg **out, enum sql_type *out_type, struct err *err)
{
    const struct expr_func *f = &e->func;
    enum sql_type *types = arena_alloc(b->mem, (f->args.n + 1) * sizeof *types);
    const struct agg *agg;
    enum status st = ST_OK;

    for (size_t i = 0; i < f->args.n; i++)
        types[i] = args[i]->type;
    st = agg_resolve(f->schema, f->name, f->star, types, f->args.n, e->pos, &agg, err);
    if (f->args.n <= AGG_ARGS_MAX && call_is_users_aggregate(b, f) &&
        (st != ST_OK || memcmp(agg->args, types, f->args.n * sizeof *types) != 0))
        st = bind_users_aggregate(b, e, args, st == ST_OK ? agg : NULL, &agg, err);
    TRY(st);
    if (agg->id != 0) {
        *out_type = agg->result;
        *out = agg;
        return ST_OK;
    }
    for (size_t i = 0; i < f->args.n; i++) {
        if (agg->args[i] == FUNC_ANY)
            TRY(settle_unknown(b, args[i], &args[i], err));
        else if (type_user_id(args[i]->type) == 0) /* any enum will do */
            TRY(coerce(b, args[i], agg->args[i], CAST_IMPLICIT, &args[i], err));
    }
    /* min and max of a type that has no variant of its own give back the type that went in. */
    *out_type = agg->result == FUNC_ANY && f->args.n > 0 ? args[0]->type
                : f->args.n > 0                          ? agg_type(agg, args[0]->type)
                                                         : agg->result;
    *out = agg;
out:
    return st;
}

static enum status bind_agg_parts(struct binder *b, struct block *k, const struct expr *e,
                                  struct bx_agg *a, enum sql_type *out_type, struct err *err)
{
    const struct expr_func *f = &e->func;
    enum clause clause = k->clause;
    bool nested = k->in_agg;
    enum status st = ST_OK;

    k->in_agg = true;
    TRY(bind_items(b, k, &f->args, &a->args, err));
    a->n_args = f->args.n;
    if (!f->within_group)
        TRY(bind_agg_call(b, e, a->args, &a->agg, out_type, err));
    k->clause = CLAUSE_FILTER;
    if (f->filter != NULL)
        TRY(bind_condition(b, k, f->filter, "FILTER", &a->filter, err));
    k->clause = clause;
    TRY(bind_sorts(b, k, &f->order_by, &a->order, err));
    a->n_order = f->order_by.n;
    a->distinct = f->distinct;
    for (size_t i = 0; a->distinct && i < a->n_args; i++)
        TRY(need_order(a->args[i]->type, err));
    a->ast = e;
    if (f->within_group)
        TRY(bind_within_call(b, a, out_type, err));
    TRY(check_distinct_order(a, e, err));
    order_distinct(b, a);
    TRY(bind_collate_aggregate(b, a, err));
out:
    k->clause = clause;
    k->in_agg = nested;
    return st;
}

static void note_level(void *arg, const struct bx *e, unsigned level)
{
    unsigned *nearest = arg;

    if (e->kind == BX_VAR && e->var.level >= level && e->var.level - level < *nearest)
        *nearest = e->var.level - level;
}

/* How far out the nearest query is whose columns the aggregate looks at: it belongs there. */
static unsigned agg_level(const struct bx_agg *a)
{
    unsigned nearest = UINT_MAX;

    for (size_t i = 0; !agg_is_within(a->agg) && i < a->n_args; i++)
        bx_walk(a->args[i], note_level, &nearest);
    for (size_t i = 0; i < a->n_order; i++)
        bx_walk(a->order[i].key, note_level, &nearest);
    if (a->filter != NULL)
        bx_walk(a->filter, note_level, &nearest);
    return nearest == UINT_MAX ? 0 : nearest;
}

static enum status bind_agg(struct binder *b, struct block *k, const struct expr *e,
                            struct bx **out, struct err *err)
{
    const struct expr_func *f = &e->func;
    struct bx_agg *a = arena_zalloc(b->mem, sizeof *a);
    struct block *home = k;
    enum sql_type type;
    unsigned level;
    enum status st = ST_OK;

    if (f->variadic || (f->args.n > AGG_ARGS_MAX && !f->within_group))
        return bind_unsupported(err, e->pos, "this form of aggregate call");
    TRY(bind_agg_parts(b, k, e, a, &type, err));
    level = agg_level(a);
    for (unsigned i = 0; i < level; i++)
        home = home->outer;
    TRY(agg_place(home, e, err));
    if (level > 0) { /* once more, as that query sees it */
        *a = (struct bx_agg){0};
        TRY(bind_agg_parts(b, home, e, a, &type, err));
    }
    a = remember_agg(b, home->query, a);
    if (level > 0) {
        *out = bx_var(b, level, a->slot, type, -1, NULL, a->agg->name);
    } else {
        *out = bx_new(b, BX_AGG, type, e->pos);
        (*out)->agg = a;
    }
    bx_declare_call(b, *out, a->agg, NULL, a->args, a->n_args);
    if (f->within_group &&
        (strcmp(f->name, "mode") == 0 || strcmp(f->name, "percentile_disc") == 0)) {
        const struct bx *key =
            a->order[0].key; /* the result is one of these, or an array of them */

        (*out)->decl = type_is_array(type) == type_is_array(key->type)
                           ? decl_of_result(key)
                           : decl_of_array(decl_of_result(key), key->type);
    }
    *out = bind_collate_result(b, a, *out);
out:
    return st;
}

/* Sequences are known by their ids, so that they can be renamed. */

static bool takes_sequence(const struct expr_func *f)
{
    static const char *const names[] = {"nextval", "currval", "setval"};

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        if (strcmp(f->name, names[i]) == 0 && f->args.n > 0 &&
            (f->schema == NULL || strcmp(f->schema, "pg_catalog") == 0))
            return true;
    }
    return false;
}

/* 's', or 's'::regclass; NULL: no literal, or '-', which is the OID 0. */
static const struct expr *name_literal(const struct expr *e)
{
    if (e->kind == EXPR_CAST && strcmp(e->cast.type.name, "regclass") == 0)
        e = e->cast.arg;
    if (e->kind != EXPR_CONST || e->konst.value.type != TYPE_UNKNOWN || e->konst.value.null)
        return NULL;
    return bytes_eq(e->konst.value.s, bytes_str("-")) ? NULL : e;
}

static enum status bind_sequence(struct binder *b, const struct expr *name, struct bx **out,
                                 struct err *err)
{
    const struct expr *literal = name_literal(name);
    const struct object *o;
    struct bytes text = literal->konst.value.s;
    enum status st =
        names_find_text(b->opts->catalog, b->opts->env->path, text, literal->pos, &o, err);

    *out = bx_const(b, (struct datum){.type = TYPE_REGCLASS}, literal->pos);
    /* Earlier releases could drop a sequence that was in use. Shown as '-', the call can be
     * restored, and still fails when it runs. */
    if (st != ST_OK && (b->opts->as_written || b->opts->lenient)) {
        bind_note_missing(b, arena_strndup(b->mem, (const char *)text.ptr, text.len));
        if (b->opts->uses != NULL)
            b->opts->uses->items[b->opts->uses->n - 1].name = name;
        return ST_OK;
    }
    TRY(st);
    if (o->kind != OBJECT_SEQUENCE)
        return err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE, "\"%s\" is not a sequence",
                       o->name);
    if (!isdigit(text.ptr[0])) /* else it is a number */
        TRY(bind_check_usage(b, o, false, err));
    bind_note_use(b, (struct bind_use){.object = o, .name = name});
    (*out)->konst.i = pg_oid(o->id);
out:
    return st;
}

static enum status bind_args(struct binder *b, struct block *k, const struct expr_func *f,
                             struct bx ***out, struct err *err)
{
    struct expr_list others;
    struct bx **args, **rest;
    enum status st = ST_OK;

    if (!takes_sequence(f) || name_literal(f->args.items[0]) == NULL)
        return bind_items(b, k, &f->args, out, err);
    others = (struct expr_list){f->args.items + 1, f->args.n - 1};
    args = arena_alloc(b->mem, f->args.n * sizeof *args);
    TRY(bind_sequence(b, f->args.items[0], &args[0], err));
    TRY(bind_items(b, k, &others, &rest, err));
    memcpy(args + 1, rest, others.n * sizeof *args);
    *out = args;
out:
    return st;
}

static enum status resolve(struct binder *b, const struct expr_func *f, const enum sql_type *types,
                           int pos, const struct func **out, struct err *err)
{
    struct func_choice among = {f->schema, f->name, .pos = pos};
    enum status st;

    TRY(bind_extension_candidates(b, f, &among, err));
    TRY(func_choose(&among, types, f->args.n, out, err));
    TRY(bind_extension_call(b, f, *out, err));
    if (func_asks_catalog(*out))
        catalog_note_all(b->opts->catalog);
out:
    return st;
}

/* f(a, VARIADIC array): the function is chosen as if one item stood there. */
static enum status bind_spread(struct binder *b, const struct expr *e, struct bx **args,
                               enum sql_type *types, struct bx **out, struct err *err)
{
    const struct expr_func *f = &e->func;
    size_t last = f->args.n - 1;
    const struct func *func;
    struct bx *x;
    enum status st = ST_OK;

    if (types[last] != TYPE_UNKNOWN && !type_is_array(types[last]))
        return reject_at(err, e->pos, SQLSTATE_DATATYPE_MISMATCH,
                         "VARIADIC argument must be an array");
    if (types[last] != TYPE_UNKNOWN)
        types[last] = type_item_of(types[last]);
    TRY(resolve(b, f, types, e->pos, &func, err));
    if (!func->variadic || last + 2 < (size_t)func->n_args || last >= (size_t)func->n_args)
        return reject_at(err, e->pos, SQLSTATE_UNDEFINED_FUNCTION,
                         "function %s does not take an array of arguments there", func->name);
    x = bx_new(b, BX_FUNC, func->result, e->pos);
    portable_note_call(func);
    x->func.func = func;
    x->func.args = args;
    x->func.n = f->args.n;
    x->func.spread = true;
    for (size_t i = 0; i < f->args.n; i++) {
        enum sql_type want = func_arg_type(func, i);

        if (want != FUNC_ANY)
            want = i == last ? type_array_of(want) : want;
        else
            want = i == last && types[i] == TYPE_UNKNOWN ? TYPE_ARRAY_OF(TEXT) : args[i]->type;
        TRY(coerce(b, args[i], want == TYPE_UNKNOWN ? TYPE_TEXT : want, CAST_IMPLICIT, &args[i],
                   err));
    }
    TRY(bx_fold(b, x, out, err));
out:
    return st;
}

/* Applies func_below_setval() to an argument of setval(). */
static bool bypass_sequence_cache(void *arg, struct bx **e)
{
    if ((*e)->kind == BX_FUNC)
        (*e)->func.func = func_below_setval((*e)->func.func);
    return bx_each(*e, bypass_sequence_cache, arg);
}

/* A function such as json_populate_record() returns a row that must satisfy its domains. */
static enum status check_shaped(struct binder *b, uint32_t domain, bool has_column_list,
                                struct bx **io, struct err *err)
{
    enum sql_type type = (*io)->type;

    if (type_is_composite(type) && domain != 0)
        return bind_to_domain(b, *io, &(struct named_type){.domain = domain}, io, err);
    if (type_is_composite(type))
        return bind_row_domains(b, catalog_object_by_id(b->opts->catalog, type_user_id(type)), io,
                                err);
    return (*io)->func.func->routine == NULL && !has_column_list ? bind_shape_domains(b, io, err)
                                                                 : ST_OK;
}

/* An xid is a hash here, so it tells neither an age nor a time. */
static enum status refuse_xid_call(struct binder *b, const struct expr *e, struct bx **args,
                                   struct err *err)
{
    const char *name = e->func.name;

    if (e->func.args.n != 1 || args[0]->type != TYPE_XID ||
        (strcmp(name, "age") != 0 && strcmp(name, "pg_xact_commit_timestamp") != 0 &&
         strcmp(name, "pg_xact_commit_timestamp_origin") != 0))
        return ST_OK;
    (void)bind_unsupported(err, e->pos, arena_printf(b->mem, "%s() of an xid", name));
    return err != NULL ? err_hint(err, "Use the column meridian_commit_ts.") : ST_REJECT;
}

static enum status bind_builtin(struct binder *b, struct block *k, const struct expr *e,
                                struct bx **out, struct err *err)
{
    const struct expr_func *f = &e->func;
    const struct func *func;
    const struct expr *cast;
    enum sql_type *types, type;
    struct bx **args;
    struct expr ordered;
    uint32_t row_domain;
    enum status st = ST_OK;

    if (call_has_names(f)) {
        TRY(call_order_args(b, e, &ordered, err));
        return bind_builtin(b, k, &ordered, out, err);
    }
    if (f->over != NULL)
        return bind_over(b, k, e, out, err);
    if (f->within_group)
        return bind_agg(b, k, e, out, err);
    if (call_is_grouping(f))
        return bind_grouping_call(b, k, e, out, err);
    if (agg_exists(f->schema, f->name) || call_is_users_aggregate(b, f))
        return bind_agg(b, k, e, out, err);
    if (f->star || f->distinct || f->filter != NULL || f->order_by.n > 0) {
        const char *form = f->star       ? "(*)"
                           : f->distinct ? "DISTINCT"
                           : f->filter   ? "FILTER"
                                         : "ORDER BY";

        if (func_exists(f->schema, f->name) || call_may_be_users(b, f))
            (void)err_set(err, ST_REJECT, SQLSTATE_WRONG_OBJECT_TYPE,
                          "%s specified, but %s is not an aggregate function", form, f->name);
        else
            (void)err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_FUNCTION, "function %s does not exist",
                          f->name);
        return err_position(err, e->pos);
    }
    cast = call_of_type(b, e);
    if (cast != NULL)
        return bind_expr(b, k, cast, out, err);
    TRY(bind_args(b, k, f, &args, err));
    if (bind_commit_time(b, f, args, out))
        return ST_OK;
    TRY(refuse_xid_call(b, e, args, err));
    types = arena_alloc(b->mem, (f->args.n + 1) * sizeof *types);
    for (size_t i = 0; i < f->args.n; i++)
        types[i] = args[i]->type;
    if (f->variadic)
        return bind_spread(b, e, args, types, out, err);
    if (f->args.n == 1 && call_is_cast(f, args[0], &type))
        return coerce(b, args[0], type, CAST_EXPLICIT, out, err);
    st = resolve(b, f, types, e->pos, &func, err);
    if (st != ST_OK && retype_addresses(args, f->args.n, types))
        st = resolve(b, f, types, e->pos, &func, err);
    TRY(st);
    if (func->window != WINDOW_NONE)
        return reject_at(err, e->pos, SQLSTATE_WRONG_OBJECT_TYPE,
                         "window function %s requires an OVER clause", func->name);
    if (func_is_setval(func))
        (void)bypass_sequence_cache(NULL, &args[1]); /* it never stops the walk */
    row_domain = func->shaped ? args[0]->decl.domain : 0;
    TRY(bind_func_call(b, func, args, f->args.n, e->pos, out, err));
    if (f->args.n == 1)
        bind_declaration_query(b, func, f->args.items[0], args[0], out);
    if ((*out)->kind == BX_FUNC) {
        (*out)->func.worded = f->form == FUNC_SQL;
        TRY(bind_call_result(b, k, e, *out, err));
        if (func->shaped)
            TRY(check_shaped(b, row_domain, k->from_call == e && k->from_shape >= 0, out, err));
    }
out:
    return st;
}

enum status bind_func(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                      struct err *err)
{
    const struct expr_func *f = &e->func;
    bool plain = f->over == NULL && !f->within_group && !f->star && !f->distinct &&
                 f->filter == NULL && f->order_by.n == 0 && f->form == FUNC_PLAIN;
    const struct expr *form;
    struct bx *call = NULL;
    enum status st = ST_OK;

    if (f->form == FUNC_PROCEDURE)
        return bind_procedure_call(b, k, e, out, err);
    if (f->form == FUNC_SET_ITEM)
        return bind_set_item(b, k, e, out, err);
    if (plain && !call_may_be_users(b, f) && (form = call_as_keyword_form(b, e)) != NULL)
        return bind_expr(b, k, form, out, err);
    if (plain && call_may_be_users(b, f) && !call_is_users_aggregate(b, f))
        TRY(bind_users_call(b, k, e, &call, err));
    if (call == NULL)
        return bind_builtin(b, k, bind_extension_aggregate(b, e), out, err);
    *out = call;
out:
    return st;
}

/* Subqueries */

static enum status subquery_width(const struct expr *e, size_t want, size_t have, struct err *err)
{
    if (want == have)
        return ST_OK;
    if (e->subquery.sub == SUBQUERY_SCALAR || e->subquery.sub == SUBQUERY_ARRAY)
        (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR,
                      "subquery must return only one column");
    else
        (void)err_set(err, ST_REJECT, SQLSTATE_SYNTAX_ERROR, "subquery has too %s columns",
                      have > want ? "many" : "few");
    return err_position(err, e->pos);
}

/* Both sides as the operator takes them, which must answer yes or no. */
static enum status fit_operands(struct binder *b, const struct func *op, int pos, struct bx **left,
                                struct bx **right, struct err *err)
{
    enum sql_type want[2];
    enum status st = ST_OK;

    if (op->result != TYPE_BOOL)
        return reject_at(err, pos, SQLSTATE_DATATYPE_MISMATCH,
                         "row comparison operator must yield type boolean");
    TRY(bind_check_row_operands(b, op, (struct bx *[]){*left, *right}, 2, err));
    oper_sides(op, (*left)->type, (*right)->type, want);
    TRY(coerce(b, *left, want[0], CAST_IMPLICIT, left, err));
    TRY(coerce(b, *right, want[1], CAST_IMPLICIT, right, err));
out:
    return st;
}

static enum sql_type plain_type(const struct bx *e)
{
    return type_collator(e->type) != 0 ? type_kind(e->type) : e->type;
}

/* (a, b) < ANY (SELECT ...): the first columns that differ decide. */
static enum status order_rows(struct subquery *s, struct arena *mem, int pos, struct err *err)
{
    const struct func **equal = arena_alloc(mem, s->n_left * sizeof *equal);
    enum status st = ST_OK;

    if (s->cmp[0]->cmp == CMP_NONE)
        return reject_at(err, pos, SQLSTATE_FEATURE_NOT_SUPPORTED,
                         "could not determine interpretation of row comparison operator %s",
                         s->cmp[0]->name);
    if (s->cmp[0]->cmp == CMP_EQ || s->cmp[0]->cmp == CMP_NE)
        return ST_OK;
    for (size_t i = 0; i < s->n_left; i++)
        TRY(oper_resolve(NULL, "=", plain_type(s->left[i]), plain_type(s->right[i]), pos, &equal[i],
                         err));
    s->equal = equal;
out:
    return st;
}

/* left[i] op column i of the subquery. */
static enum status subquery_compare(struct binder *b, struct subquery *s, const char *op, int pos,
                                    struct err *err)
{
    size_t n = s->n_left;
    const struct func **cmp = arena_alloc(b->mem, n * sizeof *cmp);
    struct bx **right = arena_alloc(b->mem, n * sizeof *right);
    enum status st = ST_OK;

    s->hashable = true;
    for (size_t i = 0; i < n; i++) {
        struct bx *column = s->query->out_vars[i];

        TRY(coerce(b, s->left[i], s->left[i]->type, CAST_IMPLICIT, &s->left[i], err));
        TRY(oper_resolve(NULL, op, s->left[i]->type, column->type, pos, &cmp[i], err));
        right[i] = column;
        TRY(fit_operands(b, cmp[i], pos, &s->left[i], &right[i], err));
        TRY(bind_collate_pair(b, &cmp[i], &s->left[i], &right[i], err));
        s->hashable &= cmp[i]->cmp == CMP_EQ && s->left[i]->type == right[i]->type;
    }
    s->cmp = cmp;
    s->right = right;
    if (n > 1)
        TRY(order_rows(s, b->mem, pos, err));
out:
    return st;
}

static enum status bind_left_side(struct binder *b, struct block *k, const struct expr *left,
                                  struct subquery *s, struct err *err)
{
    if (left->kind == EXPR_ROW)
        return bind_row_items(b, k, left, &s->left, &s->n_left, err);
    s->n_left = 1;
    s->left = arena_alloc(b->mem, sizeof *s->left);
    return bind_expr(b, k, left, s->left, err);
}

static void remember_subquery(struct binder *b, struct subquery *s)
{
    struct bound *o = b->out;

    ARENA_RESERVE(b->mem, o->subqueries, o->n_subqueries, b->cap_subqueries, 8);
    s->id = o->n_subqueries;
    o->subqueries[o->n_subqueries++] = s;
}

/* Expressions that are kept with a table see its row alone, and others nothing. */
static enum status subquery_place(const struct block *k, const struct expr *e, struct err *err)
{
    const char *where = k->clause == CLAUSE_CHECK         ? "check constraint"
                        : k->clause == CLAUSE_DEFAULT     ? "DEFAULT expression"
                        : k->clause == CLAUSE_EXECUTE     ? "EXECUTE parameter"
                        : k->clause == CLAUSE_SPLIT       ? "SPLIT AT"
                        : k->clause == CLAUSE_AS_OF       ? "AS OF SYSTEM TIME"
                        : k->clause == CLAUSE_WATCH       ? "WATCH"
                        : k->clause == CLAUSE_TRANSFORM   ? "transform expression"
                        : k->clause == CLAUSE_GENERATED   ? "column generation expression"
                        : k->clause == CLAUSE_INDEX       ? "index expression"
                        : k->clause == CLAUSE_INDEX_WHERE ? "index predicate"
                        : k->clause == CLAUSE_TRIGGER     ? "trigger WHEN condition"
                                                          : NULL;

    if (where == NULL)
        return ST_OK;
    return reject_at(err, e->pos, SQLSTATE_FEATURE_NOT_SUPPORTED, "cannot use subquery in %s",
                     where);
}

static enum status subquery_new(struct binder *b, struct block *k, const struct expr *e,
                                struct subquery **out, struct err *err)
{
    struct subquery *s = arena_zalloc(b->mem, sizeof *s);
    const char *barrier = b->barrier;
    enum status st = ST_OK;

    TRY(subquery_place(k, e, err));
    s->ast = e;
    s->kind = e->subquery.sub;
    s->negated = e->subquery.negated;
    if (e->subquery.left != NULL)
        TRY(bind_left_side(b, k, e->subquery.left, s, err));
    b->barrier = "a subquery";
    TRY(bind_query(b, k, false, e->subquery.select, &s->query, err));
    b->barrier = barrier;
    s->correlated = s->query->correlated;
    *out = s;
out:
    return st;
}

static struct bx *subquery_column(struct binder *b, struct subquery *s, unsigned column)
{
    const struct bx *o = s->query->out_vars[column];
    struct bx *x = bx_new(b, BX_SUBQUERY, o->type, s->ast->pos);

    x->typmod = o->typmod;
    x->subquery = s;
    x->column = column;
    bx_declare(b, x);
    return x;
}

enum status bind_subquery_row(struct binder *b, struct block *k, const struct expr *e, size_t n,
                              bool in_turn, struct bx ***out, struct err *err)
{
    struct bx **items = arena_alloc(b->mem, (n + 1) * sizeof *items);
    struct subquery *s;
    enum status st = ST_OK;

    TRY(subquery_new(b, k, e, &s, err));
    if (s->query->n_visible != n)
        return reject_at(err, e->pos, SQLSTATE_SYNTAX_ERROR, "subquery has too %s columns",
                         s->query->n_visible > n ? "many" : "few");
    s->row = true;
    s->in_turn = in_turn;
    for (size_t i = 0; i < n; i++)
        items[i] = subquery_column(b, s, (unsigned)i);
    remember_subquery(b, s);
    *out = items;
out:
    return st;
}

/* The conditions under which PostgreSQL discards the select list of EXISTS. */
static bool exists_ignores_targets(const struct query *q)
{
    const struct bx *limit = q->limit;

    for (size_t i = 0; i < q->n_rtes; i++) {
        if (q->rtes[i]->lock != TXN_LOCK_NONE || q->rtes[i]->locks_below)
            return false;
    }
    return q->kind == QUERY_SELECT && q->n_aggs == 0 && q->n_sets == 0 && q->n_windows == 0 &&
           q->target_calls.n == 0 && q->having == NULL && q->offset == NULL && !q->with_ties &&
           (limit == NULL || limit->kind == BX_CONST);
}

/* Replaces the volatile targets of an EXISTS with NULL, so that they have no side effects. */
static void drop_volatile_targets(struct binder *b, struct query *q)
{
    if (b->opts->as_written || !exists_ignores_targets(q))
        return;
    for (size_t i = 0; i < q->n_targets; i++) {
        if (bx_contains(q->targets[i], BX_VOLATILE))
            q->targets[i] = bx_const(b, datum_null(q->targets[i]->type), q->targets[i]->pos);
    }
}

enum status bind_subquery(struct binder *b, struct block *k, const struct expr *e, struct bx **out,
                          struct err *err)
{
    const char *op = e->subquery.sub == SUBQUERY_IN ? "=" : e->subquery.op;
    struct subquery *s;
    struct bx *x;
    enum status st = ST_OK;

    TRY(subquery_new(b, k, e, &s, err));
    x = bx_new(b, BX_SUBQUERY, TYPE_BOOL, e->pos);
    x->subquery = s;
    if (s->kind == SUBQUERY_SCALAR) {
        TRY(subquery_width(e, 1, s->query->n_visible, err));
        x = subquery_column(b, s, 0);
    } else if (s->kind == SUBQUERY_ARRAY) {
        TRY(subquery_width(e, 1, s->query->n_visible, err));
        TRY(agg_resolve(NULL, "array_agg", false, &s->query->out_vars[0]->type, 1, e->pos,
                        &s->collect, err));
        x->type = agg_type(s->collect, s->query->out_vars[0]->type);
        x->typmod = s->query->out_vars[0]->typmod;
        bx_declare(b, x);
    } else if (s->kind == SUBQUERY_EXISTS) {
        drop_volatile_targets(b, s->query);
    } else {
        TRY(subquery_width(e, s->n_left, s->query->n_visible, err));
        TRY(subquery_compare(b, s, op, e->pos, err));
    }
    remember_subquery(b, s);
    *out = x;
out:
    return st;
}

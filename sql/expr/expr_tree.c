/* Walking and comparing bound expressions. */
#include "sql/expr/expr.h"
#include "sql/expr/routine_call.h"

#include "sql/expr/expr_match.h"
#include "sql/func/func_array.h"
#include "sql/func/func_record.h"
#include "sql/parse/deparse.h"
#include "sql/types/array.h"
#include "sql/types/cast.h"
#include "sql/types/type_ops.h"

static bool each_item(struct bx **items, size_t n, bool (*fn)(void *arg, struct bx **child),
                      void *arg)
{
    for (size_t i = 0; i < n; i++) {
        if (!fn(arg, &items[i]))
            return false;
    }
    return true;
}

static bool each_agg(struct bx_agg *a, bool (*fn)(void *arg, struct bx **child), void *arg)
{
    for (size_t i = 0; i < a->n_order; i++) {
        if (!fn(arg, &a->order[i].key))
            return false;
    }
    return each_item(a->args, a->n_args, fn, arg) && (a->filter == NULL || fn(arg, &a->filter));
}

bool bx_each(const struct bx *ce, bool (*fn)(void *arg, struct bx **child), void *arg)
{
    struct bx *e = (struct bx *)(uintptr_t)ce; /* fn may replace children */

    switch (e->kind) {
    case BX_CONST:
    case BX_PARAM:
    case BX_VAR:
    case BX_TESTED:
        return true;
    case BX_FUNC:
        return each_item(e->func.args, e->func.n, fn, arg);
    case BX_AND:
    case BX_OR:
    case BX_COALESCE:
        return each_item(e->list.items, e->list.n, fn, arg);
    case BX_NOT:
        return fn(arg, &e->unary);
    case BX_TEST:
        return fn(arg, &e->test.arg);
    case BX_DISTINCT:
    case BX_NULLIF:
        return fn(arg, &e->distinct.left) && fn(arg, &e->distinct.right);
    case BX_IN:
        return fn(arg, &e->in.arg) && each_item(e->in.items, e->in.n, fn, arg);
    case BX_ANY:
        return fn(arg, &e->any.arg) && fn(arg, &e->any.array);
    case BX_CASE:
        if (e->kase.arg != NULL && !fn(arg, &e->kase.arg))
            return false;
        for (size_t i = 0; i < e->kase.n; i++) {
            if (!fn(arg, &e->kase.whens[i].when) || !fn(arg, &e->kase.whens[i].then))
                return false;
        }
        return e->kase.otherwise == NULL || fn(arg, &e->kase.otherwise);
    case BX_CAST:
        return fn(arg, &e->cast.arg);
    case BX_TYPMOD:
        return fn(arg, &e->typmodded.arg);
    case BX_MINMAX:
        return each_item(e->minmax.items, e->minmax.n, fn, arg);
    case BX_SUBQUERY:
        return each_item(e->subquery->left, e->subquery->n_left, fn, arg);
    case BX_AGG:
        return each_agg(e->agg, fn, arg);
    }
    return true;
}

/* Collects the children of a node. */
struct children {
    struct bx *items[64];
    size_t n;
    bool overflow;
};

static bool collect(void *arg, struct bx **child)
{
    struct children *c = arg;

    if (c->n == sizeof c->items / sizeof c->items[0]) {
        c->overflow = true;
        return false;
    }
    c->items[c->n++] = *child;
    return true;
}

/* Equal values may still give other results, as 1.0 and 1.00 do. */
static bool same_const(const struct datum *a, const struct datum *b)
{
    struct buf x = {0}, y = {0};
    bool same;

    if (a->null || b->null)
        return a->null && b->null;
    same = a->type == TYPE_UNKNOWN ? bytes_eq(a->s, b->s) : datum_cmp(a, b) == 0;
    if (!same || a->type != b->type || !type_key_is_inexact(a->type))
        return same;
    datum_to_binary(a, &x);
    datum_to_binary(b, &y);
    same = bytes_eq(buf_bytes(&x), buf_bytes(&y));
    buf_fini(&x);
    buf_fini(&y);
    return same;
}

/* What is written alike in one block means the same. */
static bool same_subquery(const struct subquery *a, const struct subquery *b)
{
    struct arena mem;
    bool same;

    if (a == b || a->kind != b->kind || a->n_left != b->n_left)
        return a == b;
    arena_init(&mem, 0);
    same = strcmp(deparse_expr(a->ast, &mem), deparse_expr(b->ast, &mem)) == 0;
    arena_fini(&mem);
    return same;
}

static bool same_domain(const struct domain_rules *a, const struct domain_rules *b)
{
    return a == NULL || b == NULL ? a == b : a->id == b->id;
}

/* One that is written in SQL may have been bound twice, and with different search paths. */
static bool same_func(const struct func *a, const struct func *b)
{
    if (a->original != NULL)
        return a->original == b->original && a->collation == b->collation;
    return a == b || (a->id != 0 && a->id == b->id && a->resolution == b->resolution &&
                      (a->routine == NULL || a->routine->value != NULL || b->routine == NULL ||
                       a->routine->collation == b->routine->collation));
}

/* Compares everything but the subexpressions. */
static bool same_aggregate(const struct bx_agg *a, const struct bx_agg *b)
{
    if (a->agg != b->agg || a->n_args != b->n_args || a->distinct != b->distinct ||
        a->n_order != b->n_order)
        return false;
    for (size_t i = 0; i < a->n_order; i++) {
        if (a->order[i].desc != b->order[i].desc ||
            a->order[i].nulls_first != b->order[i].nulls_first)
            return false;
    }
    return true;
}

enum sameness { SAME_VALUE, SAME_STRUCTURE };

static bool same_node(const struct bx *a, const struct bx *b, enum sameness how)
{
    switch (a->kind) {
    case BX_CONST:
        return same_const(&a->konst, &b->konst);
    case BX_PARAM:
        return a->param == b->param;
    case BX_VAR:
        return a->var.level == b->var.level && a->var.slot == b->var.slot;
    case BX_FUNC:
        return same_func(a->func.func, b->func.func) && a->func.spread == b->func.spread &&
               (how == SAME_STRUCTURE || !bx_has(a, BX_VOLATILE));
    case BX_TEST:
        return a->test.test == b->test.test && a->test.negated == b->test.negated;
    case BX_DISTINCT:
        return a->distinct.negated == b->distinct.negated;
    case BX_IN:
        return a->in.negated == b->in.negated && a->in.eq == b->in.eq;
    case BX_ANY:
        return a->any.all == b->any.all && same_func(a->any.op, b->any.op);
    case BX_CASE:
        return a->kase.n == b->kase.n && (a->kase.arg == NULL) == (b->kase.arg == NULL);
    case BX_CAST:
        return a->cast.cast == b->cast.cast;
    case BX_TYPMOD:
        return a->typmod == b->typmod && same_domain(a->typmodded.domain, b->typmodded.domain);
    case BX_MINMAX:
        return a->minmax.before == b->minmax.before;
    case BX_SUBQUERY:
        return a->column == b->column && same_subquery(a->subquery, b->subquery);
    case BX_AGG:
        return a->agg == b->agg || (how == SAME_STRUCTURE && same_aggregate(a->agg, b->agg));
    case BX_AND:
    case BX_OR:
    case BX_NOT:
    case BX_COALESCE:
    case BX_NULLIF:
    case BX_TESTED:
        break;
    }
    return true;
}

static bool same_tree(const struct bx *a, const struct bx *b, enum sameness how);

/* x IN (1, 2) is printed as x = ANY (ARRAY[1, 2]), so a dump or a restore turns one into the other. */
static bool same_list(const struct bx *in, const struct bx *any, enum sameness how)
{
    const struct bx *array = any->any.array;
    struct array_iter it;
    struct arena mem;
    struct datum v;
    bool same;

    if (any->any.all != in->in.negated || any->any.op->cmp != (any->any.all ? CMP_NE : CMP_EQ) ||
        any->any.op->args[0] != in->in.eq->args[0] || any->any.op->args[1] != in->in.eq->args[1] ||
        array->kind != BX_CONST || array->konst.null)
        return false;
    array_open(&array->konst, &it);
    same = (size_t)it.n == in->in.n && same_tree(in->in.arg, any->any.arg, how);
    arena_init(&mem, 0);
    for (size_t i = 0; same && array_next(&it, &mem, &v); i++) {
        const struct bx *item = in->in.items[i];

        same = item->kind == BX_CONST && item->type == type_item_of(array->type) &&
               same_const(&item->konst, &v);
    }
    arena_fini(&mem);
    return same;
}

static bool is_operator_like(const struct bx *call, const struct func *f)
{
    return call->func.n == 2 && call->func.func->routine == NULL && f->n_args == 2 &&
           call->func.func->args[0] == f->args[0] && call->func.func->args[1] == f->args[1] &&
           call->func.func->collation == f->collation;
}

/* x IN (1) is printed as x = 1. */
static bool same_comparison(const struct bx *in, const struct bx *call, enum sameness how)
{
    return in->in.n == 1 && is_operator_like(call, in->in.eq) &&
           call->func.func->cmp == (in->in.negated ? CMP_NE : CMP_EQ) &&
           same_tree(in->in.arg, call->func.args[0], how) &&
           same_tree(in->in.items[0], call->func.args[1], how);
}

static bool is_builtin_call(const struct bx *e, const char *name, size_t n_args)
{
    return e->kind == BX_FUNC && e->func.n == n_args && e->func.func->id == 0 &&
           strcmp(e->func.func->name, name) == 0;
}

/* Compares the operands of two operators that match patterns. a LIKE b ESCAPE c has three, and is
 * printed as a ~~ like_escape(b, c). */
static bool same_match(const struct bx *written, const struct bx *printed, enum sameness how)
{
    const struct bx *pattern = printed->func.args[1];

    if (written->func.n == 2)
        return is_operator_like(written, printed->func.func) &&
               same_tree(written->func.args[0], printed->func.args[0], how) &&
               same_tree(written->func.args[1], pattern, how);
    return written->func.n == 3 && is_builtin_call(pattern, "like_escape", 2) &&
           written->func.func->collation == printed->func.func->collation &&
           same_tree(written->func.args[0], printed->func.args[0], how) &&
           same_tree(written->func.args[1], pattern->func.args[0], how) &&
           same_tree(written->func.args[2], pattern->func.args[1], how);
}

static bool same_escaped_like(const struct bx *written, const struct bx *printed, enum sameness how)
{
    return (is_builtin_call(written, "~~", 3) || is_builtin_call(written, "~~*", 3)) &&
           is_builtin_call(printed, written->func.func->name, 2) &&
           same_match(written, printed, how);
}

/* NOT LIKE is printed as !~~, and IS NOT DISTINCT FROM as NOT (... IS DISTINCT FROM ...). */
static bool is_negation(const struct bx *e, const struct bx *of, enum sameness how)
{
    if (e->kind == BX_DISTINCT && of->kind == BX_DISTINCT) {
        struct bx opposite = *e;

        opposite.distinct.negated = !e->distinct.negated;
        return same_tree(&opposite, of, how);
    }
    return e->kind == BX_FUNC && of->kind == BX_FUNC && e->func.n == 2 && e->func.func->id == 0 &&
           strncmp(e->func.func->name, "!~", 2) == 0 &&
           is_builtin_call(of, e->func.func->name + 1, of->func.n) && same_match(of, e, how);
}

/* Is `converted` what the binder has made of an implicit cast of the constant? */
static bool is_converted_constant(const struct bx *e, const struct bx *converted)
{
    const struct cast *cast = cast_find(e->type, converted->type, CAST_IMPLICIT);
    struct arena mem;
    struct datum v;
    bool same;

    if (e->kind != BX_CONST || converted->kind != BX_CONST || cast == NULL || !cast->immutable)
        return false;
    arena_init(&mem, 0);
    same = cast_run(cast, &(struct func_env){0}, &e->konst, &mem, &v, NULL) == ST_OK &&
           same_const(&v, &converted->konst);
    arena_fini(&mem);
    return same;
}

/* An implicit cast of ARRAY[a, b] is printed as ARRAY[a, b]::type[], which casts each item. */
static bool same_items_cast(const struct bx *cast, const struct bx *printed, enum sameness how)
{
    const struct bx *array = cast->cast.arg;
    bool same = array->kind == BX_FUNC && array->func.func == &func_array_of &&
                printed->func.func == &func_array_of && printed->type == cast->type &&
                printed->func.n == array->func.n;

    for (size_t i = 0; same && i < array->func.n; i++) {
        const struct bx *item = array->func.args[i], *converted = printed->func.args[i];

        same = converted->kind == BX_CAST ? same_tree(item, converted->cast.arg, how)
                                          : is_converted_constant(item, converted);
    }
    return same;
}

static bool is_null_constant(const struct bx *e)
{
    return e->kind == BX_CONST && e->konst.null;
}

/* A cast to a domain is printed with the modifier of its base type, which it then applies again. */
static const struct bx *without_repetition(const struct bx *e)
{
    const struct bx *arg = e->kind == BX_TYPMOD ? e->typmodded.arg : NULL;

    return arg != NULL && arg->kind == BX_TYPMOD && e->typmodded.domain == NULL &&
                   arg->typmodded.domain == NULL && arg->typmod == e->typmod
               ? arg
               : e;
}

/* A restored index has the printed form of its expression, and must still match the queries. */
static bool is_printed_as(const struct bx *written, const struct bx *printed, enum sameness how)
{
    if (written->kind == BX_IN && printed->kind == BX_ANY)
        return same_list(written, printed, how);
    if (written->kind == BX_IN && printed->kind == BX_FUNC)
        return same_comparison(written, printed, how);
    if (written->kind == BX_IN && printed->type == TYPE_BOOL && is_null_constant(printed))
        return written->in.n == 1 && is_null_constant(written->in.items[0]); /* x = NULL, folded */
    if (written->kind == BX_CAST && printed->kind == BX_FUNC)
        return same_items_cast(written, printed, how);
    if (written->kind == BX_FUNC && printed->kind == BX_FUNC)
        return same_escaped_like(written, printed, how);
    return written->kind == BX_NOT && is_negation(printed, written->unary, how);
}

static bool same_tree(const struct bx *a, const struct bx *b, enum sameness how)
{
    struct children ca = {.n = 0}, cb = {.n = 0};

    a = without_repetition(a);
    b = without_repetition(b);
    if (a == b)
        return true;
    if (a->kind != b->kind || (a->kind == BX_FUNC && a->func.n != b->func.n))
        return is_printed_as(a, b, how) || is_printed_as(b, a, how);
    if (a->type != b->type || !same_node(a, b, how))
        return false;
    (void)bx_each(a, collect, &ca);
    (void)bx_each(b, collect, &cb);
    if (ca.overflow || cb.overflow || ca.n != cb.n)
        return false;
    for (size_t i = 0; i < ca.n; i++) {
        if (!same_tree(ca.items[i], cb.items[i], how))
            return false;
    }
    return true;
}

bool bx_equal(const struct bx *a, const struct bx *b)
{
    return same_tree(a, b, SAME_VALUE);
}

bool bx_matches(const struct bx *a, const struct bx *b)
{
    return same_tree(a, b, SAME_STRUCTURE);
}

/* text || x writes x as text, which may depend on settings, or on the labels of an enum. */
static bool writes_changing_text(const struct bx *e)
{
    for (size_t i = 0; e->func.n == 2 && i < 2; i++) {
        const struct cast *cast = e->func.func->args[i] != FUNC_NONARRAY
                                      ? NULL
                                      : cast_find(e->func.args[i]->type, TYPE_TEXT, CAST_EXPLICIT);

        if (cast != NULL && !cast->immutable)
            return true;
    }
    return false;
}

static unsigned traits_of_call(const struct func *f)
{
    static const unsigned declared[] = {[FUNC_STABLE] = BX_STABLE, [FUNC_VOLATILE] = BX_VOLATILE};

    return declared[f->volatility] | (f->routine != NULL ? BX_ROUTINE : 0);
}

/* The comparisons in IN, NULLIF and their like are all immutable. ANY takes any operator. */
bool bx_has(const struct bx *e, unsigned traits)
{
    if (e->kind == BX_FUNC)
        return (traits & traits_of_call(e->func.func)) != 0 ||
               ((traits & BX_CONVERTS) != 0 && writes_changing_text(e)) ||
               ((traits & BX_WHOLE_ROW) != 0 && func_makes_row(e->func.func) &&
                !e->func.args[1]->konst.null);
    if (e->kind == BX_CAST)
        return (traits & BX_CONVERTS) != 0 && !e->cast.cast->immutable;
    if (e->kind == BX_ANY)
        return (traits & traits_of_call(e->any.op)) != 0;
    return e->kind == BX_SUBQUERY && (traits & BX_RUNS) != 0;
}

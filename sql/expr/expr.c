#include "sql/expr/expr.h"
#include "base/err_text.h"

#include "base/check.h"
#include "sql/expr/routine_call.h"
#include "sql/limits.h"
#include "sql/types/array.h"
#include "sql/types/collator.h"
#include "sql/types/numeric.h"
#include "sql/types/text_rules.h"
#include "sql/types/type_ops.h"

/* Work is counted in bytes of text; a step of an expression, and a byte of a number, take as long as so many. */
enum { STEP_WORK = 16, NUMERIC_WORK = 256 };

static uint64_t work_of(const struct datum *d)
{
    if (!d->null && type_ops(d->type)->form == FORM_BYTES)
        return STEP_WORK + d->s.len;
    return !d->null && d->type == TYPE_NUMERIC ? NUMERIC_WORK * numeric_size(d->n) : STEP_WORK;
}

static enum status count_call(const struct eval *ev, const struct datum *args, size_t n,
                              const struct datum *result, struct err *err)
{
    uint64_t work = work_of(result);

    for (size_t i = 0; i < n; i++)
        work += work_of(&args[i]);
    return limit_count(ev->env, work, err);
}

/* Behind a function or a cast. One row may take any time, so the checks between rows are not enough. */
static inline enum status check_call(const struct eval *ev, const struct datum *args, size_t n,
                                     const struct datum *result, struct err *err)
{
    if (arena_over_budget(ev->mem))
        return limit_memory(ev->mem, err);
    return limit_is_near(ev->env) ? count_call(ev, args, n, result, err) : ST_OK;
}

/* Of two integers or floats: it takes neither time nor memory to speak of. */
static inline bool is_arithmetic(const struct datum *args, size_t n, const struct datum *result)
{
    return n == 2 && args[0].type <= TYPE_FLOAT8 && args[1].type <= TYPE_FLOAT8 &&
           result->type <= TYPE_FLOAT8;
}

static inline enum status compare_pair(const struct func *op, const struct datum pair[static 2],
                                       const struct eval *ev, struct datum *out, struct err *err)
{
    enum status st = func_call(op, ev->env, pair, 2, ev->mem, out, err);

    return st == ST_OK && limit_is_near(ev->env) ? count_call(ev, pair, 2, out, err) : st;
}

/* Likewise before a list of n parts. */
static inline enum status check_list(const struct eval *ev, size_t n, struct err *err)
{
    return limit_is_near(ev->env) ? limit_count(ev->env, n * STEP_WORK, err) : ST_OK;
}

/* f(a, VARIADIC ARRAY[b, c]) is f(a, b, c); without an array it is NULL, but format() is f(a). */
static enum status eval_spread(const struct bx *e, const struct eval *ev, struct datum *out,
                               struct err *err)
{
    size_t n = e->func.n - 1;
    struct array_iter it = {0};
    struct datum *args, array;
    enum status st = ST_OK;

    *out = datum_null(e->type);
    TRY(bx_eval(e->func.args[n], ev, &array, err));
    if (!array.null)
        array_open(&array, &it);
    else if (strcmp(e->func.func->name, "format") != 0 || !text_rules_are_corrected())
        return ST_OK;
    TRY(limit_room(ev->mem, (n + it.n + 1) * sizeof *args, err));
    args = arena_alloc(ev->mem, (n + it.n + 1) * sizeof *args);
    for (size_t i = 0; i < n; i++)
        TRY(bx_eval_typed(e->func.args[i], ev, &args[i], err));
    while (!array.null && array_next(&it, ev->mem, &args[n]))
        n++;
    TRY(func_call(e->func.func, ev->env, args, n, ev->mem, out, err));
    TRY(check_call(ev, args, n, out, err));
out:
    return st;
}

static enum status eval_func(const struct bx *e, const struct eval *ev, struct datum *out,
                             struct err *err)
{
    enum { ARGS_ON_STACK = 8 };
    struct datum small[ARGS_ON_STACK];
    struct datum *args = small;
    size_t n = e->func.n;
    enum status st;

    if (e->func.spread)
        return eval_spread(e, ev, out, err);
    if (n > ARGS_ON_STACK)
        args = arena_alloc(ev->mem, n * sizeof *args);
    for (size_t i = 0; i < n; i++) {
        const struct datum *there = bx_peek(e->func.args[i], ev);

        if (there != NULL && !there->null) {
            args[i] = *there;
            continue;
        }
        st = e->func.func->routine != NULL && e->func.func->routine->args_as_author
                 ? eval_as_author(e->func.args[i], e->func.func->routine->author, ev, &args[i], err)
                 : bx_eval_typed(e->func.args[i], ev, &args[i], err);
        if (st != ST_OK)
            return st;
        if (args[i].null && !e->func.func->lax) {
            *out = datum_null(e->type);
            return ST_OK;
        }
    }
    if (e->func.func->call == NULL)
        st = routine_call(e->func.func, ev->env, args, ev->mem, out, err);
    else if (func_is_plain(e->func.func))
        st = e->func.func->call(ev->env, args, n, ev->mem, out, err);
    else
        st = func_call_guarded(e->func.func, ev->env, args, n, ev->mem, out, err);
    return st != ST_OK || is_arithmetic(args, n, out) ? st : check_call(ev, args, n, out, err);
}

static enum status eval_logic(const struct bx *e, const struct eval *ev, struct datum *out,
                              struct err *err)
{
    bool stop_at = e->kind == BX_OR;
    bool null = false;
    struct datum v;

    if (check_list(ev, e->list.n, err) != ST_OK)
        return ST_REJECT;
    for (size_t i = 0; i < e->list.n; i++) {
        enum status st = bx_eval(e->list.items[i], ev, &v, err);

        if (st != ST_OK)
            return st;
        if (v.null) {
            null = true;
        } else if (v.b == stop_at) {
            *out = datum_bool(stop_at);
            return ST_OK;
        }
    }
    *out = null ? datum_null(TYPE_BOOL) : datum_bool(!stop_at);
    return ST_OK;
}

static enum status eval_test(const struct bx *e, const struct eval *ev, struct datum *out,
                             struct err *err)
{
    struct datum v;
    enum status st = bx_eval(e->test.arg, ev, &v, err);
    bool yes = false;

    if (st != ST_OK)
        return st;
    switch (e->test.test) {
    case TEST_NULL:
    case TEST_UNKNOWN:
        yes = v.null;
        break;
    case TEST_TRUE:
        yes = datum_is_true(&v);
        break;
    case TEST_FALSE:
        yes = datum_is_false(&v);
        break;
    }
    *out = datum_bool(yes != e->test.negated);
    return ST_OK;
}

/* IS DISTINCT FROM and NULLIF. */
static enum status eval_distinct(const struct bx *e, const struct eval *ev, struct datum *out,
                                 struct err *err)
{
    struct datum a, b, eq;
    enum status st = ST_OK;
    bool differ;

    TRY(bx_eval(e->distinct.left, ev, &a, err));
    TRY(bx_eval(e->distinct.right, ev, &b, err));
    if (a.null || b.null) {
        differ = a.null != b.null;
    } else {
        TRY(compare_pair(e->distinct.eq, (struct datum[]){a, b}, ev, &eq, err));
        differ = !datum_is_true(&eq);
    }
    if (e->kind == BX_DISTINCT) {
        *out = datum_bool(differ != e->distinct.negated);
    } else {
        *out = a;
        if (!differ)
            *out = datum_null(e->type);
    }
out:
    return st;
}

static enum status eval_in(const struct bx *e, const struct eval *ev, struct datum *out,
                           struct err *err)
{
    struct datum pair[2], eq;
    bool null = false;
    enum status st = ST_OK;

    TRY(check_list(ev, e->in.set != NULL ? 1 : e->in.n, err));
    TRY(bx_eval(e->in.arg, ev, &pair[0], err));
    if (e->in.set != NULL) {
        *out = bx_set_has(e->in.set, &pair[0], e->in.negated);
        return ST_OK;
    }
    if (pair[0].null && e->in.n > 0) {
        *out = datum_null(TYPE_BOOL);
        return ST_OK;
    }
    for (size_t i = 0; i < e->in.n; i++) {
        TRY(bx_eval(e->in.items[i], ev, &pair[1], err));
        TRY(compare_pair(e->in.eq, pair, ev, &eq, err));
        if (datum_is_true(&eq)) {
            *out = datum_bool(!e->in.negated);
            return ST_OK;
        }
        null |= eq.null;
    }
    *out = null ? datum_null(TYPE_BOOL) : datum_bool(e->in.negated);
out:
    return st;
}

/* = ANY and <> ALL where equal values have equal bytes. */
static bool any_by_bytes(const struct bx *e)
{
    const struct func *op = e->any.op;

    return op->cmp == (e->any.all ? CMP_NE : CMP_EQ) && op->args[0] == op->args[1] &&
           !type_key_is_inexact(op->args[0]) && type_collator(e->any.arg->type) == 0;
}

static struct datum find_by_bytes(const struct bx *e, const struct datum *left,
                                  struct array_iter *items)
{
    bool null = left->null;

    if (items->n > 0 && !null && array_find(items, left, &null))
        return datum_bool(!e->any.all);
    return items->n > 0 && null ? datum_null(TYPE_BOOL) : datum_bool(e->any.all);
}

/* Of no items all pass and none does, whatever is on the left. */
static enum status eval_any(const struct bx *e, const struct eval *ev, struct datum *out,
                            struct err *err)
{
    struct datum pair[2], array, one;
    struct array_iter it;
    enum status st = ST_OK;

    TRY(bx_eval(e->any.arg, ev, &pair[0], err));
    if (e->any.set != NULL) {
        *out = bx_set_has(e->any.set, &pair[0], e->any.all);
        return ST_OK;
    }
    TRY(bx_eval(e->any.array, ev, &array, err));
    *out = datum_null(TYPE_BOOL);
    if (array.null)
        return ST_OK;
    *out = datum_bool(e->any.all);
    array_open(&array, &it);
    if (any_by_bytes(e)) {
        *out = find_by_bytes(e, &pair[0], &it);
        return check_call(ev, &array, 1, out, err);
    }
    while (array_next(&it, ev->mem, &pair[1])) {
        TRY(func_call(e->any.op, ev->env, pair, 2, ev->mem, &one, err));
        *out = e->any.all ? logic_and(*out, one) : logic_or(*out, one);
        if (!out->null && out->b != e->any.all)
            break;
        TRY(check_call(ev, pair, 2, &one, err));
    }
out:
    return st;
}

static enum status eval_case(const struct bx *e, const struct eval *ev, struct datum *out,
                             struct err *err)
{
    struct eval whens = *ev;
    struct datum tested;

    if (check_list(ev, e->kase.n, err) != ST_OK)
        return ST_REJECT;
    if (e->kase.arg != NULL) {
        enum status st = bx_eval(e->kase.arg, ev, &tested, err);

        if (st != ST_OK)
            return st;
        whens.tested = &tested;
    }
    for (size_t i = 0; i < e->kase.n; i++) {
        bool yes;
        enum status st = bx_true(e->kase.whens[i].when, &whens, &yes, err);

        if (st != ST_OK)
            return st;
        if (yes)
            return bx_eval(e->kase.whens[i].then, ev, out, err);
    }
    if (e->kase.otherwise != NULL)
        return bx_eval(e->kase.otherwise, ev, out, err);
    *out = datum_null(e->type);
    return ST_OK;
}

static enum status eval_minmax(const struct bx *e, const struct eval *ev, struct datum *out,
                               struct err *err)
{
    struct datum pair[2], before;
    enum status st = ST_OK;

    TRY(check_list(ev, e->minmax.n, err));
    pair[0] = datum_null(e->type);
    for (size_t i = 0; i < e->minmax.n; i++) {
        TRY(bx_eval(e->minmax.items[i], ev, &pair[1], err));
        if (pair[1].null)
            continue;
        if (pair[0].null) {
            pair[0] = pair[1];
            continue;
        }
        TRY(compare_pair(e->minmax.before, (struct datum[]){pair[1], pair[0]}, ev, &before, err));
        if (datum_is_true(&before))
            pair[0] = pair[1];
    }
    *out = pair[0];
out:
    return st;
}

static enum status eval_coalesce(const struct bx *e, const struct eval *ev, struct datum *out,
                                 struct err *err)
{
    if (check_list(ev, e->list.n, err) != ST_OK)
        return ST_REJECT;
    *out = datum_null(e->type);
    for (size_t i = 0; i < e->list.n; i++) {
        enum status st = bx_eval(e->list.items[i], ev, out, err);

        if (st != ST_OK || !out->null)
            return st;
    }
    return ST_OK;
}

static enum status eval_cast(const struct bx *e, const struct eval *ev, struct datum *out,
                             struct err *err)
{
    struct datum v;
    enum status st = bx_eval(e->cast.arg, ev, &v, err);

    if (st != ST_OK)
        return st;
    if (e->cast.cast->relabel || v.null) {
        *out = v;
        out->type = e->type;
        return type_collator(e->type) != 0 ? collated_check(ev->env, out, err) : ST_OK;
    }
    st = cast_run_to(e->type, e->cast.cast, ev->env, &v, ev->mem, out, err);
    return st == ST_OK ? check_call(ev, &v, 1, out, err) : st;
}

static enum status name_domain(const struct domain_rules *d, const char *constraint,
                               struct err *err)
{
    if (err != NULL)
        err_put_text(err, ERR_DATATYPE, "%s", d->name);
    return err_table(err, d->schema, NULL, NULL, constraint);
}

static enum status check_one(const struct domain_rules *d, const struct datum *value,
                             const struct func_env *env, struct arena *mem, struct err *err)
{
    struct frame frame = {.slots = (struct datum *)(uintptr_t)value}; /* only looked at */
    struct eval ev = {.frame = &frame, .env = env, .mem = mem};
    struct datum holds;
    enum status st = ST_OK;

    if (value->null && d->not_null) {
        (void)err_set(err, ST_REJECT, SQLSTATE_NOT_NULL_VIOLATION,
                      "domain %s does not allow null values", d->name);
        return name_domain(d, NULL, err);
    }
    TRY(limit_stack(err));
    for (size_t i = 0; i < d->n; i++) {
        TRY(d->items[i].author.role != 0
                ? eval_as_author(d->items[i].cond, d->items[i].author, &ev, &holds, err)
                : bx_eval(d->items[i].cond, &ev, &holds, err));
        if (holds.null || holds.b)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_CHECK_VIOLATION,
                      "value for domain %s violates check constraint \"%s\"", d->name,
                      d->items[i].name);
        return name_domain(d, d->items[i].name, err);
    }
out:
    return st;
}

enum status domain_check(const struct domain_rules *d, const struct datum *value,
                         const struct func_env *env, struct arena *mem, struct err *err)
{
    struct array_iter it;
    struct datum item;
    enum status inner = d->inner != NULL ? domain_check(d->inner, value, env, mem, err) : ST_OK;

    if (inner != ST_OK)
        return inner;
    if (!d->of_items)
        return check_one(d, value, env, mem, err);
    if (value->null)
        return ST_OK;
    array_open(value, &it);
    while (array_next(&it, mem, &item)) {
        enum status st = check_one(d, &item, env, mem, err);

        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

static enum status eval_typmod(const struct bx *e, const struct eval *ev, struct datum *out,
                               struct err *err)
{
    struct datum v;
    enum status st = bx_eval(e->typmodded.arg, ev, &v, err);

    if (st == ST_OK && e->typmodded.domain != NULL)
        st = domain_check(e->typmodded.domain, &v, ev->env, ev->mem, err);
    else if (st == ST_OK && !v.null)
        st = typmod_apply(e->type, e->typmod, e->typmodded.context, ev->mem, &v, err);
    if (st == ST_OK)
        *out = v;
    return st;
}

static enum status eval_subquery(const struct bx *e, const struct eval *ev, struct datum *out,
                                 struct err *err)
{
    /* Subqueries and views put one expression below the other. */
    if (limit_stack(err) != ST_OK)
        return ST_REJECT;
    if (ev->run == NULL)
        return err_set(err, ST_REJECT, SQLSTATE_FEATURE_NOT_SUPPORTED,
                       "a subquery cannot be used here");
    return ev->env->executor->subquery(e, ev, out, err);
}

static void eval_var(const struct bx *e, const struct eval *ev, struct datum *out)
{
    const struct frame *f = ev->frame;

    for (unsigned i = e->var.level; i > 0; i--)
        f = f->outer;
    *out = f->slots[e->var.slot];
}

enum status bx_eval(const struct bx *e, const struct eval *ev, struct datum *out, struct err *err)
{
    enum status st;

    switch (e->kind) {
    case BX_CONST:
        *out = e->konst;
        return ST_OK;
    case BX_PARAM:
        *out = ev->params[e->param];
        return ST_OK;
    case BX_VAR:
        eval_var(e, ev, out);
        return ST_OK;
    case BX_FUNC:
        return eval_func(e, ev, out, err);
    case BX_AND:
    case BX_OR:
        return eval_logic(e, ev, out, err);
    case BX_NOT:
        st = bx_eval(e->unary, ev, out, err);
        if (st == ST_OK)
            *out = logic_not(*out);
        return st;
    case BX_TEST:
        return eval_test(e, ev, out, err);
    case BX_DISTINCT:
    case BX_NULLIF:
        return eval_distinct(e, ev, out, err);
    case BX_IN:
        return eval_in(e, ev, out, err);
    case BX_ANY:
        return eval_any(e, ev, out, err);
    case BX_CASE:
        return eval_case(e, ev, out, err);
    case BX_CAST:
        return eval_cast(e, ev, out, err);
    case BX_TYPMOD:
        return eval_typmod(e, ev, out, err);
    case BX_COALESCE:
        return eval_coalesce(e, ev, out, err);
    case BX_MINMAX:
        return eval_minmax(e, ev, out, err);
    case BX_TESTED:
        *out = *ev->tested;
        return ST_OK;
    case BX_SUBQUERY:
        return eval_subquery(e, ev, out, err);
    case BX_AGG:
        break;
    }
    return err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR,
                   "an aggregate was left outside of grouping");
}

/* Most filters compare a column with a value: that wants neither a copy nor a call. False: it is no such condition. */
static inline bool compare_in_place(const struct bx *e, const struct eval *ev, bool *out)
{
    /* For each operator: is it true of less, equal and greater? */
    static const bool holds[][3] = {
        [CMP_EQ] = {false, true, false}, [CMP_NE] = {true, false, true},
        [CMP_LT] = {true, false, false}, [CMP_LE] = {true, true, false},
        [CMP_GT] = {false, false, true}, [CMP_GE] = {false, true, true}};
    const struct datum *a, *b;

    if (e->kind != BX_FUNC || e->func.func->cmp == CMP_NONE)
        return false;
    a = bx_peek(e->func.args[0], ev);
    b = bx_peek(e->func.args[1], ev);
    if (a == NULL || b == NULL || a->null || b->null || a->type != b->type ||
        type_ops(a->type)->form != FORM_INT)
        return false;
    *out = holds[e->func.func->cmp][1 + (a->i > b->i) - (a->i < b->i)];
    return true;
}

enum status bx_true(const struct bx *e, const struct eval *ev, bool *out, struct err *err)
{
    struct datum v;
    enum status st;

    if (compare_in_place(e, ev, out))
        return ST_OK;
    st = bx_eval(e, ev, &v, err);
    if (st == ST_OK)
        *out = datum_is_true(&v);
    return st;
}

enum status bx_all_true(struct bx *const *conds, size_t n, const struct eval *ev, bool *out,
                        struct err *err)
{
    if (n > 1 && check_list(ev, n, err) != ST_OK)
        return ST_REJECT;
    *out = true;
    for (size_t i = 0; i < n && *out; i++) {
        enum status st = bx_true(conds[i], ev, out, err);

        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

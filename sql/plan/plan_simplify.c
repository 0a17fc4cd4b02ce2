/*
 * Simplifies the conditions of a block before paths are chosen. Parameters become constants if
 * their values are given, constant branches disappear, and NOT moves inward. What is left are
 * comparisons that an index can answer and that the statistics can estimate.
 *
 * Subtrees may be shared, so a node is changed in place only if it keeps its value, NULL included.
 */
#include "base/arena_array.h"
#include "sql/plan/plan_int.h"

static struct bx *simplify(struct planner *p, struct bx *e);
static bool is_indexed_expression(const struct planner *p, const struct bx *e);

static struct bx *copy_of(struct planner *p, const struct bx *e)
{
    return memcpy(arena_alloc(p->mem, sizeof *e), e, sizeof *e);
}

static struct bx *constant(struct planner *p, const struct bx *like, struct datum value)
{
    struct bx *k = arena_alloc(p->mem, sizeof *k);

    *k = (struct bx){.kind = BX_CONST, .type = like->type, .typmod = like->typmod, .konst = value};
    k->pos = like->pos;
    k->konst.type = like->type;
    return k;
}

static bool is_null(const struct bx *e)
{
    return e->kind == BX_CONST && e->konst.null;
}

static bool is_bool(const struct bx *e, bool value)
{
    return e->kind == BX_CONST && !e->konst.null && e->konst.b == value;
}

static bool is_comparison(const struct bx *e)
{
    return e->kind == BX_FUNC && e->func.n == 2 && e->func.func->cmp != CMP_NONE &&
           e->func.func->routine == NULL && !e->func.func->lax &&
           !type_is_record(e->func.args[0]->type);
}

static struct bx *compare(struct planner *p, const struct func *op, struct bx *a, struct bx *b)
{
    return plan_call(p, op, (struct bx *[]){a, b}, 2);
}

/* NOT */

static struct bx *negation(struct planner *p, struct bx *e);

/* The operator for the same types that is true where this one is false; or NULL. */
static const struct func *negator_of(const struct func *f, enum sql_type left, enum sql_type right)
{
    static const char *const signs[] = {[CMP_EQ] = "=",  [CMP_NE] = "<>", [CMP_LT] = "<",
                                        [CMP_LE] = "<=", [CMP_GT] = ">",  [CMP_GE] = ">="};
    enum cmp_op cmp = cmp_negate(f->cmp);
    const struct func *op;
    struct err ignored;

    if (oper_resolve(NULL, signs[cmp], left, right, 0, &op, &ignored) != ST_OK || op->cmp != cmp ||
        op->args[0] != f->args[0] || op->args[1] != f->args[1])
        return NULL;
    return op;
}

static struct bx *negated_comparison(struct planner *p, const struct bx *e)
{
    struct bx *a = e->func.args[0], *b = e->func.args[1];
    const struct func *op = negator_of(e->func.func, a->type, b->type);

    return op == NULL ? NULL : compare(p, op, a, b);
}

/* NOT (a <> ALL (array)) is a = ANY (array). */
static struct bx *negated_all(struct planner *p, const struct bx *e)
{
    const struct func *op = e->any.op;
    struct bx *out;

    if (!e->any.all || op->cmp != CMP_NE || op->routine != NULL || op->lax ||
        type_is_record(e->any.arg->type) || !type_is_array(e->any.array->type))
        return NULL;
    op = negator_of(op, e->any.arg->type, type_item_of(e->any.array->type));
    if (op == NULL)
        return NULL;
    out = copy_of(p, e);
    out->any.op = op;
    out->any.all = false;
    return out;
}

/* NOT e without a NOT at its top, or NULL if there is no such form. */
static struct bx *pushed_negation(struct planner *p, struct bx *e)
{
    struct bx *out;

    if (e->kind == BX_NOT)
        return e->unary;
    if (is_comparison(e))
        return negated_comparison(p, e);
    if (e->kind == BX_ANY)
        return negated_all(p, e);
    if (e->kind != BX_AND && e->kind != BX_OR && e->kind != BX_TEST && e->kind != BX_IN &&
        e->kind != BX_DISTINCT)
        return NULL;
    out = copy_of(p, e);
    if (e->kind == BX_TEST) {
        out->test.negated = !e->test.negated;
    } else if (e->kind == BX_IN) {
        out->in.negated = !e->in.negated;
    } else if (e->kind == BX_DISTINCT) {
        out->distinct.negated = !e->distinct.negated;
    } else {
        out->kind = e->kind == BX_AND ? BX_OR : BX_AND;
        out->list.items = arena_alloc(p->mem, e->list.n * sizeof *out->list.items);
        for (size_t i = 0; i < e->list.n; i++)
            out->list.items[i] = negation(p, e->list.items[i]);
    }
    return out;
}

static struct bx *negation(struct planner *p, struct bx *e)
{
    struct bx *out = pushed_negation(p, e);

    if (out == NULL) {
        out = arena_alloc(p->mem, sizeof *out);
        *out = (struct bx){.kind = BX_NOT, .type = TYPE_BOOL, .typmod = -1, .unary = e};
        out->pos = e->pos;
    }
    return out;
}

/* Constant branches */

static struct bx *simplify_list(struct planner *p, struct bx *e)
{
    bool decides = e->kind == BX_OR;
    size_t n = 0;

    for (size_t i = 0; i < e->list.n; i++) {
        if (is_bool(e->list.items[i], decides))
            return e->list.items[i];
        n += !is_bool(e->list.items[i], !decides);
    }
    if (n == 0)
        return constant(p, e, (struct datum){.b = !decides});
    if (n < e->list.n) {
        struct bx *const *items = e->list.items;
        size_t n_items = e->list.n;

        e = copy_of(p, e);
        e->list.items = arena_alloc(p->mem, n * sizeof *e->list.items);
        e->list.n = 0;
        for (size_t i = 0; i < n_items; i++)
            if (!is_bool(items[i], !decides))
                e->list.items[e->list.n++] = items[i];
    }
    return n == 1 ? e->list.items[0] : e;
}

static struct bx *simplify_coalesce(struct bx *e)
{
    size_t i = 0;

    while (i + 1 < e->list.n && is_null(e->list.items[i]))
        i++;
    return i + 1 == e->list.n || e->list.items[i]->kind == BX_CONST ? e->list.items[i] : e;
}

/* Evaluates the value that CASE tests, below any casts, for a constant. NULL if that fails. */
static struct bx *tested_value(struct planner *p, const struct bx *e, struct bx *value)
{
    struct bx *cast;

    if (e->kind != BX_CAST)
        return e->kind == BX_TESTED ? value : NULL;
    cast = copy_of(p, e);
    cast->cast.arg = tested_value(p, e->cast.arg, value);
    return cast->cast.arg != NULL ? bx_folded(cast, p->opts->env, p->mem) : NULL;
}

/* The condition of a branch, with the value that CASE tests if both are constants. */
static const struct bx *when_of(struct planner *p, const struct bx *e, size_t i)
{
    const struct bx *when = e->kase.whens[i].when, *folded = NULL;
    struct bx *tested = e->kase.arg != NULL && is_comparison(when)
                            ? tested_value(p, when->func.args[0], e->kase.arg)
                            : NULL;

    if (tested != NULL)
        folded = bx_folded(compare(p, when->func.func, tested, when->func.args[1]), p->opts->env,
                           p->mem);
    return folded != NULL ? folded : when;
}

static struct bx *simplify_case(struct planner *p, struct bx *e)
{
    if (e->kase.arg != NULL && e->kase.arg->kind != BX_CONST)
        return e;
    for (size_t i = 0; i < e->kase.n; i++) {
        const struct bx *when = when_of(p, e, i);

        if (when->kind != BX_CONST)
            return e;
        if (is_bool(when, true))
            return e->kase.whens[i].then;
    }
    return e->kase.otherwise != NULL ? e->kase.otherwise : constant(p, e, datum_null(e->type));
}

static struct bx *simplify_call(struct planner *p, struct bx *e)
{
    struct bx *body = p->inline_depth > 0 ? plan_inlined_call(p, e) : NULL;

    p->has_calls = true;
    if (body == NULL)
        return e;
    p->inline_depth--;
    body = simplify(p, body);
    p->inline_depth++;
    return body;
}

/* condition = true, and the like. A column keeps its comparison, which an index answers. */
static struct bx *simplify_boolean_comparison(struct planner *p, struct bx *e)
{
    enum cmp_op op = e->func.func->cmp;
    struct bx *a = e->func.args[0], *b = e->func.args[1];
    struct bx *value = a->kind == BX_CONST ? a : b, *other = value == a ? b : a;
    bool wanted = is_bool(value, op == CMP_EQ);

    if (value->kind != BX_CONST || (op != CMP_EQ && op != CMP_NE) ||
        (op == CMP_EQ && other->kind == BX_VAR) || is_indexed_expression(p, other))
        return e;
    return wanted ? other : negation(p, other);
}

/* ~<~ and its siblings compare bytes, as the plain operators do here. */
static struct bx *simplify_pattern_operator(struct planner *p, struct bx *e)
{
    static const char *const signs[] = {
        [CMP_LT] = "~<~", [CMP_LE] = "~<=~", [CMP_GT] = "~>~", [CMP_GE] = "~>=~"};

    for (int op = CMP_LT; op <= CMP_GE; op++)
        if (strcmp(e->func.func->name, signs[op]) == 0)
            return plan_compare(p, (enum cmp_op)op, e->func.args[0], e->func.args[1]);
    return e;
}

/* A cast from text to varchar and back, or the reverse, is dropped. */
static struct bx *simplify_text_relabel(struct planner *p, struct bx *e)
{
    const struct bx *inner = e->cast.arg;

    if (!plan_is_text_relabel(inner) || inner->cast.arg->type != e->type ||
        is_indexed_expression(p, inner))
        return e;
    return inner->cast.arg;
}

static bool has_null(struct bx *const *items, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (is_null(items[i]))
            return true;
    return false;
}

static bool is_strict_call_of_null(const struct bx *e)
{
    return e->kind == BX_FUNC && !e->func.func->lax && !e->func.spread && !bx_gives_rows(e) &&
           has_null(e->func.args, e->func.n);
}

static struct bx *simplify_node(struct planner *p, struct bx *e)
{
    struct bx *pushed;

    if (e->kind == BX_AND || e->kind == BX_OR)
        return simplify_list(p, e);
    if (e->kind == BX_IN || e->kind == BX_ANY)
        bx_prepare_set(e, p->mem);
    if (is_strict_call_of_null(e))
        return constant(p, e, datum_null(e->type));
    if (e->kind == BX_FUNC && e->func.func->routine != NULL)
        return simplify_call(p, e);
    if (plan_is_text_relabel(e))
        return simplify_text_relabel(p, e);
    if (e->kind == BX_COALESCE)
        return simplify_coalesce(e);
    if (e->kind == BX_CASE)
        return simplify_case(p, e);
    if (is_comparison(e) && e->func.args[0]->type == TYPE_BOOL)
        return simplify_boolean_comparison(p, e);
    if (e->kind == BX_FUNC && e->func.func->name[0] == '~' && e->func.n == 2)
        return simplify_pattern_operator(p, e);
    pushed = e->kind == BX_NOT ? pushed_negation(p, e->unary) : NULL;
    return pushed != NULL ? pushed : e;
}

struct children {
    struct planner *p;
    bool changed;
};

static bool simplify_child(void *arg, struct bx **child)
{
    struct children *c = arg;
    struct bx *before = *child;

    *child = simplify(c->p, before);
    c->changed |= *child != before;
    return true;
}

static bool has_term(const struct bx *whole, const struct bx *e)
{
    for (size_t i = 0; (whole->kind == BX_AND || whole->kind == BX_OR) && i < whole->list.n; i++)
        if (has_term(whole->list.items[i], e))
            return true;
    return bx_equal(whole, e);
}

/* An index expression or the condition of a partial index is matched as it was written. */
static bool is_indexed_expression(const struct planner *p, const struct bx *e)
{
    const struct query *q = p->simplifying;

    for (size_t i = 0; i < q->n_rtes; i++)
        for (size_t k = 0; k < q->rtes[i]->n_computed; k++)
            if (has_term(q->rtes[i]->computed[k].value, e))
                return true;
    return false;
}

static struct bx *simplify(struct planner *p, struct bx *e)
{
    struct children c = {.p = p};
    struct bx *out;

    if (e->kind == BX_PARAM) {
        p->has_parameters = true;
        if (p->opts->params == NULL || type_is_record(e->type))
            return e;
        return constant(p, e, p->opts->params[e->param]);
    }
    if (e->kind == BX_VAR || e->kind == BX_CONST || is_indexed_expression(p, e))
        return e;
    (void)bx_each(e, simplify_child, &c); /* never stops */
    /* The arguments of an inlined function may be constants. */
    out = c.changed || p->has_calls ? bx_folded(e, p->opts->env, p->mem) : NULL;
    if (out != NULL)
        return out;
    out = simplify_node(p, e);
    return out->type == e->type ? out : e;
}

/* Conditions, where NULL means false */

static struct bx *as_condition(struct planner *p, struct bx *e);

/* Returns whether e is false or NULL for every row. */
static bool is_never_true(const struct bx *e)
{
    if (e->kind == BX_IN)
        return e->in.negated && !e->in.eq->lax && has_null(e->in.items, e->in.n) &&
               access_is_steady(e);
    if (e->kind == BX_ANY)
        return is_null(e->any.array) && access_is_steady(e);
    return is_null(e);
}

/* The operands of AND and OR are conditions too. The node may be shared, so it is copied. */
static struct bx *list_as_condition(struct planner *p, struct bx *e)
{
    struct bx *out = e;

    for (size_t i = 0; i < e->list.n; i++) {
        struct bx *item = as_condition(p, e->list.items[i]);
        size_t size = e->list.n * sizeof *e->list.items;

        if (item == e->list.items[i])
            continue;
        if (out == e) {
            out = copy_of(p, e);
            out->list.items = memcpy(arena_alloc(p->mem, size), e->list.items, size);
        }
        out->list.items[i] = item;
    }
    return out == e ? e : simplify_list(p, out);
}

/* Returns a condition that passes the same rows, in a form that an index can answer. */
static struct bx *as_condition(struct planner *p, struct bx *e)
{
    struct bx *left, *right, *test;

    if (is_indexed_expression(p, e))
        return e;
    if (is_never_true(e))
        return constant(p, e, (struct datum){.b = false});
    if (e->kind == BX_AND || e->kind == BX_OR)
        return list_as_condition(p, e);
    if (e->kind == BX_TEST && e->test.test == TEST_TRUE && !e->test.negated &&
        e->test.arg->kind != BX_VAR)
        return e->test.arg;
    if (e->kind != BX_DISTINCT || !e->distinct.negated || type_is_record(e->distinct.left->type))
        return e;
    left = e->distinct.left;
    right = e->distinct.right;
    if (left->kind != BX_CONST && right->kind != BX_CONST)
        return e;
    if (!is_null(left) && !is_null(right))
        return compare(p, e->distinct.eq, left, right);
    test = arena_alloc(p->mem, sizeof *test);
    *test = (struct bx){.kind = BX_TEST, .type = TYPE_BOOL, .typmod = -1, .pos = e->pos};
    test->test.arg = is_null(left) ? right : left;
    test->test.test = TEST_NULL;
    return test;
}

struct conditions {
    struct bx **items;
    size_t n, cap;
};

static void add_condition(struct planner *p, struct conditions *all, struct bx *e)
{
    e = as_condition(p, e);
    if (e->kind == BX_AND) {
        for (size_t i = 0; i < e->list.n; i++)
            add_condition(p, all, e->list.items[i]);
        return;
    }
    if (is_bool(e, true))
        return;
    ARENA_RESERVE(p->mem, all->items, all->n, all->cap, 1);
    all->items[all->n++] = e;
}

static void simplify_conditions(struct planner *p, struct bx ***io_conds, size_t *io_n)
{
    struct conditions all = {.cap = *io_n};

    if (*io_n == 0)
        return;
    all.items = arena_alloc(p->mem, all.cap * sizeof *all.items);
    for (size_t i = 0; i < *io_n; i++)
        add_condition(p, &all, simplify(p, (*io_conds)[i]));
    *io_conds = all.items;
    *io_n = all.n;
}

static void simplify_joins(struct planner *p, struct jtree *j)
{
    if (j == NULL)
        return;
    for (size_t i = 0; i < j->n_parts; i++)
        simplify_joins(p, j->parts[i]);
    simplify_conditions(p, &j->conds, &j->n_conds);
}

/* ORDER BY CASE WHEN $1 = 'size' THEN size END. A key that has become a constant is dropped. */
static void simplify_sort_keys(struct planner *p, struct query *q)
{
    size_t n = 0;

    if (q->kind != QUERY_SELECT || q->n_distinct_on > 0 || q->with_ties)
        return;
    for (size_t i = 0; i < q->n_order; i++) {
        unsigned target = q->order[i].target;

        if (target >= q->n_visible && q->targets[target]->kind == BX_CASE)
            q->targets[target] = simplify(p, q->targets[target]);
        if (q->targets[target]->kind != BX_CONST)
            q->order[n++] = q->order[i];
    }
    q->n_order = n;
}

/* A page of one table is read in the same way whatever its size. The size of an inner block decides
 * how the blocks around it are read. */
static bool limit_affects_plan(const struct planner *p, const struct query *q)
{
    return q != p->outermost || q->n_rtes > 1 || q->grouped;
}

enum status plan_simplify(struct planner *p, struct query *q)
{
    enum status st = ST_OK;

    if (q->kind == QUERY_SETOP) {
        TRY(plan_simplify(p, q->left));
        TRY(plan_simplify(p, q->right));
    }
    p->simplifying = q;
    if (q->having != NULL)
        plan_push_having(p, q);
    simplify_conditions(p, &q->where, &q->n_where);
    simplify_joins(p, q->from);
    for (size_t i = 0; i < q->n_rtes; i++)
        simplify_conditions(p, &q->rtes[i]->policies, &q->rtes[i]->n_policies);
    simplify_sort_keys(p, q);
    if (q->limit != NULL && (p->opts->params != NULL || limit_affects_plan(p, q)))
        q->limit = simplify(p, q->limit);
    if (p->opts->params != NULL && q->offset != NULL)
        q->offset = simplify(p, q->offset);
    for (size_t i = 0; i < q->n_rtes; i++) {
        struct rte *r = q->rtes[i];

        if (r->kind == RTE_WITH)
            plan_place_with(p, q, (unsigned)i);
        if (r->kind == RTE_CALLS && r->query != NULL) { /* see routine_inline */
            r->kind = RTE_QUERY;
            r->n_calls = 0;
        }
        if (r->kind == RTE_QUERY && (q->inner_only >> i & 1) == 0)
            TRY(plan_simplify(p, r->query));
    }
out:
    return st;
}

/*
 * Predicate pushdown: conditions of WHERE move into views, derived tables and both sides of a UNION,
 * where an index may answer them.
 *
 * Only comparisons of plain columns with values that no row decides move. They cannot fail, and
 * hand the row to no other function: so it does not show that they are now asked of rows which the
 * view hides (security_barrier).
 */
#include "base/check.h"
#include "sql/plan/plan_int.h"

static bool is_value(const struct bx *e);

static bool child_is_value(void *arg, struct bx **child)
{
    (void)arg;
    return is_value(*child);
}

/* The same in every block, and for all rows. */
static bool is_value(const struct bx *e)
{
    if (e->kind == BX_VAR || e->kind == BX_SUBQUERY ||
        (e->kind == BX_FUNC &&
         (e->func.func->volatility == FUNC_VOLATILE || e->func.func->routine != NULL)))
        return false;
    return bx_each(e, child_is_value, NULL);
}

/* A condition on the columns of `from` is made anew of those of `into`, whose rows these are. */
struct pushdown {
    struct planner *p;
    const struct rte *from;
    const struct query *into;
};

/* DISTINCT ON and windows combine rows. A condition may only remove whole groups of these. */
static bool is_constant_in_groups(const struct query *q, int target)
{
    bool is_key = q->n_distinct_on == 0;

    for (size_t i = 0; i < q->n_distinct_on; i++)
        is_key |= bx_equal(q->targets[q->distinct_on[i]], q->targets[target]);
    for (size_t i = 0; is_key && i < q->n_windows; i++) {
        is_key = q->windows[i]->n_calls == 0;
        for (size_t k = 0; k < q->windows[i]->n_partition; k++)
            is_key |= bx_equal(q->windows[i]->partition[k], q->targets[target]);
    }
    return is_key;
}

/* Of a relation of the block, before its rows are grouped; NULL: the target is no such column. */
static struct bx *column_behind(const struct query *q, int target)
{
    struct bx *e = q->targets[target];
    const struct bx *bare;

    if (!is_constant_in_groups(q, target))
        return NULL;
    for (size_t i = 0; q->grouped && i < q->n_group_keys; i++) {
        if (e->kind == BX_VAR && e->var.level == 0 && e->var.slot == q->group_slots[i]) {
            e = q->group_keys[i];
            break;
        }
    }
    bare = e->kind == BX_CAST && e->cast.cast->relabel ? e->cast.arg : e;
    for (size_t i = 0; bare->kind == BX_VAR && i < q->n_rtes; i++)
        if (access_column_at(q->rtes[i], bare) >= 0)
            return e;
    return NULL;
}

static struct bx *copy_of(const struct pushdown *d, const struct bx *e)
{
    return memcpy(arena_alloc(d->p->mem, sizeof *e), e, sizeof *e);
}

/* This and the next three: NULL if it cannot move. */
static struct bx *push_operand(const struct pushdown *d, struct bx *e)
{
    int column = access_column_of(d->from, e);
    struct bx *out;

    if (column < 0)
        return is_value(e) ? e : NULL;
    if (type_is_record(e->type)) /* comparing them fails where a field has no order */
        return NULL;
    if (e->kind == BX_VAR) {
        out = column_behind(d->into, column);
        return out != NULL && out->type == e->type ? out : NULL;
    }
    out = copy_of(d, e);
    out->cast.arg = push_operand(d, e->cast.arg);
    return out->cast.arg == NULL ? NULL : out;
}

static struct bx **push_all(const struct pushdown *d, struct bx *const *items, size_t n,
                            struct bx *(*push)(const struct pushdown *d, struct bx *e))
{
    struct bx **out = arena_alloc(d->p->mem, (n + 1) * sizeof *out);

    for (size_t i = 0; i < n; i++)
        if ((out[i] = push(d, items[i])) == NULL)
            return NULL;
    return out;
}

static bool compares(const struct func *f)
{
    return f->cmp != CMP_NONE && f->routine == NULL;
}

static struct bx *push_condition(const struct pushdown *d, struct bx *e)
{
    struct bx *out = copy_of(d, e);
    bool good = false;

    if (e->kind == BX_AND || e->kind == BX_OR) {
        good = (out->list.items = push_all(d, e->list.items, e->list.n, push_condition)) != NULL;
    } else if (e->kind == BX_FUNC && compares(e->func.func)) {
        good = (out->func.args = push_all(d, e->func.args, e->func.n, push_operand)) != NULL;
    } else if (e->kind == BX_IN && compares(e->in.eq)) {
        good = (out->in.arg = push_operand(d, e->in.arg)) != NULL &&
               (out->in.items = push_all(d, e->in.items, e->in.n, push_operand)) != NULL;
    } else if (e->kind == BX_ANY && compares(e->any.op) && is_value(e->any.array)) {
        good = (out->any.arg = push_operand(d, e->any.arg)) != NULL;
    } else if (e->kind == BX_TEST) {
        good = (out->test.arg = push_operand(d, e->test.arg)) != NULL;
    }
    return good ? out : NULL;
}

/* Does it give the same of the rows that pass, whether the others are there or not? */
static bool takes_conditions(const struct query *q)
{
    return q->limit == NULL && q->offset == NULL && q->n_sets == 0 && q->key_calls.n == 0 &&
           q->target_calls.n == 0;
}

/* True: every row that `into` gives has passed it. */
static bool push_into(struct planner *p, const struct rte *from, struct query *into, struct bx *e)
{
    struct bx *pushed, **where;
    bool left, right;

    if (!takes_conditions(into) || into->kind == QUERY_VALUES)
        return false;
    if (into->kind == QUERY_SETOP) {
        /* All rows of an EXCEPT come from its left side. */
        left = push_into(p, from, into->left, e);
        right = into->setop == SETOP_EXCEPT || push_into(p, from, into->right, e);
        return left && right;
    }
    pushed = push_condition(&(struct pushdown){p, from, into}, e);
    if (pushed == NULL)
        return false;
    where = arena_alloc(p->mem, (into->n_where + 1) * sizeof *where);
    for (size_t i = 0; i < into->n_where; i++)
        where[i] = into->where[i];
    where[into->n_where++] = pushed;
    into->where = where;
    return true;
}

struct query *plan_derived_of(const struct rte *r)
{
    if (r->kind == RTE_WITH && r->with->dml == NULL && r->with->step == NULL &&
        plan_with_at_mention(r->with))
        return r->with->query;
    return r->kind == RTE_QUERY ? r->query : NULL;
}

/* True: the condition has moved, and need not be asked here any more. */
static bool push_where(struct planner *p, const struct query *q, struct bx *e)
{
    uint64_t mask = plan_mask(q, e);
    struct prefix_range range;
    const struct rte *r;

    if (__builtin_popcountll(mask) != 1 || (mask & nullable_mask(q->from)) != 0)
        return false;
    r = q->rtes[__builtin_ctzll(mask)];
    if (plan_derived_of(r) == NULL)
        return false;
    if (!plan_prefix_range(p, e, &range) || range.text->type != TYPE_TEXT)
        return push_into(p, r, plan_derived_of(r), e);
    /* The range moves if it can, and the condition stays. */
    (void)push_into(p, r, plan_derived_of(r), plan_text_compare(p, CMP_GE, range.text, range.low));
    (void)push_into(p, r, plan_derived_of(r), plan_text_compare(p, CMP_LT, range.text, range.high));
    return false;
}

enum status plan_pushdown(struct planner *p, struct query *q)
{
    bool has_derived = false;
    struct bx **where;
    size_t n = 0;
    enum status st = ST_OK;

    if (q->kind == QUERY_SETOP) {
        TRY(plan_pushdown(p, q->left));
        return plan_pushdown(p, q->right);
    }
    for (size_t i = 0; i < q->n_rtes; i++)
        has_derived |= plan_derived_of(q->rtes[i]) != NULL;
    if (!has_derived)
        return ST_OK;
    TRY(plan_check(p));
    where = arena_alloc(p->mem, (q->n_where + 1) * sizeof *where);
    for (size_t i = 0; i < q->n_where; i++) {
        TRY(plan_check(p));
        if (!push_where(p, q, q->where[i]))
            where[n++] = q->where[i];
    }
    q->where = where;
    q->n_where = n;
    for (size_t i = 0; i < q->n_rtes; i++)
        if (plan_derived_of(q->rtes[i]) != NULL && (q->inner_only >> i & 1) == 0)
            TRY(plan_pushdown(p, plan_derived_of(q->rtes[i])));
out:
    return st;
}

/*
 * Removes work on views and derived tables that cannot affect the result: columns that the reading
 * block does not use, and a LEFT JOIN that neither supplies a column nor multiplies rows.
 *
 * Volatile calls and row locks are effects, and are kept.
 */
#include "sql/plan/plan_int.h"

struct column_uses {
    const struct rte *r;
    bool *used;
};

static void note_use(void *arg, const struct bx *e, unsigned level)
{
    const struct column_uses *u = arg;

    if (e->kind == BX_VAR && e->var.level == level && rte_has_slot(u->r, e->var.slot))
        u->used[e->var.slot - u->r->slot] = true;
}

/* Returns, for each column of r and its row mark, whether an expression of the block uses it. */
static bool *used_columns(struct planner *p, const struct query *q, const struct rte *r)
{
    struct column_uses u = {r, arena_zalloc(p->mem, r->n_columns + 1)};

    query_walk(q, note_use, &u);
    return u.used;
}

/* Columns */

/* Returns whether the block itself needs the target, to order or compare its rows. */
static bool is_key(const struct query *q, size_t target)
{
    for (size_t i = 0; i < q->n_order; i++)
        if (q->order[i].target == target)
            return true;
    for (size_t i = 0; i < q->n_distinct_on; i++)
        if (q->distinct_on[i] == target)
            return true;
    return q->distinct || q->orders_outputs;
}

static void drop_target(struct planner *p, struct query *q, size_t target)
{
    if (target >= q->n_visible || is_key(q, target))
        return;
    if (q->kind == QUERY_SETOP && q->setop == SETOP_UNION && q->setop_all) {
        drop_target(p, q->left, target);
        drop_target(p, q->right, target);
    } else if (q->kind == QUERY_SELECT && (!p->impure || access_is_steady(q->targets[target]))) {
        q->targets[target] = plan_constant(p, datum_null(q->targets[target]->type));
    }
}

static void drop_columns(struct planner *p, const struct query *q, struct rte *r)
{
    r->want = used_columns(p, q, r);
    for (size_t i = 0; i < r->n_columns; i++)
        if (!r->want[i])
            drop_target(p, r->query, i);
}

/* Joins */

static bool is_integer(enum sql_type type)
{
    return type == TYPE_INT2 || type == TYPE_INT4 || type == TYPE_INT8;
}

/* Returns the column of r that e is, below casts that keep different values apart; or -1. */
static int column_of(const struct rte *r, const struct bx *e)
{
    while (plan_is_text_relabel(e) ||
           (e->kind == BX_CAST && is_integer(e->type) && is_integer(e->cast.arg->type)))
        e = e->cast.arg;
    return access_column_at(r, e);
}

/* Returns whether the join equates the column with a value that does not depend on its relation.
 * The operator must be the equality by which the column's values are grouped. */
static bool is_equated(const struct query *q, const struct jtree *join, size_t column)
{
    unsigned rte = join->parts[1]->rte;

    for (size_t i = 0; i < 2 * join->n_conds; i++) {
        const struct bx *e = join->conds[i / 2], *own, *other;

        if (e->kind != BX_FUNC || e->func.n != 2 || e->func.func->cmp != CMP_EQ ||
            e->func.func->routine != NULL || e->func.func->lax)
            continue;
        own = e->func.args[i % 2];
        other = e->func.args[1 - i % 2];
        if (column_of(q->rtes[rte], own) == (int)column &&
            (own->type == other->type || (is_integer(own->type) && is_integer(other->type))) &&
            (plan_mask(q, other) & rel_bit(rte)) == 0)
            return true;
    }
    return false;
}

static bool is_group_key_equated(const struct query *q, const struct jtree *join,
                                 const struct query *inner, size_t key)
{
    for (size_t i = 0; i < inner->n_visible; i++) {
        const struct bx *e = inner->targets[i];

        if (e->kind == BX_VAR && e->var.level == 0 && e->var.slot == inner->group_slots[key] &&
            is_equated(q, join, i))
            return true;
    }
    return false;
}

/* Returns whether each row of the join's left side matches at most one row of `inner`. */
static bool matches_once(const struct query *q, const struct jtree *join, const struct query *inner)
{
    bool by_group = inner->grouped && inner->n_sets == 0;
    bool by_distinct = inner->distinct, by_distinct_on = inner->n_distinct_on > 0;

    if (inner->kind != QUERY_SELECT || inner->target_calls.n > 0)
        return false;
    for (size_t i = 0; by_group && i < inner->n_group_keys; i++)
        by_group = is_group_key_equated(q, join, inner, i);
    for (size_t i = 0; by_distinct && i < inner->n_visible; i++)
        by_distinct = is_equated(q, join, i);
    for (size_t i = 0; by_distinct_on && i < inner->n_distinct_on; i++)
        by_distinct_on = is_equated(q, join, inner->distinct_on[i]);
    return by_group || by_distinct || by_distinct_on;
}

static bool is_used(struct planner *p, const struct query *q, unsigned rte)
{
    const bool *used = used_columns(p, q, q->rtes[rte]);

    for (size_t i = 0; i < q->rtes[rte]->n_columns + q->rtes[rte]->marks_rows; i++)
        if (used[i])
            return true;
    for (size_t i = 0; i < q->n_rtes; i++)
        if ((q->rtes[i]->deps & rel_bit(rte)) != 0)
            return true;
    return false;
}

/* Replaces the join by its left side if that gives the same result. The relation on the right stays
 * in the block, marked inner_only. */
static bool drop_join(struct planner *p, struct query *q, struct jtree **at)
{
    struct jtree *join = *at;
    const struct rte *r;

    if (join->kind != JTREE_LEFT || join->parts[1]->kind != JTREE_RTE)
        return false;
    r = q->rtes[join->parts[1]->rte];
    if (r->kind != RTE_QUERY || !matches_once(q, join, r->query))
        return false;
    *at = join->parts[0]; /* so that the join's own conditions do not count as uses */
    if (is_used(p, q, join->parts[1]->rte)) {
        *at = join;
        return false;
    }
    q->inner_only |= rel_bit(join->parts[1]->rte);
    return true;
}

/* Upper joins come first, as their conditions may be the only uses of lower ones. */
static void drop_joins(struct planner *p, struct query *q, struct jtree **at)
{
    while (drop_join(p, q, at))
        continue;
    for (size_t i = 0; i < (*at)->n_parts; i++)
        drop_joins(p, q, &(*at)->parts[i]);
}

void plan_drop_unused(struct planner *p, struct query *q)
{
    if (q->from != NULL && !p->impure)
        drop_joins(p, q, &q->from);
    for (size_t i = 0; i < q->n_rtes; i++)
        if (q->rtes[i]->kind == RTE_QUERY && (q->inner_only & rel_bit(i)) == 0)
            drop_columns(p, q, q->rtes[i]);
}

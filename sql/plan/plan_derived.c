/*
 * Views and derived tables that were not inlined. Each is planned as a copy that has the conditions
 * which are known at its place in the join, and the order that is wanted of it. As the inner side
 * of a nested loop it thus looks up the join key, also below GROUP BY, DISTINCT ON and UNION ALL.
 */
#include "sql/plan/plan_int.h"

/* Can it run for each outer row? */

static bool block_is_repeatable(const struct query *q)
{
    if (q->kind == QUERY_SETOP && !(block_is_repeatable(q->left) && block_is_repeatable(q->right)))
        return false;
    return !query_contains(q, BX_VOLATILE) && plan_is_repeatable(q, REL_SET_ALL);
}

bool plan_is_repeatable(const struct query *q, rel_set relations)
{
    for (size_t i = 0; i < q->n_rtes; i++) {
        const struct rte *r = q->rtes[i];
        const struct query *inner = plan_derived_of(r);
        bool is_volatile = false;

        if ((relations >> i & 1) == 0)
            continue;
        for (size_t k = 0; k < r->n_calls; k++)
            is_volatile |= bx_contains(r->calls[k], BX_VOLATILE);
        if (is_volatile || r->lock != TXN_LOCK_NONE ||
            (inner != NULL && !block_is_repeatable(inner)))
            return false;
    }
    return true;
}

/* Returns whether reading the relation runs a WITH query that has effects. */
static bool reads_effects(const struct rte *r)
{
    if (r->kind == RTE_WITH)
        return r->with->has_effects;
    for (size_t i = 0; r->kind == RTE_QUERY && i < r->query->n_rtes; i++) {
        if (reads_effects(r->query->rtes[i]))
            return true;
    }
    return false;
}

bool plan_follows_writes(const struct planner *p, const struct query *q, rel_set relations)
{
    if (q->rtes[0]->lock == TXN_LOCK_NONE || q->rtes[0]->only_locked)
        return false;
    for (size_t i = 0; i < q->n_rtes; i++) {
        const struct query *inner = (relations >> i & 1) != 0 ? plan_derived_of(q->rtes[i]) : NULL;

        if (inner != NULL && query_contains(inner, BX_VOLATILE) &&
            query_contains(inner, BX_ROUTINE))
            return true;
        if (p->stepwise && (relations >> i & 1) != 0 && reads_effects(q->rtes[i]))
            return true;
    }
    return false;
}

struct seek {
    struct planner *p;
    const struct query *q;
    rel_set relations;
};

static bool has_no_index(void *arg, struct bx **operand)
{
    const struct seek *s = arg;

    return (plan_mask(s->q, *operand) & ~s->relations) != 0 ||
           !plan_has_index_on(s->p, s->q, *operand);
}

bool plan_can_seek(struct planner *p, const struct query *q, const struct bx *e, rel_set relations)
{
    struct prefix_range range;

    if (e->kind == BX_IN || e->kind == BX_ANY ||
        (e->kind == BX_FUNC && e->func.func->cmp != CMP_NONE))
        return !bx_each(e, has_no_index, &(struct seek){p, q, relations});
    if (e->kind == BX_FUNC && e->func.n >= 2 && e->func.func->routine == NULL &&
        (plan_prefix_range(p, e, &range) || plan_late_prefix_range(p, e, &range)))
        return !has_no_index(&(struct seek){p, q, relations}, &range.text);
    for (size_t i = 0; (e->kind == BX_AND || e->kind == BX_OR) && i < e->list.n; i++)
        if (plan_can_seek(p, q, e->list.items[i], relations))
            return true;
    return false;
}

/* True if a condition on outer rows can look up the relation by an index. */
static bool is_looked_up(struct planner *p, const struct query *q, unsigned rte)
{
    for (size_t i = 0; i < q->n_where; i++)
        if (plan_looks_outside_block(q->where[i]) && plan_can_seek(p, q, q->where[i], rel_bit(rte)))
            return true;
    return false;
}

void plan_place_with(struct planner *p, const struct query *q, unsigned rte)
{
    struct rte *r = q->rtes[rte], written = *r;
    struct with_query *w = r->with;

    if (r->self || w->keep || w->n_mentions != 1 || w->dml != NULL || w->step != NULL ||
        w->query->correlated)
        return;
    r->kind = RTE_QUERY;
    r->query = w->query;
    if (!plan_with_at_mention(w) && !is_looked_up(p, q, rte)) {
        *r = written;
        return;
    }
    r->up = 0;
    w->n_mentions = 0; /* it is rewritten and planned as a part of this block from now on */
}

/* Conditions */

static void push_conditions(struct planner *p, const struct query *q, unsigned rte,
                            struct pool *pool, rel_set avail, struct query *inner)
{
    rel_set self = rel_bit(rte);

    for (size_t i = 0; i < pool->n; i++) {
        struct cond *c = &pool->items[i];

        if (!c->used && (c->mask & self) != 0 && (c->mask & ~(avail | self)) == 0)
            c->used = plan_push_condition(p, q->rtes[rte], inner, c->e);
    }
    plan_reduce_outer_joins(p, inner);
}

/* Finds a condition `rank <= value` in the pool, after which no row of the block can pass. */
static void find_max_rank(const struct rte *r, const struct query *inner, const struct pool *pool,
                          struct plan *n)
{
    for (size_t i = 0; i < 2 * pool->n; i++) {
        const struct bx *e = pool->items[i / 2].e, *value, *bare;
        enum cmp_op op = e->kind == BX_FUNC && e->func.n == 2 ? e->func.func->cmp : CMP_NONE;
        int column = op == CMP_NONE ? -1 : access_column_at(r, e->func.args[i % 2]);

        if (column < 0 || pool->items[i / 2].used || e->func.func->routine != NULL)
            continue;
        op = i % 2 == 0 ? op : cmp_swap(op);
        value = e->func.args[1 - i % 2];
        bare = value->kind == BX_CAST ? value->cast.arg : value;
        if ((op == CMP_EQ || op == CMP_LE || op == CMP_LT) &&
            (bare->kind == BX_CONST || bare->kind == BX_PARAM) &&
            (value->type == TYPE_INT4 || value->type == TYPE_INT8) &&
            plan_target_ascends(inner, (size_t)column)) {
            n->query.max_rank = value;
            n->query.rank_column = (size_t)column;
        }
    }
}

/* Order */

/* The leading items of the wanted order that are columns of the relation, in terms of its query. */
static size_t own_items(const struct rte *r, const struct wanted_order *order,
                        struct order_item *out)
{
    size_t n = 0;

    for (; order->from == 0 && n < order->n; n++) {
        int column = access_column_at(r, order->exprs[order->items[n].target]);

        if (column < 0)
            break;
        out[n] = order->items[n];
        out[n].target = (unsigned)column;
    }
    return n;
}

static size_t items_in_common(const struct query *inner, const struct order_item *items, size_t n)
{
    size_t i = 0;

    while (i < n && i < inner->n_order && inner->order[i].target == items[i].target &&
           inner->order[i].desc == items[i].desc &&
           inner->order[i].nulls_first == items[i].nulls_first)
        i++;
    return i;
}

/* The rows that have to be read until `limit` of them pass the remaining conditions. */
static double rows_for_limit(struct planner *p, const struct query *q, unsigned rte,
                             const struct pool *pool, double limit)
{
    struct shares s = {.p = p, .q = q, .all = 1};

    for (size_t i = 0; i < pool->n; i++)
        if (!pool->items[i].used && pool->items[i].mask == rel_bit(rte))
            shares_add(&s, pool->items[i].e);
    return limit / shares_total(&s);
}

static enum status plan_in_order(struct planner *p, const struct derived_use *use,
                                 struct query *inner, struct plan *n, size_t *out_met)
{
    const struct wanted_order *order = use->order;
    const struct query *q = use->q;
    struct order_item *items = arena_alloc(p->mem, (order->n + 1) * sizeof *items);
    size_t n_items = order->limit > 0 ? own_items(q->rtes[use->rte], order, items) : 0;
    const struct bx *max_rank = n->query.max_rank;
    bool adds_order = n_items > 0 && max_rank == NULL && plan_takes_order(inner);
    double expected = 0;
    enum status st = ST_OK;

    if (adds_order) {
        inner->order = items;
        inner->n_order = n_items;
    }
    *out_met = items_in_common(inner, items, n_items);
    if (max_rank != NULL)
        expected = max_rank->kind == BX_CONST && !max_rank->konst.null && max_rank->konst.i > 0
                       ? (double)max_rank->konst.i
                       : GUESS_LIMIT;
    else if (*out_met > 0 || (order->n == 0 && query_n_shown(q) == 1))
        expected = rows_for_limit(p, q, use->rte, use->pool, order->limit);
    TRY(plan_block_for(p, inner, expected, &n->query.block));
    if (adds_order && plan_drop_full_sort(n->query.block)) /* the reader's sort keeps fewer rows */
        *out_met = 0;
out:
    return st;
}

enum status plan_derived(struct planner *p, const struct derived_use *use, struct plan **out,
                         struct ordering *out_ordering)
{
    const struct wanted_order *order = use->order;
    const struct rte *r = use->q->rtes[use->rte];
    struct query *inner = plan_copy_query(p, r->kind == RTE_WITH ? r->with->query : r->query);
    struct plan *n = plan_new(p, PLAN_QUERY);
    size_t met;
    enum status st = ST_OK;

    if (r->kind == RTE_QUERY) /* a WITH query runs below the frame of the block that defines it */
        push_conditions(p, use->q, use->rte, use->pool, use->avail, inner);
    find_max_rank(r, inner, use->pool, n);
    TRY(plan_in_order(p, use, inner, n, &met));
    n->query.rte = r;
    n->rows = n->query.block->root->rows;
    n->cost = n->query.block->root->cost;
    *out_ordering = (struct ordering){.met = order->from + met};
    if (met > 0)
        out_ordering->last_part = order->exprs[order->items[met - 1].target];
    plan_estimate_ties(p, use->q, order, out_ordering);
    *out = n;
out:
    return st;
}

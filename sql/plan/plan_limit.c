/* Ways to stop reading early under ORDER BY ... LIMIT, where no index gives the whole order. */
#include "sql/plan/plan_int.h"

static bool is_count(const struct bx *e)
{
    return e->kind == BX_CONST && !e->konst.null && e->konst.i >= 0 && e->konst.i < INT32_MAX;
}

/* UNION ALL */

static bool takes_limit(const struct query *arm, const struct query *q)
{
    for (size_t i = 0; i < q->n_order; i++)
        if (q->order[i].target >= arm->n_visible ||
            arm->out_vars[q->order[i].target]->type != q->out_vars[q->order[i].target]->type)
            return false;
    for (size_t i = 0; i < arm->n_rtes; i++)
        if (arm->rtes[i]->lock != TXN_LOCK_NONE)
            return false;
    return arm->kind != QUERY_VALUES && arm->n_order == 0 && arm->limit == NULL &&
           arm->offset == NULL && arm->n_distinct_on == 0;
}

void plan_limit_union(struct planner *p, const struct query *q)
{
    struct bx *rows;

    if (q->setop != SETOP_UNION || !q->setop_all || q->n_order == 0 || q->with_ties ||
        q->limit == NULL || !is_count(q->limit) || (q->offset != NULL && !is_count(q->offset)))
        return;
    rows = memcpy(arena_alloc(p->mem, sizeof *rows), q->limit, sizeof *rows);
    rows->konst.i += q->offset != NULL ? q->offset->konst.i : 0;
    for (int side = 0; side < 2; side++) {
        struct query *arm = side == 0 ? q->left : q->right;

        if (!takes_limit(arm, q))
            continue;
        arm->order = q->order;
        arm->n_order = q->n_order;
        arm->limit = rows;
    }
}

/* GROUP BY and DISTINCT */

/* The grouping key that the target shows, or -1. */
static int key_of_target(const struct query *q, const struct bx *target)
{
    for (size_t i = 0; target->kind == BX_VAR && target->var.level == 0 && i < q->n_group_keys; i++)
        if (q->group_slots[i] == target->var.slot)
            return (int)i;
    return -1;
}

bool plan_group_order(struct planner *p, const struct query *q, struct wanted_order *out)
{
    struct order_item *items;
    uint64_t seen = 0;
    size_t n = q->n_group_keys;

    if (q->limit == NULL || q->with_ties || n == 0 || n > CATALOG_KEY_PARTS_MAX || q->n_order < n ||
        q->having != NULL || q->n_sets > 0 || q->n_windows > 0 || q->distinct ||
        q->n_distinct_on > 0 || q->key_calls.n > 0 || q->target_calls.n > 0)
        return false;
    items = arena_alloc(p->mem, n * sizeof *items);
    for (size_t i = 0; i < n; i++) {
        int key = key_of_target(q, q->targets[q->order[i].target]);

        if (key < 0 || (seen >> key & 1) != 0)
            return false;
        seen |= UINT64_C(1) << key;
        items[i] = q->order[i];
        items[i].target = (unsigned)key;
    }
    *out = (struct wanted_order){.exprs = q->group_keys, .items = items, .n = n};
    return true;
}

bool plan_order_covers_targets(const struct query *q)
{
    for (unsigned t = 0; t < q->n_visible; t++) {
        bool found = false;

        for (size_t i = 0; i < q->n_order; i++)
            found |= q->order[i].target == t;
        if (!found)
            return false;
    }
    return q->n_order > 0;
}

double plan_rows_per_group(struct planner *p, const struct query *q, const struct bx *key)
{
    double distinct = plan_distinct(p, q, key);
    uint64_t mask = plan_mask(q, key);

    if (distinct < 1 || mask == 0)
        return GUESS_GROUP_ROWS;
    return plan_table_rows(p, q->rtes[__builtin_ctzll(mask)]) / distinct;
}

/* Sorting */

size_t plan_presorted(const struct plan *n)
{
    while (n->kind == PLAN_PROJECT || n->kind == PLAN_FILTER || n->kind == PLAN_NESTLOOP)
        n = n->child;
    return n->kind == PLAN_SCAN ? n->scan.n_presorted : 0;
}

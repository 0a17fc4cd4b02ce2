/* Ways to stop reading early if only the first rows of a block are wanted. */
#include "sql/plan/plan_int.h"
#include "sql/types/collator.h"

static double count_of(const struct bx *e)
{
    if (e == NULL || (e->kind == BX_CONST && e->konst.null))
        return 0;
    return e->kind == BX_CONST ? (double)e->konst.i : GUESS_LIMIT;
}

double plan_rows_wanted(const struct query *q, double expected)
{
    bool limited = q->limit != NULL && !(q->limit->kind == BX_CONST && q->limit->konst.null);
    double rows = (limited ? count_of(q->limit) : expected) + count_of(q->offset);

    if (!limited && expected == 0)
        return 0;
    return rows < 1 ? 1 : rows;
}

double plan_rows_after_limit(const struct query *q, double rows)
{
    if (q->limit == NULL || (q->limit->kind == BX_CONST && q->limit->konst.null))
        return rows;
    return count_of(q->limit) < rows ? count_of(q->limit) : rows;
}

bool plan_takes_order(const struct query *q)
{
    for (size_t i = 0; i < q->n_rtes; i++)
        if (q->rtes[i]->lock != TXN_LOCK_NONE)
            return false;
    for (size_t i = 0; q->kind == QUERY_SELECT && i < q->n_targets; i++)
        if (bx_contains(q->targets[i], BX_VOLATILE))
            return false;
    return q->kind != QUERY_VALUES && q->n_order == 0 && q->limit == NULL && q->offset == NULL &&
           q->n_distinct_on == 0;
}

static bool sorts_fully(const struct block_plan *block)
{
    return block->root->kind == PLAN_SORT && block->root->sort.n_presorted == 0;
}

bool plan_drop_full_sort(struct block_plan *block)
{
    if (!sorts_fully(block))
        return false;
    block->root = block->root->child;
    return true;
}

/* UNION ALL */

static bool is_count(const struct bx *e)
{
    return e->kind == BX_CONST && !e->konst.null && e->konst.i >= 0 && e->konst.i < INT32_MAX;
}

/* A copy of the side with the order of the union, and its limit if that is known; or NULL. */
static struct query *ordered_side(struct planner *p, const struct query *q,
                                  const struct query *side)
{
    struct query *out;

    if (q->setop != SETOP_UNION || !q->setop_all || q->n_order == 0 || !plan_takes_order(side))
        return NULL;
    for (size_t i = 0; i < q->n_order; i++)
        if (q->order[i].target >= side->n_visible ||
            side->out_vars[q->order[i].target]->type != q->out_vars[q->order[i].target]->type)
            return NULL;
    out = memcpy(arena_alloc(p->mem, sizeof *out), side, sizeof *out);
    out->order = q->order;
    out->n_order = q->n_order;
    if (q->limit != NULL && !q->with_ties && is_count(q->limit) &&
        (q->offset == NULL || is_count(q->offset))) {
        out->limit = memcpy(arena_alloc(p->mem, sizeof *q->limit), q->limit, sizeof *q->limit);
        out->limit->konst.i += q->offset != NULL ? q->offset->konst.i : 0;
    }
    return out;
}

enum status plan_setop_sides(struct planner *p, const struct query *q, double limit, struct plan *n)
{
    const struct query *left = limit > 0 ? ordered_side(p, q, q->left) : NULL;
    const struct query *right = limit > 0 ? ordered_side(p, q, q->right) : NULL;
    double unordered = q->setop == SETOP_UNION && q->setop_all && q->n_order == 0 ? limit : 0;
    enum status st = ST_OK;

    TRY(plan_block_for(p, left != NULL ? left : q->left, left != NULL ? limit : unordered,
                       &n->setop.left));
    TRY(plan_block_for(p, right != NULL ? right : q->right, right != NULL ? limit : unordered,
                       &n->setop.right));
    if (left != NULL && right != NULL &&
        !(sorts_fully(n->setop.left) && sorts_fully(n->setop.right))) {
        n->setop.merged = q->order;
        n->setop.n_merged = q->n_order;
        return ST_OK;
    }
    /* One sort above the union does the work of these. */
    if (left != NULL)
        (void)plan_drop_full_sort(n->setop.left);
    if (right != NULL)
        (void)plan_drop_full_sort(n->setop.right);
out:
    return st;
}

/* GROUP BY and DISTINCT */

double plan_rows_per_group(struct planner *p, const struct query *q, const struct bx *key)
{
    double distinct = plan_distinct(p, q, key);
    rel_set mask = plan_mask(q, key);

    if (distinct < 1 || mask == 0 || q->rtes[rel_first(mask)]->kind != RTE_TABLE)
        return GUESS_GROUP_ROWS;
    return plan_table_rows(p, q->rtes[rel_first(mask)]) / distinct;
}

void plan_estimate_ties(struct planner *p, const struct query *q, const struct wanted_order *order,
                        struct ordering *o)
{
    double distinct;

    if (!order->partial || o->met == order->n || o->last_part == NULL || o->unique)
        return;
    distinct = plan_distinct(p, q, o->last_part);
    o->ties = distinct < 1 ? GUESS_GROUP_ROWS / GUESS_TABLE_ROWS : 1 / distinct;
}

/* The grouping key that the target shows, or -1. */
static int key_of_target(const struct query *q, const struct bx *target)
{
    unsigned collator = type_collator(target->type);

    target = plan_uncollated(target);
    for (size_t i = 0; target->kind == BX_VAR && target->var.level == 0 && i < q->n_group_keys; i++)
        if (q->group_slots[i] == target->var.slot &&
            type_collator(q->group_keys[i]->type) == collator)
            return (int)i;
    return -1;
}

static bool has_item(const struct order_item *items, size_t n, unsigned target)
{
    for (size_t i = 0; i < n; i++)
        if (items[i].target == target)
            return true;
    return false;
}

/* The leading items of ORDER BY that are different grouping keys, as an order of these keys. */
static size_t leading_keys(const struct query *q, struct order_item *out)
{
    size_t n = 0;

    for (; n < q->n_order; n++) {
        int key = key_of_target(q, q->targets[q->order[n].target]);

        if (key < 0 || has_item(out, n, (unsigned)key))
            break;
        out[n] = q->order[n];
        out[n].target = (unsigned)key;
    }
    return n;
}

/* An order of all keys that begins with the n_items given, for the first `limit` groups. */
static struct wanted_order order_of_keys(struct planner *p, const struct query *q,
                                         struct bx *const *keys, size_t n_keys,
                                         struct order_item *items, size_t n_items, double limit)
{
    bool desc = n_items > 0 && items[n_items - 1].desc;
    double group_rows = 0;

    for (unsigned key = 0; key < n_keys; key++) {
        double rows = plan_rows_per_group(p, q, keys[key]);

        group_rows = key == 0 || rows < group_rows ? rows : group_rows;
        if (!has_item(items, n_items, key))
            items[n_items++] = (struct order_item){key, desc, desc};
    }
    return (struct wanted_order){
        .exprs = keys, .items = items, .n = n_items, .limit = limit * group_rows, .partial = true};
}

static struct wanted_order group_order(struct planner *p, const struct query *q, double limit)
{
    struct order_item *items;
    size_t n;

    if (limit == 0 || q->n_group_keys == 0 || q->n_group_keys > CATALOG_KEY_PARTS_MAX ||
        q->n_sets > 0 || q->n_windows > 0 || q->distinct || q->n_distinct_on > 0 ||
        q->key_calls.n > 0 || q->target_calls.n > 0)
        return (struct wanted_order){0};
    items = arena_alloc(p->mem, q->n_group_keys * sizeof *items);
    n = leading_keys(q, items);
    if (n == 0 && q->n_order > 0)
        return (struct wanted_order){0};
    return order_of_keys(p, q, q->group_keys, q->n_group_keys, items, n,
                         q->having != NULL ? limit / GUESS_FILTER : limit);
}

size_t plan_stream_groups(const struct wanted_order *order, size_t met, struct plan *agg)
{
    const struct query *q = agg->agg.query;
    struct order_item items[CATALOG_KEY_PARTS_MAX];
    size_t n_leading;

    /* If all of a large table is read anyway, its tablets can aggregate the rows. */
    if (met == 0 || (agg->child->kind == PLAN_SCAN && agg->child->rows > ROWS_EXPECTED &&
                     order->limit >= agg->child->rows))
        return 0;
    agg->agg.presorted = order->items;
    agg->agg.n_presorted = met;
    n_leading = leading_keys(q, items);
    if (met == q->n_group_keys && n_leading == met) /* no two groups tie */
        return q->n_order;
    return met < n_leading ? met : n_leading;
}

static struct wanted_order distinct_order(struct planner *p, const struct query *q, double limit)
{
    struct order_item *items;

    if (limit == 0 || q->n_order == 0)
        return (struct wanted_order){0};
    items = arena_alloc(p->mem, (q->n_order + q->n_visible) * sizeof *items);
    memcpy(items, q->order, q->n_order * sizeof *items);
    return order_of_keys(p, q, q->targets, q->n_visible, items, q->n_order, limit);
}

struct wanted_order plan_input_order(struct planner *p, const struct query *q, double limit)
{
    struct wanted_order order = {.exprs = q->targets, .items = q->order, .n = q->n_order};

    if (q->orders_outputs)
        return (struct wanted_order){0};
    if (q->grouped)
        return group_order(p, q, limit);
    if (plan_has_windows(q))
        return plan_window_order(p, q, limit);
    if (q->target_calls.n > 0)
        return (struct wanted_order){0};
    if (q->distinct)
        return distinct_order(p, q, limit);
    order.limit = limit;
    if (q->n_distinct_on > 0)
        order.limit *=
            q->n_order > 0 ? plan_rows_per_group(p, q, q->targets[q->order[0].target]) : 0;
    order.partial = order.limit > 0;
    return order;
}

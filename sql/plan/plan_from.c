/* FROM and WHERE of a block as a whole: the alternatives that are compared by planning it again. */
#include "sql/plan/plan_int.h"

#define UNIQUE_PRICE_MIN 200.0 /* what costs less is not planned in another way */
#define ORDER_PRICE_MIN  50.0
#define UNIQUE_GAIN_MIN  1.5
#define TRIED_MAX        8 /* of a statement: each takes as long as the block did */

/* A condition that no row can meet, if there is one: then nothing is read, nor computed. */
static struct bx *never_met(const struct query *q)
{
    for (size_t i = 0; i <= q->n_where; i++) {
        struct bx *e = i < q->n_where ? q->where[i] : q->having;

        if (e != NULL && e->kind == BX_CONST && !datum_is_true(&e->konst))
            return e;
    }
    return NULL;
}

static enum status plan_where(struct planner *p, const struct query *q,
                              const struct wanted_order *order, struct plan **out, size_t *out_met)
{
    struct pool pool = {0};

    for (size_t i = 0; i < q->n_where; i++)
        pool_add(p, &pool, q, q->where[i]);
    return plan_tree(p, q, &pool, order, out, out_met);
}

/* Of as many rows as will be asked for, in the order that is wanted. */
static double price(const struct plan *n, const struct wanted_order *order, size_t met)
{
    if (order->n > 0 && met == 0)
        return n->cost + plan_sort_cost(n->rows);
    return order->limit > 0 && order->limit < n->rows ? n->cost * order->limit / n->rows : n->cost;
}

/* A semi join with few keys may find its rows by an index: the distinct keys are joined first. */
static enum status try_unique(struct planner *p, const struct query *q, struct jtree *j,
                              const struct wanted_order *order, struct plan **io, size_t *io_met)
{
    struct plan *n;
    size_t met;
    enum status st = ST_OK;

    for (size_t i = 0;
         i < j->n_parts && !((j->kind == JTREE_SEMI || j->kind == JTREE_ANTI) && i > 0); i++)
        TRY(try_unique(p, q, j->parts[i], order, io, io_met));
    if (j->unique == NULL || p->n_tried == TRIED_MAX ||
        price(*io, order, *io_met) < UNIQUE_PRICE_MIN)
        return ST_OK;
    p->n_tried++;
    j->as_inner = true;
    TRY(plan_where(p, q, order, &n, &met));
    j->as_inner = price(n, order, met) * UNIQUE_GAIN_MIN < price(*io, order, *io_met);
    if (j->as_inner) {
        *io = n;
        *io_met = met;
    }
out:
    return st;
}

/* What one of the conditions equates with e, in another relation; or NULL. */
static struct bx *equal_in(const struct query *q, struct bx *const *conds, size_t n,
                           const struct bx *e)
{
    for (size_t i = 0; i < 2 * n; i++) {
        const struct bx *c = conds[i / 2];
        struct bx *other;

        if (c->kind != BX_FUNC || c->func.func->cmp != CMP_EQ || c->func.func->routine != NULL ||
            !bx_equal(c->func.args[i % 2], e) || !access_is_steady(c))
            continue;
        other = c->func.args[1 - i % 2];
        if (other->type == e->type && (plan_mask(q, other) & ~plan_mask(q, e)) != 0)
            return other;
    }
    return NULL;
}

/* The same for the join conditions that hold in every row. */
static struct bx *equal_by_join(const struct query *q, const struct jtree *j, const struct bx *e)
{
    struct bx *other = j->kind == JTREE_INNER ? equal_in(q, j->conds, j->n_conds, e) : NULL;
    size_t n_kept = j->kind == JTREE_INNER ? j->n_parts : j->kind != JTREE_FULL;

    for (size_t i = 0; other == NULL && i < n_kept && i < j->n_parts; i++)
        other = equal_by_join(q, j->parts[i], e);
    return other;
}

/* Like price() for a join of so many rows, but a hash table is built in full. */
static double first_page_price(const struct plan *n, double rows, const struct wanted_order *order,
                               size_t met)
{
    double cost = price(&(struct plan){.cost = n->cost, .rows = rows}, order, met);

    for (; met > 0 && n != NULL; n = n->child)
        cost += n->kind == PLAN_HASHJOIN ? n->inner->cost : 0;
    return cost;
}

/* With a = b, the first page in the order of a can also be read in the order of b. */
static enum status try_equal_order(struct planner *p, const struct query *q,
                                   const struct wanted_order *order, struct plan **io,
                                   size_t *io_met)
{
    struct wanted_order other = *order;
    struct order_item *items;
    struct bx **exprs, *equal;
    double rows;
    struct plan *n;
    size_t met;
    enum status st = ST_OK;

    if (order->limit == 0 || order->n == 0 || query_n_shown(q) < 2 || p->n_tried == TRIED_MAX ||
        first_page_price(*io, (*io)->rows, order, *io_met) < ORDER_PRICE_MIN)
        return ST_OK;
    other.exprs = exprs = arena_alloc(p->mem, order->n * sizeof(struct bx *));
    other.items = items = arena_alloc(p->mem, order->n * sizeof *items);
    for (unsigned i = 0; i < order->n; i++) {
        exprs[i] = order->exprs[order->items[i].target];
        items[i] = order->items[i];
        items[i].target = i;
    }
    equal = equal_in(q, q->where, q->n_where, exprs[0]);
    exprs[0] = equal != NULL ? equal : equal_by_join(q, q->from, exprs[0]);
    if (exprs[0] == NULL || type_is_record(exprs[0]->type))
        return ST_OK;
    p->n_tried++;
    TRY(plan_where(p, q, &other, &n, &met));
    rows = n->rows < (*io)->rows ? n->rows : (*io)->rows; /* both have the same result */
    if (met > 0 && met >= *io_met &&
        first_page_price(n, rows, order, met) * UNIQUE_GAIN_MIN <
            first_page_price(*io, rows, order, *io_met)) {
        *io = n;
        *io_met = met;
    }
out:
    return st;
}

/* A block may be planned several times, for different conditions. */
static void forget_choices(struct jtree *j)
{
    j->as_inner = false;
    for (size_t i = 0; i < j->n_parts; i++)
        forget_choices(j->parts[i]);
}

enum status plan_from(struct planner *p, const struct query *q, const struct wanted_order *order,
                      struct plan **out, size_t *out_met)
{
    struct bx *never = never_met(q);
    struct pool pool = {0};
    enum status st = ST_OK;

    if (never == NULL && q->from != NULL) {
        forget_choices(q->from);
        TRY(plan_where(p, q, order, out, out_met));
        TRY(try_equal_order(p, q, order, out, out_met));
        TRY(try_unique(p, q, q->from, order, out, out_met));
        return plan_keyed(p, q, order, out, out_met);
    }
    for (size_t i = 0; never == NULL && i < q->n_where; i++)
        pool_add(p, &pool, q, q->where[i]);
    if (never != NULL)
        pool_add(p, &pool, q, never);
    *out = plan_new(p, PLAN_RESULT);
    *out_met = 0;
    plan_take_filters(p, q, &pool, REL_SET_ALL, *out);
out:
    return st;
}

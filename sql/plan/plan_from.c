/* FROM and WHERE of a block as a whole: the alternatives that are compared by planning it again. */
#include "sql/plan/plan_int.h"

#define UNIQUE_PRICE_MIN 200.0 /* what costs less is not planned in another way */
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
        TRY(try_unique(p, q, q->from, order, out, out_met));
        return plan_keyed(p, q, order, out, out_met);
    }
    for (size_t i = 0; never == NULL && i < q->n_where; i++)
        pool_add(p, &pool, q, q->where[i]);
    if (never != NULL)
        pool_add(p, &pool, q, never);
    *out = plan_new(p, PLAN_RESULT);
    *out_met = 0;
    plan_take_filters(p, q, &pool, UINT64_MAX, *out);
out:
    return st;
}

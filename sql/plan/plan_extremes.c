/*
 * min and max by index. For each aggregate, the first row in the order of its argument is read.
 * The aggregates then run over these few rows: all of them pass the block's conditions, and one of
 * them has each extreme.
 */
#include "sql/plan/plan_int.h"

enum { EXTREMES_MAX = 16 };

static bool has_only_extremes(struct planner *p, const struct query *q)
{
    if (!q->grouped || q->n_group_keys > 0 || q->n_sets > 0 || query_n_shown(q) != 1 ||
        q->n_aggs == 0 || q->n_aggs > EXTREMES_MAX)
        return false;
    for (size_t i = 0; i < q->n_aggs; i++) {
        const struct bx_agg *a = q->aggs[i];

        if (!a->agg->first_of_type || a->filter != NULL || a->n_args != 1 ||
            type_is_record(a->args[0]->type) || !plan_has_index_on(p, q, a->args[0]))
            return false;
    }
    return q->n_aggs == 1 ||
           (!query_contains(q, BX_VOLATILE) && plan_is_repeatable(q, REL_SET_ALL));
}

static const struct query *without_nulls(struct planner *p, const struct query *q, struct bx *arg)
{
    const struct rte *r = q->rtes[rel_first(plan_mask(q, arg))];
    int column = r->kind == RTE_TABLE ? access_column_of(r, plan_uncollated(arg)) : -1;
    struct query *out;
    struct bx *test;

    if (column >= 0 && r->table->columns[column].not_null)
        return q;
    test = arena_alloc(p->mem, sizeof *test);
    *test = (struct bx){.kind = BX_TEST, .type = TYPE_BOOL, .typmod = -1, .pos = arg->pos};
    test->test.arg = arg;
    test->test.test = TEST_NULL;
    test->test.negated = true;
    out = plan_copy_query(p, q);
    plan_add_where(p, out, test);
    return out;
}

/* *out is NULL if the rows would have to be sorted. */
static enum status plan_first_row(struct planner *p, const struct query *q, const struct bx_agg *a,
                                  struct plan **out)
{
    bool is_max = strcmp(a->agg->name, "max") == 0;
    struct order_item item = {.desc = is_max, .nulls_first = is_max};
    struct wanted_order order = {.exprs = a->args, .items = &item, .n = 1, .limit = 1};
    struct bx *one = arena_zalloc(p->mem, sizeof *one);
    struct plan *rows;
    size_t met;
    enum status st = ST_OK;

    *out = NULL;
    TRY(plan_from(p, without_nulls(p, q, a->args[0]), &order, &rows, &met));
    if (met == 0)
        return ST_OK;
    one->kind = BX_CONST;
    one->type = TYPE_INT8;
    one->konst = (struct datum){.type = TYPE_INT8, .i = 1};
    *out = plan_over(p, PLAN_LIMIT, rows);
    (*out)->limit.limit = one;
    (*out)->rows = 1;
out:
    return st;
}

enum status plan_extremes(struct planner *p, const struct query *q, struct plan **out)
{
    struct plan *all = NULL;
    enum status st = ST_OK;

    *out = NULL;
    if (!has_only_extremes(p, q))
        return ST_OK;
    for (size_t i = q->n_aggs; i-- > 0;) {
        struct plan *first, *rest = all;

        TRY(plan_first_row(p, q, q->aggs[i], &first));
        if (first == NULL)
            return ST_OK;
        all = first;
        if (rest == NULL)
            continue;
        all = plan_over(p, PLAN_APPEND, first);
        all->inner = rest;
        all->rows += rest->rows;
        all->cost += rest->cost;
    }
    *out = all;
out:
    return st;
}

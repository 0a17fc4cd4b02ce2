/*
 * Row-level security in plans (RS1). A table's policies stay with its relation through every
 * rewrite, and join the other conditions only where its scan is made. There they can bound an
 * index like any condition, and what is left of them is tested first.
 */
#include "sql/plan/plan_int.h"

struct pool pool_with_policies(struct planner *p, const struct query *q, unsigned rte,
                               const struct pool *pool)
{
    const struct rte *r = q->rtes[rte];
    struct pool all = {.cap = r->n_policies + pool->n};

    all.items = arena_alloc(p->mem, all.cap * sizeof *all.items);
    for (size_t i = 0; i < r->n_policies; i++) {
        pool_add(p, &all, q, r->policies[i]);
        all.items[i].policy = true;
    }
    for (size_t i = 0; i < pool->n; i++, all.n++) {
        all.items[all.n] = pool->items[i];
        all.items[all.n].link += pool->items[i].link > 0 ? r->n_policies : 0;
    }
    return all;
}

void pool_settle(struct pool *pool, const struct pool *with_policies)
{
    const struct cond *copies = with_policies->items + (with_policies->n - pool->n);

    for (size_t i = 0; i < pool->n; i++) {
        pool->items[i].used = copies[i].used;
        pool->items[i].sure = copies[i].sure;
    }
}

static bool is_plain_operand(const struct bx *e)
{
    return (e->kind == BX_VAR || e->kind == BX_CONST || e->kind == BX_PARAM) &&
           !type_is_record(e->type) && !type_is_array(e->type);
}

bool plan_is_plain_comparison(const struct bx *e)
{
    return e->kind == BX_FUNC && e->func.n == 2 && e->func.func->cmp != CMP_NONE &&
           e->func.func->routine == NULL && is_plain_operand(e->func.args[0]) &&
           is_plain_operand(e->func.args[1]);
}

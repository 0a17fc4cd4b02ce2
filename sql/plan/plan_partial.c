/*
 * What a partial index knows of its rows: they pass its condition. So it may only be read where that follows from the query's
 * conditions, and those that follow from it in turn need not be asked, nor their columns be there.
 */
#include "sql/catalog/row.h"
#include "sql/plan/plan_int.h"

bool partial_has_all(struct planner *p, const struct rte *r, const struct index *ix,
                     const struct pool *pool, rel_set known)
{
    struct bx **conds;
    size_t n = 0;

    if (!ix->partial)
        return true;
    for (size_t i = 0; i < r->n_computed; i++)
        if (r->computed[i].column == ix->where && r->computed[i].differs_in_query)
            return false;
    conds = arena_alloc(p->mem, (pool->n + 1) * sizeof *conds);
    for (size_t i = 0; i < pool->n; i++) {
        if (!pool->items[i].used && (pool->items[i].mask & ~known) == 0)
            conds[n++] = pool->items[i].e;
    }
    return bx_implied(conds, n, rte_computed(r, ix->where), p->mem);
}

bool partial_answers(struct planner *p, const struct rte *r, const struct index *ix,
                     const struct cond *c)
{
    struct bx *where;

    if (!ix->partial || c->used)
        return false;
    where = (struct bx *)(uintptr_t)rte_computed(r, ix->where); /* only looked at */
    return bx_implied(&where, 1, c->e, p->mem);
}

/* How often a block looks at one of its slots. */
struct mentions {
    unsigned slot;
    size_t n;
};

static void count_mention(void *arg, const struct bx *e, unsigned level)
{
    struct mentions *m = arg;

    m->n += e->kind == BX_VAR && e->var.level == level && e->var.slot == m->slot;
}

static bool is_answered(struct planner *p, const struct rte *r, const struct index *ix,
                        const struct pool *pool, const struct bx *e)
{
    for (size_t i = 0; i < pool->n; i++) {
        if (pool->items[i].e == e)
            return partial_answers(p, r, ix, &pool->items[i]);
    }
    return false;
}

bool partial_replaces(struct planner *p, const struct query *q, const struct rte *r,
                      const struct index *ix, const struct pool *pool, uint16_t column)
{
    struct mentions all = {.slot = r->slot + column}, answered = all;

    /* Who writes looks at columns in more places than its query. */
    if (!ix->partial || r->lock != TXN_LOCK_NONE || q->rtes[0]->lock != TXN_LOCK_NONE)
        return false;
    query_walk(q, count_mention, &all);
    for (size_t i = 0; i < q->n_where; i++) {
        if (is_answered(p, r, ix, pool, q->where[i]))
            bx_walk(q->where[i], count_mention, &answered);
    }
    return all.n == answered.n;
}

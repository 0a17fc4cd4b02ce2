/*
 * Joins of two tables that are both read in the order of what joins them: nothing is kept. The inner one has each key once, so that no row of it is wanted again.
 */
#include "sql/plan/plan_int.h"

/* The condition column = column that joins part of the index; NULL: there is none. */
static struct cond *find_link(const struct pool *pool, const struct rte *outer,
                              const struct rte *inner, uint16_t column, struct hash_key *out)
{
    for (size_t i = 0; i < pool->n; i++) {
        struct cond *c = &pool->items[i];

        if (c->used || c->e->kind != BX_FUNC || c->e->func.func->cmp != CMP_EQ ||
            c->e->func.n != 2 || c->e->func.args[0]->type != c->e->func.args[1]->type)
            continue;
        for (int side = 0; side < 2; side++) {
            struct bx *in = c->e->func.args[side], *o = c->e->func.args[1 - side];

            if (in->kind == BX_VAR && o->kind == BX_VAR && access_column_at(inner, in) == column &&
                access_column_at(outer, o) >= 0) {
                *out = (struct hash_key){o, in};
                return c;
            }
        }
    }
    return NULL;
}

static struct wanted_order order_by(struct planner *p, const struct merge *m, bool inner)
{
    struct bx **exprs = arena_alloc(p->mem, m->n * sizeof *exprs);
    struct order_item *items = arena_zalloc(p->mem, m->n * sizeof *items);

    for (size_t i = 0; i < m->n; i++) {
        exprs[i] = inner ? m->keys[i].inner : m->keys[i].outer;
        items[i] = (struct order_item){
            .target = (unsigned)i, .desc = m->desc[i], .nulls_first = m->desc[i]};
    }
    return (struct wanted_order){.exprs = exprs, .items = items, .n = m->n};
}

static bool find_paths(struct planner *p, const struct query *q, unsigned outer, unsigned inner,
                       const struct pool *pool, struct merge *m)
{
    struct wanted_order order = order_by(p, m, false);

    access_choose(p, q, outer, pool, 0, &order, &m->outer);
    if (m->outer.ordering.met < m->n)
        return false;
    order = order_by(p, m, true);
    access_choose(p, q, inner, pool, 0, &order, &m->inner);
    return m->inner.ordering.met == m->n;
}

bool merge_find(struct planner *p, const struct query *q, unsigned outer, unsigned inner,
                const struct pool *pool, struct merge *out)
{
    const struct rte *o = q->rtes[outer], *in = q->rtes[inner];

    if (in->table->partitioning != NULL) /* its unique indexes may be incomplete */
        return false;
    for (size_t k = 0; k < in->table->n_indexes; k++) {
        const struct index *ix = &in->table->indexes[k];

        if (!ix->unique || ix->partial || ix->state != INDEX_PUBLIC)
            continue;
        out->n = 0;
        while (out->n < ix->n_parts) {
            size_t i = out->n;

            out->conds[i] = find_link(pool, o, in, ix->parts[i].column, &out->keys[i]);
            if (out->conds[i] == NULL)
                break;
            out->desc[out->n++] = ix->parts[i].dir == KEY_DESC;
        }
        if (out->n == ix->n_parts && find_paths(p, q, outer, inner, pool, out))
            return true;
    }
    return false;
}

struct plan *merge_plan(struct planner *p, const struct query *q, unsigned outer, unsigned inner,
                        struct pool *pool, const struct merge *m)
{
    struct plan *n = plan_new(p, PLAN_MERGEJOIN);
    struct shares shares = {.p = p, .q = q, .all = 1};

    n->merge.keys = arena_alloc(p->mem, m->n * sizeof *n->merge.keys);
    n->merge.desc = arena_alloc(p->mem, m->n * sizeof *n->merge.desc);
    n->merge.n = m->n;
    for (size_t i = 0; i < m->n; i++) {
        n->merge.keys[i] = m->keys[i];
        n->merge.desc[i] = m->desc[i];
        m->conds[i]->used = true;
        if (!m->conds[i]->sure)
            shares_add(&shares, m->conds[i]->e);
    }
    n->child = access_plan(p, q, outer, pool, 0, &m->outer);
    n->inner = access_plan(p, q, inner, pool, 0, &m->inner);
    n->rows = n->child->rows * n->inner->rows * shares_total(&shares);
    n->cost = n->child->cost + n->inner->cost + COST_MERGE * (n->child->rows + n->inner->rows);
    return n;
}

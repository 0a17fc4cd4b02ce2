/*
 * a = 1 OR b = 2: no index has both. Each side is read through an index of its own, and leaves out the rows that a side before it
 * has given: so every row comes once, and only what may be wanted is read and locked.
 */
#include "sql/plan/plan_move.h"

enum { SIDES_MAX = 16 };

/* The sides, those of an OR within included. 0: too many, or asking twice may give two answers. */
static size_t sides_of(struct bx *e, struct bx **out, size_t n)
{
    if (e->kind == BX_OR) {
        for (size_t i = 0; i < e->list.n; i++) {
            n = sides_of(e->list.items[i], out, n);
            if (n == 0)
                return 0;
        }
        return n;
    }
    if (n == SIDES_MAX || !all_movable(&e, 1))
        return 0;
    out[n] = e;
    return n + 1;
}

static struct bx *is_not_true(struct planner *p, struct bx *e)
{
    struct bx *test = arena_zalloc(p->mem, sizeof *test);

    test->kind = BX_TEST;
    test->type = TYPE_BOOL;
    test->pos = e->pos;
    test->test.arg = e;
    test->test.test = TEST_TRUE;
    test->test.negated = true;
    return test;
}

static void add_side(struct planner *p, const struct query *q, struct pool *pool, struct bx *e)
{
    for (size_t i = 0; e->kind == BX_AND && i < e->list.n; i++)
        add_side(p, q, pool, e->list.items[i]);
    if (e->kind != BX_AND)
        pool_add(p, pool, q, e);
}

/* What holds for the rows of side `nth`, in the order in which it was written: the OR gives way to that side. */
static struct pool pool_of_side(struct planner *p, const struct query *q, const struct pool *pool,
                                size_t cond, struct bx **sides, size_t nth)
{
    struct pool out = {0};

    for (size_t i = 0; i < pool->n; i++) {
        size_t first = out.n;

        if (i != cond && !pool->items[i].used)
            pool_add(p, &out, q, pool->items[i].e);
        for (size_t k = 0; i == cond && k < nth; k++)
            pool_add(p, &out, q, is_not_true(p, sides[k]));
        if (i == cond)
            add_side(p, q, &out, sides[nth]);
        while (first < out.n)
            out.items[first++].policy = pool->items[i].policy;
    }
    return out;
}

enum { CONDS_MAX = 8 }; /* that are tried: each side of each copies all the others */

/* One condition: *io becomes its union of paths, unless some side has no index, one index has them all, or *io is cheaper. */
static void try_cond(struct planner *p, const struct query *q, unsigned rte,
                     const struct pool *pool, size_t cond, rel_set avail,
                     const struct wanted_order *order, struct access *io)
{
    static const struct wanted_order no_order = {.n = 0};
    struct bx *sides[SIDES_MAX];
    size_t n = sides_of(pool->items[cond].e, sides, 0);
    struct access_union *u;
    double rows = 0, cost = 0, rank = 0;
    bool several = false;

    if (n == 0)
        return;
    u = arena_alloc(p->mem, sizeof *u + n * sizeof u->sides[0]);
    *u = (struct access_union){.cond = cond, .n = n};
    for (size_t i = 0; i < n; i++) {
        struct access_side *s = &u->sides[i];

        s->pool = pool_of_side(p, q, pool, cond, sides, i);
        access_choose_index(p, q, rte, &s->pool, avail, &no_order, &s->access);
        rows += s->access.rows;
        cost += s->access.cost;
        rank += s->access.rank;
        several |= s->access.index != u->sides[0].access.index || s->access.n_terms > 0;
        if (rank + plan_order_cost(order, rows) >= io->rank)
            return;
    }
    if (!several)
        return;
    *io = (struct access){.united = u,
                          .rows = rows,
                          .cost = cost,
                          .rank = rank + plan_order_cost(order, rows),
                          .ordering.met = order->from}; /* the sides' rows mix */
    io->used[io->n_used++] = (struct answered){.cond = cond, .exact = true};
}

void access_choose(struct planner *p, const struct query *q, unsigned rte, const struct pool *pool,
                   rel_set avail, const struct wanted_order *order, struct access *out)
{
    rel_set known = avail | rel_bit(rte);
    struct pool all;

    if (q->rtes[rte]->table->partitioning != NULL) {
        partitions_choose(p, q, rte, pool, avail, order, out);
        return;
    }
    if (q->rtes[rte]->n_policies > 0) {
        all = pool_with_policies(p, q, rte, pool);
        pool = &all;
    }
    access_choose_index(p, q, rte, pool, avail, order, out);
    for (size_t i = 0, n_tried = 0; i < pool->n; i++) {
        const struct cond *c = &pool->items[i];

        if (n_tried < CONDS_MAX && c->e->kind == BX_OR && !c->used && (c->mask >> rte & 1) != 0 &&
            (c->mask & ~known) == 0) {
            try_cond(p, q, rte, pool, i, avail, order, out);
            n_tried++;
        }
    }
    out->n_policies = q->rtes[rte]->n_policies;
}

struct plan *union_plan(struct planner *p, const struct query *q, unsigned rte, struct pool *pool,
                        rel_set avail, const struct access *a)
{
    struct access_union *u = a->united;
    rel_set known = avail | rel_bit(rte);
    struct plan *all = NULL;

    if (q->rtes[rte]->lock != TXN_LOCK_NONE)
        p->meant = access_meant(p, pool, known);
    for (size_t i = u->n; i-- > 0;) {
        struct plan *side = access_scan(p, q, rte, &u->sides[i].pool, avail, &u->sides[i].access);

        if (all == NULL) {
            all = side;
        } else {
            struct plan *n = plan_new(p, PLAN_APPEND);

            n->child = side;
            n->inner = all;
            n->rows = side->rows + all->rows;
            n->cost = side->cost + all->cost;
            all = n;
        }
    }
    p->meant = NULL;
    for (size_t i = 0; i < pool->n; i++) /* each side has asked them */
        pool->items[i].used |= (pool->items[i].mask & ~known) == 0;
    return all;
}

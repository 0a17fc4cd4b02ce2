/*
 * FROM and WHERE of a block that runs anew for each row around it. Where no index serves the values of that row, what the block reads is the same each time but
 * for conditions that look outside: so it is read without these, and kept by the key that equalities among them ask for.
 */
#include "sql/plan/plan_int.h"

#define RUN_CHEAP 50.0 /* the cost of a run that is not worth the thought */
#define RUNS_MIN  4.0  /* keeping the rows must pay after so many runs */

static enum walk_step stop_at_outside(void *arg, const struct bx *e, unsigned level)
{
    (void)arg;
    if (e->kind == BX_SUBQUERY && level == 0 && e->subquery->query->through_with)
        return WALK_STOP;
    return e->kind == BX_VAR && e->var.level > level ? WALK_STOP : WALK_ON;
}

bool plan_looks_outside_block(const struct bx *e)
{
    return bx_visit(e, stop_at_outside, NULL);
}

static bool is_constant(struct bx *const *exprs, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (plan_looks_outside_block(exprs[i]) || bx_contains(exprs[i], BX_VOLATILE))
            return false;
    }
    return true;
}

static bool jtree_is_constant(const struct jtree *j)
{
    for (size_t i = 0; i < j->n_parts; i++) {
        if (!jtree_is_constant(j->parts[i]))
            return false;
    }
    return is_constant(j->conds, j->n_conds);
}

bool plan_from_is_constant(const struct query *q)
{
    for (size_t i = 0; i < q->n_rtes; i++) {
        const struct rte *r = q->rtes[i];

        if (r->kind == RTE_WITH || r->lock != TXN_LOCK_NONE ||
            (r->kind == RTE_QUERY &&
             (r->query->correlated || query_contains(r->query, BX_VOLATILE))) ||
            !is_constant(r->calls, r->n_calls))
            return false;
    }
    return q->from != NULL && jtree_is_constant(q->from);
}

bool plan_asked_key(const struct query *q, const struct bx *e, struct hash_key *out)
{
    if (e->kind != BX_FUNC || e->func.func->cmp != CMP_EQ || e->func.n != 2 ||
        e->func.args[0]->type != e->func.args[1]->type || !access_is_steady(e))
        return false;
    for (int side = 0; side < 2; side++) {
        struct bx *own = e->func.args[side], *given = e->func.args[1 - side];

        if (!plan_looks_outside_block(own) && plan_mask(q, own) != 0 && plan_mask(q, given) == 0) {
            *out = (struct hash_key){given, own};
            return true;
        }
    }
    return false;
}

/* Conditions that look outside go to the node, the others to the pool. False: some give other values each time. */
static bool sort_conditions(struct planner *p, const struct query *q, struct pool *pool,
                            struct plan *n)
{
    n->filter = arena_alloc(p->mem, (q->n_where + 1) * sizeof *n->filter);
    n->keyed.conds = arena_alloc(p->mem, (q->n_where + 1) * sizeof *n->keyed.conds);
    n->keyed.keys = arena_alloc(p->mem, (q->n_where + 1) * sizeof *n->keyed.keys);
    for (size_t i = 0; i < q->n_where; i++) {
        if (bx_contains(q->where[i], BX_VOLATILE))
            return false;
        if (!plan_looks_outside_block(q->where[i]))
            pool_add(p, pool, q, q->where[i]);
        else if (plan_asked_key(q, q->where[i], &n->keyed.keys[n->keyed.n_keys]))
            n->keyed.conds[n->keyed.n_keys++] = q->where[i];
        else
            n->filter[n->n_filter++] = q->where[i];
    }
    return n->keyed.n_keys > 0;
}

enum status plan_keyed(struct planner *p, const struct query *q, const struct wanted_order *order,
                       struct plan **io, size_t *io_met)
{
    struct pool pool = {0};
    struct plan keyed = {.kind = PLAN_KEYED}, *n;
    size_t met;
    enum status st = ST_OK;

    if (!q->correlated || (*io)->cost < RUN_CHEAP || !plan_from_is_constant(q) ||
        !sort_conditions(p, q, &pool, &keyed))
        return ST_OK;
    TRY(plan_tree(p, q, &pool, order, &keyed.child, &met));
    keyed.keyed.slots = plan_slots_of(p, q, ~q->inner_only);
    if (met < *io_met || (*io)->cost * RUNS_MIN < keyed.child->cost)
        return ST_OK;
    n = plan_new(p, PLAN_KEYED);
    keyed.id = n->id;
    keyed.rows = (*io)->rows;
    keyed.cost = keyed.child->cost + COST_BUILD * keyed.child->rows;
    *n = keyed;
    *io = n;
    *io_met = met;
out:
    return st;
}

#include "sql/plan/plan_move.h"

struct copying {
    struct planner *p;
    struct bx *(*leaf)(void *arg, struct bx *copy);
    void *arg;
};

static void *duplicate(struct planner *p, const void *items, size_t size)
{
    void *out = arena_alloc(p->mem, size + 1);

    return size == 0 ? out : memcpy(out, items, size);
}

static bool copy_child(void *arg, struct bx **child)
{
    const struct copying *c = arg;

    *child = plan_copy(c->p, *child, c->leaf, c->arg);
    return *child != NULL;
}

struct bx *plan_copy(struct planner *p, const struct bx *e,
                     struct bx *(*leaf)(void *arg, struct bx *copy), void *arg)
{
    struct bx *out = duplicate(p, e, sizeof *e);

    if (e->kind == BX_VAR || e->kind == BX_PARAM)
        return leaf(arg, out);
    if (e->kind == BX_FUNC)
        out->func.args = duplicate(p, e->func.args, e->func.n * sizeof(struct bx *));
    else if (e->kind == BX_AND || e->kind == BX_OR || e->kind == BX_COALESCE)
        out->list.items = duplicate(p, e->list.items, e->list.n * sizeof(struct bx *));
    else if (e->kind == BX_IN)
        out->in.items = duplicate(p, e->in.items, e->in.n * sizeof(struct bx *));
    else if (e->kind == BX_MINMAX)
        out->minmax.items = duplicate(p, e->minmax.items, e->minmax.n * sizeof(struct bx *));
    else if (e->kind == BX_CASE)
        out->kase.whens = duplicate(p, e->kase.whens, e->kase.n * sizeof *e->kase.whens);
    if (e->kind == BX_SUBQUERY && e->subquery->n_left > 0) { /* both share the plan and its rows */
        out->subquery = duplicate(p, e->subquery, sizeof *e->subquery);
        out->subquery->left =
            duplicate(p, e->subquery->left, e->subquery->n_left * sizeof(struct bx *));
    }
    return bx_each(out, copy_child, &(struct copying){p, leaf, arg}) ? out : NULL;
}

static struct bx **moved_list(struct move *m, struct bx *const *items, size_t n)
{
    struct bx **out = arena_alloc(m->p->mem, (n + 1) * sizeof(struct bx *));

    for (size_t i = 0; i < n; i++)
        out[i] = moved(m, items[i]);
    return out;
}

/* What the subquery gives stands for itself: its targets are not computed any more. */
static struct bx *moved_leaf(void *arg, struct bx *e)
{
    struct move *m = arg;
    unsigned out = m->from->out_slot;

    if (e->kind != BX_VAR)
        return e;
    if (e->var.level > 0) {
        e->var.level--;
        return e;
    }
    if (e->var.slot >= out && e->var.slot < out + m->from->n_targets)
        return moved(m, m->from->targets[e->var.slot - out]);
    e->var.slot += m->slots;
    return e;
}

struct bx *moved(struct move *m, const struct bx *e)
{
    return plan_copy(m->p, e, moved_leaf, m);
}

struct rte *moved_rte(struct move *m, const struct rte *r, size_t n_before)
{
    struct rte *out = arena_alloc(m->p->mem, sizeof *out);

    *out = *r;
    out->slot += m->slots;
    out->members = NULL;
    out->deps <<= n_before;
    out->calls = moved_list(m, r->calls, r->n_calls);
    out->policies = r->n_policies > 0 ? moved_list(m, r->policies, r->n_policies) : NULL;
    out->computed = arena_alloc(m->p->mem, (r->n_computed + 1) * sizeof *out->computed);
    for (size_t i = 0; i < r->n_computed; i++) {
        out->computed[i] = r->computed[i];
        out->computed[i].value = moved(m, r->computed[i].value);
    }
    return out;
}

struct jtree *moved_jtree(struct move *m, const struct jtree *j, unsigned n_before)
{
    struct jtree *out = arena_alloc(m->p->mem, sizeof *out);

    *out = *j;
    out->rte += n_before;
    out->unique = NULL;
    out->conds = moved_list(m, j->conds, j->n_conds);
    out->parts = arena_alloc(m->p->mem, (j->n_parts + 1) * sizeof(struct jtree *));
    for (size_t i = 0; i < j->n_parts; i++)
        out->parts[i] = moved_jtree(m, j->parts[i], n_before);
    return out;
}

static enum walk_step stop_at_unmovable(void *arg, const struct bx *e, unsigned level)
{
    const struct subquery *s = e->kind == BX_SUBQUERY ? e->subquery : NULL;

    (void)arg, (void)level;
    if (s != NULL && (s->correlated || (s->n_left > 0 && s->plan == NULL)))
        return WALK_STOP;
    return bx_has(e, BX_VOLATILE) ? WALK_STOP : WALK_ON;
}

bool all_movable(struct bx *const *exprs, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (bx_visit(exprs[i], stop_at_unmovable, NULL))
            return false;
    }
    return true;
}

bool jtree_is_movable(const struct jtree *j)
{
    for (size_t i = 0; i < j->n_parts; i++) {
        if (!jtree_is_movable(j->parts[i]))
            return false;
    }
    return all_movable(j->conds, j->n_conds);
}

/* FROM with its conditions, and what its functions are given */
bool from_is_movable(const struct query *q)
{
    for (size_t i = 0; i < q->n_rtes; i++) {
        if (!all_movable(q->rtes[i]->calls, q->rtes[i]->n_calls) ||
            !all_movable(q->rtes[i]->policies, q->rtes[i]->n_policies))
            return false;
    }
    return plan_from_is_constant(q) && jtree_is_movable(q->from);
}

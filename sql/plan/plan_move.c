#include "sql/plan/plan_move.h"

static struct bx **moved_list(struct move *m, struct bx *const *items, size_t n)
{
    struct bx **out = arena_alloc(m->p->mem, (n + 1) * sizeof(struct bx *));

    for (size_t i = 0; i < n; i++)
        out[i] = moved(m, items[i]);
    return out;
}

static struct bx_when *moved_whens(struct move *m, const struct bx_when *whens, size_t n)
{
    struct bx_when *out = arena_alloc(m->p->mem, (n + 1) * sizeof *out);

    for (size_t i = 0; i < n; i++)
        out[i] = (struct bx_when){moved(m, whens[i].when), moved(m, whens[i].then)};
    return out;
}

static bool move_child(void *arg, struct bx **child)
{
    *child = moved(arg, *child);
    return true;
}

/* What the subquery gives stands for itself: its targets are not computed any more. */
static struct bx *moved_var(struct move *m, struct bx *e)
{
    unsigned out = m->from->out_slot;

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
    struct bx *out = arena_alloc(m->p->mem, sizeof *out);

    *out = *e;
    switch (e->kind) {
    case BX_VAR:
        return moved_var(m, out);
    case BX_FUNC:
        out->func.args = moved_list(m, e->func.args, e->func.n);
        return out;
    case BX_AND:
    case BX_OR:
    case BX_COALESCE:
        out->list.items = moved_list(m, e->list.items, e->list.n);
        return out;
    case BX_IN:
        out->in.arg = moved(m, e->in.arg);
        out->in.items = moved_list(m, e->in.items, e->in.n);
        return out;
    case BX_MINMAX:
        out->minmax.items = moved_list(m, e->minmax.items, e->minmax.n);
        return out;
    case BX_CASE:
        out->kase.arg = e->kase.arg == NULL ? NULL : moved(m, e->kase.arg);
        out->kase.whens = moved_whens(m, e->kase.whens, e->kase.n);
        out->kase.otherwise = e->kase.otherwise == NULL ? NULL : moved(m, e->kase.otherwise);
        return out;
    case BX_CONST:
    case BX_PARAM:
    case BX_NOT:
    case BX_TEST:
    case BX_DISTINCT:
    case BX_NULLIF:
    case BX_ANY:
    case BX_CAST:
    case BX_TYPMOD:
    case BX_TESTED:
    case BX_SUBQUERY:
    case BX_AGG:
        break;
    }
    (void)bx_each(out, move_child, m); /* all children stand in the node itself */
    return out;
}

struct rte *moved_rte(struct move *m, const struct rte *r, size_t n_before)
{
    struct rte *out = arena_alloc(m->p->mem, sizeof *out);

    *out = *r;
    out->slot += m->slots;
    out->deps <<= n_before;
    out->calls = moved_list(m, r->calls, r->n_calls);
    out->computed = arena_alloc(m->p->mem, (r->n_computed + 1) * sizeof *out->computed);
    for (size_t i = 0; i < r->n_computed; i++)
        out->computed[i] = (struct row_value){r->computed[i].column, moved(m, r->computed[i].value),
                                              r->computed[i].guards, r->computed[i].owner};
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

static void note_unmovable(void *arg, const struct bx *e, unsigned level)
{
    (void)level;
    if ((e->kind == BX_SUBQUERY && (e->subquery->correlated || e->subquery->n_left > 0)) ||
        (e->kind == BX_FUNC && e->func.func->volatility == FUNC_VOLATILE))
        *(bool *)arg = true;
}

bool all_movable(struct bx *const *exprs, size_t n)
{
    bool unmovable = false;

    for (size_t i = 0; i < n; i++)
        bx_walk(exprs[i], note_unmovable, &unmovable);
    return !unmovable;
}

static bool jtree_is_movable(const struct jtree *j)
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
        if (!all_movable(q->rtes[i]->calls, q->rtes[i]->n_calls))
            return false;
    }
    return plan_from_is_constant(q) && jtree_is_movable(q->from);
}

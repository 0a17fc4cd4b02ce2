/*
 * Inlines simple views, derived tables and WITH queries into the block that reads them, so that
 * their tables take part in its join order and their indexes serve its conditions and ORDER BY.
 *
 * An outer condition must not see a row that the inner block hides: it could fail on that row, or
 * reveal it (security_barrier). So the inner conditions are put first, which a scan of one table
 * respects. If the inner block has joins or subqueries, which run later, it is inlined only when
 * the outer conditions are plain comparisons.
 *
 * The inlined relation stays in the block, unused and marked inner_only.
 */
#include "sql/plan/plan_move.h"

enum { TARGET_NODES_MAX = 32 }; /* a target is copied to each of its uses */

struct census {
    size_t n_nodes;
    bool calls_or_subquery;
};

static void count_node(void *arg, const struct bx *e, unsigned level)
{
    struct census *c = arg;

    (void)level;
    c->n_nodes++;
    c->calls_or_subquery |=
        e->kind == BX_SUBQUERY || (e->kind == BX_FUNC && e->func.func->routine != NULL);
}

static bool is_column(const struct bx *e)
{
    return e->kind == BX_VAR ||
           (e->kind == BX_CAST && e->cast.cast->relabel && e->cast.arg->kind == BX_VAR);
}

/* An outer join sets the columns of its nullable side to NULL, but not expressions over them. */
static bool targets_are_simple(const struct rte *r, const struct query *inner, bool nullable)
{
    for (size_t i = 0; i < r->n_columns; i++) {
        struct census c = {0};

        if (!r->want[i])
            continue;
        if (i >= inner->n_visible || inner->targets[i]->type != r->types[i] ||
            type_is_record(r->types[i]) || (nullable && !is_column(inner->targets[i])))
            return false;
        bx_walk(inner->targets[i], count_node, &c);
        if (c.n_nodes > TARGET_NODES_MAX || c.calls_or_subquery)
            return false;
    }
    return true;
}

static bool has_slot(const struct rte *r, unsigned slot)
{
    return slot >= r->slot && slot < r->slot + r->n_columns;
}

/* A grouping key that is a column keeps that column's slot after grouping. */
static bool group_keys_stay_columns(const struct query *q, const struct rte *r,
                                    const struct query *inner)
{
    for (size_t i = 0; i < q->n_group_keys; i++)
        if (has_slot(r, q->group_slots[i]) &&
            (q->n_sets > 0 || q->merges_spellings ||
             inner->targets[q->group_slots[i] - r->slot]->kind != BX_VAR))
            return false;
    return true;
}

static bool has_locks(const struct query *q)
{
    for (size_t i = 0; i < q->n_rtes; i++)
        if (q->rtes[i]->lock != TXN_LOCK_NONE || q->rtes[i]->locks_below)
            return true;
    return false;
}

static bool is_simple(const struct query *q)
{
    if (q->kind != QUERY_SELECT || q->from == NULL || q->correlated || q->through_with ||
        q->grouped || q->having != NULL || q->n_windows > 0 || q->target_calls.n > 0 ||
        q->n_withs > 0 || q->distinct || q->n_distinct_on > 0 || q->n_order > 0 ||
        q->limit != NULL || q->offset != NULL)
        return false;
    for (size_t i = 0; i < q->n_rtes; i++)
        if (((q->inner_only >> i & 1) == 0 && q->rtes[i]->kind != RTE_TABLE) ||
            !all_movable(q->rtes[i]->policies, q->rtes[i]->n_policies))
            return false;
    return jtree_is_movable(q->from) && all_movable(q->where, q->n_where) &&
           all_movable(q->targets, q->n_targets);
}

/* Who sees the hidden rows */

struct exposure {
    const struct query *q;
    unsigned rte;
    const struct query *inner;
};

static bool mentions(const struct exposure *x, const struct bx *e)
{
    return (plan_mask(x->q, e) >> x->rte & 1) != 0;
}

static bool is_leakproof(void *arg, struct bx **at)
{
    const struct exposure *x = arg;
    const struct bx *e = *at;
    int column = access_column_of(x->q->rtes[x->rte], e);
    const struct func *op = e->kind == BX_FUNC  ? e->func.func
                            : e->kind == BX_IN  ? e->in.eq
                            : e->kind == BX_ANY ? e->any.op
                                                : NULL;

    if (column >= 0)
        return is_column(x->inner->targets[column]);
    if (!mentions(x, e))
        return true;
    if (op != NULL ? op->cmp == CMP_NONE || op->routine != NULL
                   : e->kind != BX_AND && e->kind != BX_OR && e->kind != BX_TEST)
        return false;
    return bx_each(e, is_leakproof, arg);
}

static bool all_leakproof(struct exposure *x, struct bx **conds, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (!is_leakproof(x, &conds[i]))
            return false;
    return true;
}

static bool joins_are_leakproof(struct exposure *x, const struct jtree *j)
{
    for (size_t i = 0; i < j->n_parts; i++)
        if (!joins_are_leakproof(x, j->parts[i]))
            return false;
    return all_leakproof(x, j->conds, j->n_conds);
}

static bool keeps_rows_hidden(const struct query *q, unsigned rte, const struct query *inner)
{
    struct exposure x = {q, rte, inner};
    bool filters_in_scan = query_n_shown(inner) == 1;

    for (size_t i = 0; i < inner->n_where; i++)
        filters_in_scan &=
            access_is_steady(inner->where[i]) && plan_mask(inner, inner->where[i]) != 0;
    if (filters_in_scan)
        return true;
    for (size_t i = 0; i < q->n_rtes; i++)
        if ((q->rtes[i]->deps >> rte & 1) != 0)
            return false;
    return all_leakproof(&x, q->where, q->n_where) && joins_are_leakproof(&x, q->from);
}

/* Inlining */

struct position {
    struct jtree **node;
    struct jtree *left_join; /* the nearest one that has it on its nullable side, or NULL */
    bool in_full_join;
};

static struct position find_position(struct query *q, unsigned rte)
{
    struct position at = {.node = &q->from};

    while ((*at.node)->kind != JTREE_RTE) {
        struct jtree *j = *at.node;
        size_t i = 0;

        while ((jtree_mask(j->parts[i]) >> rte & 1) == 0)
            i++;
        at.in_full_join |= j->kind == JTREE_FULL;
        at.left_join = j->kind == JTREE_LEFT && i == 1 ? j : at.left_join;
        at.node = &j->parts[i];
    }
    return at;
}

static void prepend(struct move *m, struct bx ***io_conds, size_t *io_n)
{
    size_t n = m->from->n_where;
    struct bx **all = arena_alloc(m->p->mem, (n + *io_n + 1) * sizeof *all);

    for (size_t i = 0; i < n + *io_n; i++)
        all[i] = i < n ? moved(m, m->from->where[i]) : (*io_conds)[i - n];
    *io_conds = all;
    *io_n += n;
}

struct substitution {
    struct move *m;
    const struct rte *r;
};

static void deepen(void *arg, const struct bx *e, unsigned level)
{
    (void)level;
    if (e->kind == BX_VAR)
        ((struct bx *)(uintptr_t)e)->var.level = *(unsigned *)arg; /* a fresh copy */
}

/* In place, as the node may be shared. */
static void substitute(void *arg, const struct bx *e, unsigned level)
{
    const struct substitution *s = arg;
    struct bx *target;

    if (e->kind != BX_VAR || e->var.level != level || !has_slot(s->r, e->var.slot))
        return;
    target = moved(s->m, s->m->from->targets[e->var.slot - s->r->slot]);
    bx_walk(target, deepen, &level);
    *(struct bx *)(uintptr_t)e = *target;
}

static void want_column(void *arg, const struct bx *e, unsigned level)
{
    const struct rte *r = arg;

    if (e->kind == BX_VAR && e->var.level == level && has_slot(r, e->var.slot))
        r->want[e->var.slot - r->slot] = true;
}

static void inline_block(struct planner *p, struct query *q, unsigned rte,
                         const struct query *inner, const struct position *at)
{
    struct move m = {p, inner, q->n_slots};
    size_t first = q->n_rtes;

    *at->node = moved_jtree(&m, inner->from, (unsigned)first);
    for (size_t i = 0; i < first; i++)
        if ((q->rtes[i]->deps >> rte & 1) != 0)
            q->rtes[i]->deps ^= rel_bit(rte) | jtree_mask(*at->node);
    if (at->left_join != NULL)
        prepend(&m, &at->left_join->conds, &at->left_join->n_conds);
    else
        prepend(&m, &q->where, &q->n_where);
    query_walk(q, substitute, &(struct substitution){&m, q->rtes[rte]});
    for (size_t i = 0; i < q->n_group_keys; i++)
        if (has_slot(q->rtes[rte], q->group_slots[i]))
            q->group_slots[i] = q->group_keys[i]->var.slot;
    for (size_t i = 0; i < inner->n_rtes; i++) {
        struct rte *r = q->rtes[q->n_rtes++] = moved_rte(&m, inner->rtes[i], first);

        /* Unused columns of the view need not be read, so an index may have all others. */
        r->want = arena_zalloc(p->mem, r->n_columns + 1);
        query_walk(q, want_column, r);
    }
    q->inner_only |= rel_bit(rte) | inner->inner_only << first;
    q->n_slots += inner->n_slots;
}

static void try_inline(struct planner *p, struct query *q, unsigned rte, const struct query *inner)
{
    struct position at;

    if (q->n_rtes + inner->n_rtes > BIND_RTES_MAX || !is_simple(inner) ||
        q->rtes[rte]->marks_rows || (has_locks(inner) && !q->rtes[rte]->locks_below))
        return;
    at = find_position(q, rte);
    query_walk(q, want_column, q->rtes[rte]);
    if (!at.in_full_join && targets_are_simple(q->rtes[rte], inner, at.left_join != NULL) &&
        group_keys_stay_columns(q, q->rtes[rte], inner) && keeps_rows_hidden(q, rte, inner))
        inline_block(p, q, rte, inner, &at);
}

enum status plan_inline(struct planner *p, struct query *q)
{
    enum status st = ST_OK;

    if (q->kind == QUERY_SETOP) {
        TRY(plan_inline(p, q->left));
        return plan_inline(p, q->right);
    }
    plan_drop_unused(p, q);
    for (unsigned i = 0, n = (unsigned)q->n_rtes; i < n; i++) {
        if (q->rtes[i]->kind != RTE_QUERY || (q->inner_only >> i & 1) != 0)
            continue;
        TRY(plan_check(p));
        TRY(plan_inline(p, q->rtes[i]->query));
        try_inline(p, q, i, q->rtes[i]->query);
    }
out:
    return st;
}

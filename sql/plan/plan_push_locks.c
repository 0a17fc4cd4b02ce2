/*
 * Conditions on a derived table with a locking clause move into it, as in PostgreSQL, so that the
 * rows which fail them are not locked. Unlike in plan_pushdown.c, they may fail or call any function.
 * So this runs before views are inlined, which then keeps such conditions from their hidden rows.
 */
#include "sql/plan/plan_move.h"

struct push {
    struct planner *p;
    const struct rte *from;
    bool correlated;
};

static bool locks_rows(const struct query *q)
{
    for (size_t i = 0; i < q->n_rtes; i++) {
        const struct rte *r = q->rtes[i];

        if (r->lock != TXN_LOCK_NONE || (r->kind == RTE_QUERY && locks_rows(r->query)))
            return true;
    }
    return false;
}

/* The scan of a single table tests such conditions in their order, so the view's come first. */
static bool keeps_rows_hidden(const struct rte *view)
{
    const struct query *q = view->query;

    return view->object->view != NULL && !view->object->view->barrier && q->n_rtes == 1 &&
           q->rtes[0]->kind == RTE_TABLE && q->rtes[0]->table->partitioning == NULL &&
           !query_contains(q, BX_RUNS);
}

static bool takes_any_condition(const struct rte *r)
{
    const struct query *q = r->kind == RTE_QUERY ? r->query : NULL;

    return q != NULL && q->kind == QUERY_SELECT && q->limit == NULL && q->offset == NULL &&
           !q->grouped && !q->distinct && q->n_distinct_on == 0 && q->n_windows == 0 &&
           q->target_calls.n == 0 && locks_rows(q) && (r->object == NULL || keeps_rows_hidden(r));
}

static struct bx *same_leaf(void *unused, struct bx *leaf)
{
    (void)unused;
    return leaf;
}

static struct bx *inner_leaf(void *arg, struct bx *leaf)
{
    struct push *d = arg;
    int column = access_column_at(d->from, leaf);
    const struct bx *target = column < 0 ? NULL : d->from->query->targets[column];

    if (leaf->kind == BX_PARAM)
        return leaf;
    if (leaf->var.level > 0) {
        leaf->var.level++;
        d->correlated = true;
        return leaf;
    }
    if (target == NULL || target->type != leaf->type || bx_contains(target, BX_VOLATILE | BX_RUNS))
        return NULL;
    return plan_copy(d->p, target, same_leaf, NULL);
}

/* Returns whether the condition has moved. */
static bool push_condition(struct planner *p, const struct query *q, const struct bx *e)
{
    rel_set mask = plan_mask(q, e);
    struct push d = {.p = p};
    struct bx *pushed;

    if (rel_count(mask) != 1 || (mask & nullable_mask(q->from)) != 0 || bx_contains(e, BX_RUNS))
        return false;
    d.from = q->rtes[rel_first(mask)];
    pushed = takes_any_condition(d.from) ? plan_copy(p, e, inner_leaf, &d) : NULL;
    if (pushed == NULL)
        return false;
    plan_add_where(p, d.from->query, pushed);
    d.from->query->correlated |= d.correlated;
    return true;
}

static void push_conditions(struct planner *p, const struct query *q, struct bx ***io, size_t *io_n)
{
    struct bx **kept = arena_alloc(p->mem, (*io_n + 1) * sizeof *kept);
    size_t n = 0;

    for (size_t i = 0; i < *io_n; i++) {
        if (!push_condition(p, q, (*io)[i]))
            kept[n++] = (*io)[i];
    }
    *io = kept;
    *io_n = n;
}

static void push_join_conditions(struct planner *p, const struct query *q, struct jtree *j)
{
    if (j->kind == JTREE_INNER)
        push_conditions(p, q, &j->conds, &j->n_conds);
    for (size_t i = 0; i < j->n_parts; i++)
        push_join_conditions(p, q, j->parts[i]);
}

enum status plan_push_into_locks(struct planner *p, struct query *q)
{
    enum status st;

    TRY(plan_check(p));
    if (q->kind == QUERY_SETOP) {
        TRY(plan_push_into_locks(p, q->left));
        return plan_push_into_locks(p, q->right);
    }
    if (q->from == NULL)
        return ST_OK;
    push_conditions(p, q, &q->where, &q->n_where);
    push_join_conditions(p, q, q->from);
    for (size_t i = 0; i < q->n_rtes; i++) {
        if (q->rtes[i]->kind == RTE_QUERY)
            TRY(plan_push_into_locks(p, q->rtes[i]->query));
    }
out:
    return st;
}

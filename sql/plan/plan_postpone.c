/*
 * Volatile expressions of the select list that are no sort keys are evaluated after the sort, as in
 * PostgreSQL: in the order of the result, and not for the rows that LIMIT leaves unread. Under a
 * LIMIT, so are correlated subqueries and user-defined functions, which may be expensive.
 * With DISTINCT ON and ORDER BY, all these and set-returning calls see only the rows that remain.
 */
#include "sql/plan/plan_int.h"

static void note_expensive(void *arg, const struct bx *e, unsigned level)
{
    (void)level;
    if ((e->kind == BX_SUBQUERY && e->subquery->correlated) ||
        (e->kind == BX_FUNC && e->func.func->routine != NULL))
        *(bool *)arg = true;
}

static bool is_call_slot(const struct query *q, unsigned slot)
{
    for (size_t i = 0; i < q->target_calls.n; i++)
        if (q->target_calls.items[i].slot == slot)
            return true;
    return false;
}

struct call_use {
    const struct query *q;
    bool found;
};

static void note_call_use(void *arg, const struct bx *e, unsigned level)
{
    struct call_use *use = arg;

    use->found |= e->kind == BX_VAR && e->var.level == level && is_call_slot(use->q, e->var.slot);
}

static bool uses_calls(const struct query *q, size_t target)
{
    struct call_use use = {.q = q};

    bx_walk(q->targets[target], note_call_use, &use);
    return use.found;
}

bool plan_postpones_calls(const struct query *q)
{
    if (q->target_calls.n == 0 || q->n_distinct_on == 0 || !q->has_order_by || q->orders_outputs)
        return false;
    for (size_t i = 0; i < q->n_order; i++)
        if (uses_calls(q, q->order[i].target))
            return false;
    return true;
}

static bool is_postponed(const struct query *q, size_t target)
{
    bool expensive = false;

    if (q->orders_outputs)
        return false;
    for (size_t i = 0; i < q->n_order; i++)
        if (q->order[i].target == target)
            return false;
    if (plan_postpones_calls(q) && uses_calls(q, target))
        return true;
    if (q->limit != NULL)
        bx_walk(q->targets[target], note_expensive, &expensive);
    return expensive || bx_contains(q->targets[target], BX_VOLATILE);
}

struct inputs {
    struct planner *p;
    struct slot_set *slots;
    const struct query *calls_of; /* whose calls come later, so their results are no inputs */
};

static void keep_input(void *arg, const struct bx *e, unsigned level)
{
    const struct inputs *in = arg;

    if (e->kind != BX_VAR || e->var.level != level ||
        (in->calls_of != NULL && is_call_slot(in->calls_of, e->var.slot)))
        return;
    for (size_t i = 0; i < in->slots->n; i++)
        if (in->slots->slots[i] == e->var.slot)
            return;
    slots_add(in->p, in->slots, e->var.slot);
}

static struct bx *sorted_value(struct planner *p, const struct query *q, size_t target)
{
    struct bx *e = arena_zalloc(p->mem, sizeof *e);

    e->kind = BX_VAR;
    e->type = q->targets[target]->type;
    e->typmod = q->targets[target]->typmod;
    e->var.slot = q->out_slot + (unsigned)target;
    return e;
}

struct plan *plan_postpone_targets(struct planner *p, const struct query *q, struct plan *sort,
                                   struct plan *top)
{
    struct plan *before = sort->child, *after;
    bool with_calls = plan_postpones_calls(q), any = with_calls;
    struct inputs inputs = {p, &sort->sort.along, with_calls ? q : NULL};

    for (size_t i = 0; i < q->n_visible && before->kind == PLAN_PROJECT && !any; i++)
        any = is_postponed(q, i);
    if (!any || q->distinct || (q->n_distinct_on > 0 && !q->has_order_by))
        return top;
    for (size_t i = 0; with_calls && i < q->target_calls.n; i++)
        bx_walk(q->target_calls.items[i].call, keep_input, &inputs);
    after = plan_over(p, PLAN_PROJECT, with_calls ? plan_row_calls(p, &q->target_calls, top) : top);
    after->project = before->project;
    before->project.exprs = arena_alloc(p->mem, q->n_targets * sizeof(struct bx *));
    after->project.exprs = arena_alloc(p->mem, q->n_targets * sizeof(struct bx *));
    for (size_t i = 0; i < q->n_targets; i++) {
        struct bx *e = q->targets[i];
        bool late = is_postponed(q, i);

        before->project.exprs[i] = late ? plan_constant(p, datum_null(e->type)) : e;
        after->project.exprs[i] = late ? e : sorted_value(p, q, i);
        if (late)
            bx_walk(e, keep_input, &inputs);
    }
    return after;
}

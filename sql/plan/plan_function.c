/*
 * Inlines calls of SQL functions whose body is one expression, so that an index can answer the
 * comparisons in them. Set-returning functions are inlined by the binder (routine_inline).
 */
#include "sql/bind/routine.h"
#include "sql/plan/plan_move.h"

enum { BODY_NODES_MAX = 64, ARGUMENT_NODES_MAX = 8, ARGUMENTS_MAX = 16 };

struct census {
    size_t n_nodes;
    bool has_tested;
};

static void count_node(void *arg, const struct bx *e, unsigned level)
{
    struct census *c = arg;

    (void)level;
    c->n_nodes++;
    c->has_tested |= e->kind == BX_TESTED;
}

/* An argument is evaluated once for each use, and perhaps inside a CASE of the body. */
static bool is_simple_argument(const struct bx *e)
{
    struct census c = {0};

    bx_walk(e, count_node, &c);
    return c.n_nodes <= ARGUMENT_NODES_MAX && !c.has_tested && !type_is_record(e->type) &&
           !bx_contains(e, BX_EFFECTS);
}

/* The parameters that make e NULL by being NULL, as bits. */
static uint32_t strict_in(const struct bx *e)
{
    uint32_t params = 0;

    if (e->kind == BX_PARAM)
        return UINT32_C(1) << e->param;
    if (e->kind == BX_CAST)
        return strict_in(e->cast.arg);
    if (e->kind == BX_NOT)
        return strict_in(e->unary);
    for (size_t i = 0; e->kind == BX_FUNC && !e->func.func->lax && i < e->func.n; i++)
        params |= strict_in(e->func.args[i]);
    return params;
}

struct arguments {
    struct planner *p;
    struct bx *const *items;
};

static struct bx *same_leaf(void *arg, struct bx *copy)
{
    (void)arg;
    return copy;
}

static struct bx *argument_for(void *arg, struct bx *leaf)
{
    const struct arguments *a = arg;

    return leaf->kind == BX_PARAM ? plan_copy(a->p, a->items[leaf->param], same_leaf, NULL) : NULL;
}

struct bx *plan_inlined_call(struct planner *p, const struct bx *call)
{
    const struct func *f = call->func.func;
    const struct routine *r = f->routine;
    struct census c = {0};

    if (!r->ready || r->failure != NULL || r->value == NULL || r->value->type != call->type ||
        type_is_record(call->type) || f->volatility == FUNC_VOLATILE || call->func.spread ||
        call->func.n != (size_t)f->n_args || call->func.n > ARGUMENTS_MAX)
        return NULL;
    bx_walk(r->value, count_node, &c);
    if (c.n_nodes > BODY_NODES_MAX || !access_is_steady(r->value) ||
        (!f->lax && strict_in(r->value) != (UINT32_C(1) << call->func.n) - 1))
        return NULL;
    for (size_t i = 0; i < call->func.n; i++)
        if (!is_simple_argument(call->func.args[i]) || call->func.args[i]->type != f->user_args[i])
            return NULL;
    return plan_copy(p, r->value, argument_for, &(struct arguments){p, call->func.args});
}

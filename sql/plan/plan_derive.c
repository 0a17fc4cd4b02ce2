/* Conditions that nobody wrote: who asks for one tenant, and joins by it, wants the same one of all tables. */
#include "sql/limits.h"
#include "sql/plan/plan_int.h"

static bool is_equality(const struct cond *c)
{
    return !c->used && c->e->kind == BX_FUNC && c->e->func.func->cmp == CMP_EQ && c->e->func.n == 2;
}

static bool is_given(const struct bx *e)
{
    return (e->kind == BX_CONST && !e->konst.null) || e->kind == BX_PARAM;
}

struct bx *plan_fixed_value(const struct pool *fixed, const struct func *eq, const struct bx *e)
{
    for (size_t i = 0; i < fixed->n; i++) {
        const struct cond *c = &fixed->items[i];

        if (!is_equality(c) || c->e->func.func != eq)
            continue;
        for (int side = 0; side < 2; side++) {
            if (is_given(c->e->func.args[1 - side]) && bx_equal(c->e->func.args[side], e))
                return c->e->func.args[1 - side];
        }
    }
    return NULL;
}

static struct bx *make_equal(struct planner *p, const struct bx *like, struct bx *e,
                             struct bx *value)
{
    struct bx *out = arena_alloc(p->mem, sizeof *out);

    *out = *like;
    out->func.args = arena_alloc(p->mem, 2 * sizeof *out->func.args);
    out->func.args[0] = e;
    out->func.args[1] = value;
    return out;
}

/* True if a condition is new. */
static bool derive_from(struct planner *p, const struct query *q, struct pool *links, size_t i,
                        const struct pool *fixed, rel_set from)
{
    const struct bx *e = links->items[i].e;

    for (int side = 0; side < 2; side++) {
        struct bx *known = e->func.args[side], *other = e->func.args[1 - side], *value;

        if ((plan_mask(q, known) & ~from) != 0 || plan_mask(q, other) == 0)
            continue;
        value = plan_fixed_value(fixed, e->func.func, known);
        if (value == NULL)
            continue;
        links->items[i].sure = true;
        if (plan_fixed_value(links, e->func.func, other) != NULL)
            continue;
        pool_add(p, links, q, make_equal(p, e, other, value));
        links->items[links->n - 1].link = i + 1;
        return true;
    }
    return false;
}

void plan_derive(struct planner *p, const struct query *q, struct pool *links,
                 const struct pool *fixed, rel_set from)
{
    bool more = true;

    while (more) {
        more = false;
        for (size_t i = 0, n = links->n; i < n; i++) {
            rel_set mask = links->items[i].mask;

            if (limit_time(p->opts->env, NULL) != ST_OK)
                return; /* the next plan_check() says so */
            if (is_equality(&links->items[i]) && (mask & (mask - 1)) != 0)
                more |= derive_from(p, q, links, i, fixed, from);
        }
    }
}

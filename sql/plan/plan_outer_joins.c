/*
 * Rewrites of outer joins that give the join order more freedom.
 *
 * An outer join becomes an inner join if a condition above it rejects its NULL-extended rows. A
 * LEFT JOIN that remains moves above the inner joins that do not use its right side, so that these
 * can be ordered together.
 */
#include "sql/plan/plan_int.h"

/* The relation of q that a variable belongs to, if it stands `level` blocks further in. */
static rel_set relation_of(const struct query *q, const struct bx *var, unsigned level)
{
    struct bx own = *var;

    own.var.level = 0;
    return var->var.level == level ? plan_mask(q, &own) : 0;
}

/* The relations whose NULL-extended row makes e NULL. */
static rel_set null_if_null(const struct query *q, const struct bx *e, unsigned level)
{
    rel_set mask = 0;

    if (e->kind == BX_VAR)
        return relation_of(q, e, level);
    if (e->kind == BX_CAST)
        return null_if_null(q, e->cast.arg, level);
    if (e->kind == BX_NOT)
        return null_if_null(q, e->unary, level);
    if (e->kind == BX_IN && e->in.n > 0)
        return null_if_null(q, e->in.arg, level);
    if (e->kind != BX_FUNC || e->func.func->lax || e->func.func->routine != NULL)
        return 0;
    for (size_t i = 0; i < e->func.n; i++)
        mask |= null_if_null(q, e->func.args[i], level);
    return mask;
}

static rel_set rejected_by(const struct query *q, const struct bx *e, unsigned level);

/* IN needs an equal row. EXISTS needs a row that passes its WHERE, unless it aggregates. */
static rel_set rejected_by_subquery(const struct query *q, const struct subquery *s, unsigned level)
{
    const struct query *inner = s->query;
    rel_set mask = 0;

    if (s->negated ||
        (s->kind != SUBQUERY_EXISTS && s->kind != SUBQUERY_IN && s->kind != SUBQUERY_ANY))
        return 0;
    for (size_t i = 0; i < s->n_left; i++)
        if (s->cmp[i]->cmp == CMP_EQ && s->equal == NULL && !s->cmp[i]->lax)
            mask |= null_if_null(q, s->left[i], level);
    if (inner->kind != QUERY_SELECT || inner->grouped || inner->having != NULL)
        return mask;
    for (size_t i = 0; i < inner->n_where; i++)
        mask |= rejected_by(q, inner->where[i], level + 1);
    return mask;
}

/* The relations whose NULL-extended row does not pass the condition. */
static rel_set rejected_by(const struct query *q, const struct bx *e, unsigned level)
{
    rel_set any = 0, all = REL_SET_ALL;

    if (e->kind == BX_TEST) {
        bool passes_null = (e->test.test == TEST_NULL || e->test.test == TEST_UNKNOWN);

        return passes_null != e->test.negated ? 0 : null_if_null(q, e->test.arg, level);
    }
    if (e->kind == BX_ANY && !e->any.all && !e->any.op->lax)
        return null_if_null(q, e->any.arg, level);
    if (e->kind == BX_SUBQUERY)
        return rejected_by_subquery(q, e->subquery, level);
    if (e->kind != BX_AND && e->kind != BX_OR)
        return null_if_null(q, e, level);
    for (size_t i = 0; i < e->list.n; i++) {
        rel_set mask = rejected_by(q, e->list.items[i], level);

        any |= mask;
        all &= mask;
    }
    return e->kind == BX_AND ? any : all;
}

static rel_set rejected_by_all(const struct query *q, struct bx *const *conds, size_t n)
{
    rel_set mask = 0;

    for (size_t i = 0; i < n; i++)
        mask |= rejected_by(q, conds[i], 0);
    return mask;
}

static void reduce(const struct query *q, struct jtree *j, rel_set rejected)
{
    rel_set own = rejected_by_all(q, j->conds, j->n_conds);

    if (j->kind == JTREE_FULL && (rejected & jtree_mask(j)) != 0) {
        struct jtree *first = j->parts[0];

        j->kind = JTREE_LEFT;
        if ((rejected & jtree_mask(first)) == 0) {
            j->parts[0] = j->parts[1];
            j->parts[1] = first;
        }
    }
    if (j->kind == JTREE_LEFT && (rejected & jtree_mask(j->parts[1])) != 0)
        j->kind = JTREE_INNER;
    if (j->kind == JTREE_LEFT) {
        reduce(q, j->parts[0], rejected);
        reduce(q, j->parts[1], own);
        return;
    }
    if (j->kind == JTREE_SEMI || j->kind == JTREE_ANTI) {
        reduce(q, j->parts[0], rejected);
        return;
    }
    for (size_t i = 0; i < j->n_parts; i++)
        reduce(q, j->parts[i], j->kind == JTREE_INNER ? rejected | own : 0);
}

static struct jtree *copy_jtree(struct planner *p, const struct jtree *j)
{
    struct jtree *out = memcpy(arena_alloc(p->mem, sizeof *j), j, sizeof *j);

    out->parts = arena_alloc(p->mem, (j->n_parts + 1) * sizeof(struct jtree *));
    for (size_t i = 0; i < j->n_parts; i++)
        out->parts[i] = copy_jtree(p, j->parts[i]);
    return out;
}

void plan_reduce_outer_joins(struct planner *p, struct query *copy)
{
    if (copy->kind == QUERY_SETOP) {
        plan_reduce_outer_joins(p, copy->left);
        plan_reduce_outer_joins(p, copy->right);
    } else if (copy->from != NULL && nullable_mask(copy->from) != 0) {
        copy->from = copy_jtree(p, copy->from);
        reduce(copy, copy->from, rejected_by_all(copy, copy->where, copy->n_where));
    }
}

static bool any_joins(const struct query *q, struct bx *const *conds, size_t n, rel_set a,
                      rel_set b)
{
    for (size_t i = 0; i < n; i++) {
        rel_set mask = plan_mask(q, conds[i]);

        if ((mask & a) != 0 && (mask & b) != 0)
            return true;
    }
    return false;
}

static bool can_hoist(const struct query *q, const struct jtree *inner, const struct jtree *left)
{
    rel_set right, others;

    if (left->kind != JTREE_LEFT)
        return false;
    right = jtree_mask(left->parts[1]);
    others = jtree_mask(inner) & ~jtree_mask(left);
    for (size_t i = 0; i < q->n_rtes; i++)
        if ((others >> i & 1) != 0 && (q->rtes[i]->deps & right) != 0)
            return false;
    return !any_joins(q, inner->conds, inner->n_conds, right, right) &&
           !any_joins(q, q->where, q->n_where, right, others);
}

/* (A LEFT JOIN B) JOIN C becomes (A JOIN C) LEFT JOIN B. */
static void hoist(const struct query *q, struct jtree **at)
{
    struct jtree *j = *at;

    for (size_t i = 0; i < j->n_parts; i++)
        hoist(q, &j->parts[i]);
    for (size_t i = 0; j->kind == JTREE_INNER && i < j->n_parts; i++) {
        while (can_hoist(q, j, j->parts[i])) {
            struct jtree *left = j->parts[i];

            j->parts[i] = left->parts[0];
            left->parts[0] = j;
            *at = left;
            at = &left->parts[0];
        }
    }
}

enum status plan_outer_joins(struct planner *p, struct query *q)
{
    enum status st = ST_OK;

    if (q->kind == QUERY_SETOP) {
        TRY(plan_outer_joins(p, q->left));
        return plan_outer_joins(p, q->right);
    }
    for (size_t i = 0; i < q->n_rtes; i++)
        if (q->rtes[i]->kind == RTE_QUERY && (q->inner_only >> i & 1) == 0)
            TRY(plan_outer_joins(p, q->rtes[i]->query));
    if (q->from == NULL || nullable_mask(q->from) == 0)
        return ST_OK;
    TRY(plan_check(p));
    reduce(q, q->from, rejected_by_all(q, q->where, q->n_where));
    hoist(q, &q->from);
out:
    return st;
}

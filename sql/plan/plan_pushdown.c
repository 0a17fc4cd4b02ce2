/*
 * Predicate pushdown: conditions of WHERE move into views, derived tables and both sides of a UNION,
 * where an index may answer them.
 *
 * Only comparisons of plain columns or indexed expressions with values move. They cannot fail, and
 * hand the row to no other function: so it does not show that they are now asked of rows which the
 * view hides (security_barrier). Searches, such as LIKE and @>, move where no view is a barrier.
 *
 * Before planning, conditions move for good, and their values depend on no row. Later, those that
 * use the rows of other relations are added to a copy of the query (plan_derived.c).
 */
#include "base/check.h"
#include "sql/plan/plan_move.h"
#include "sql/plan/plan_push_locks.h"

enum { TRANSLATED_COLUMNS_MAX = 256 };

/* A condition on the columns of `from` is made anew of those of `into`, whose rows these are. */
struct pushdown {
    struct planner *p;
    const struct rte *from;
    const struct query *into;
    unsigned depth;  /* of `into` below the condition's block; 0: values may use no column */
    bool correlated; /* the new condition uses a column of a block around `into` */
    bool weakened;   /* it lets more rows pass than the original */
};

/* The same for all rows of the derived table. */
static bool is_value(void *arg, struct bx **at)
{
    const struct pushdown *d = arg;
    const struct bx *e = *at;

    if (e->kind == BX_VAR)
        return d->depth > 0 && (e->var.level > 0 || !rte_has_slot(d->from, e->var.slot));
    if (e->kind == BX_SUBQUERY)
        return d->depth > 0 && !e->subquery->correlated && e->subquery->n_left == 0;
    return !bx_has(e, BX_EFFECTS) && bx_each(e, is_value, arg);
}

static struct bx *outer_leaf(void *arg, struct bx *leaf)
{
    struct pushdown *d = arg;

    if (leaf->kind == BX_VAR) {
        leaf->var.level += d->depth;
        d->correlated = true;
    }
    return leaf;
}

/* DISTINCT ON and windows combine rows. A condition may only remove whole groups of these. */
static bool is_constant_in_groups(const struct query *q, int target)
{
    bool is_key = q->n_distinct_on == 0;

    for (size_t i = 0; i < q->n_distinct_on; i++)
        is_key |= bx_equal(q->targets[q->distinct_on[i]], q->targets[target]);
    for (size_t i = 0; is_key && i < q->n_windows; i++) {
        is_key = q->windows[i]->n_calls == 0;
        for (size_t k = 0; k < q->windows[i]->n_partition; k++)
            is_key |= bx_equal(q->windows[i]->partition[k], q->targets[target]);
    }
    return is_key;
}

static bool is_input_column(const struct query *q, const struct bx *e)
{
    for (size_t i = 0; e->kind == BX_VAR && i < q->n_rtes; i++)
        if (access_column_at(q->rtes[i], e) >= 0)
            return true;
    return false;
}

/* Evaluating it costs nothing and cannot fail. */
static bool is_plain(const struct query *q, const struct bx *e)
{
    e = e->kind == BX_CAST && e->cast.cast->relabel ? e->cast.arg : e;
    return e->kind == BX_CONST || e->kind == BX_PARAM || is_input_column(q, e);
}

static bool uses_only_input(void *arg, struct bx **at)
{
    return (*at)->kind == BX_VAR ? is_input_column(arg, *at) : bx_each(*at, uses_only_input, arg);
}

/* The grouping key that a variable shows, or NULL. */
static struct bx *key_behind(const struct query *q, const struct bx *e)
{
    for (size_t i = 0; q->grouped && i < q->n_group_keys; i++)
        if (e->kind == BX_VAR && e->var.level == 0 && e->var.slot == q->group_slots[i])
            return q->group_keys[i];
    return NULL;
}

/* The target in terms of the block's relations, before their rows are grouped; or NULL. */
static struct bx *column_behind(const struct query *q, int target)
{
    struct bx *e = q->targets[target], *key = key_behind(q, e);

    if (!is_constant_in_groups(q, target) ||
        (q->grouped && key == NULL && (q->n_group_keys == 0 || !is_plain(q, e))))
        return NULL;
    e = key != NULL ? key : e;
    return access_is_steady(e) && uses_only_input((void *)(uintptr_t)q, &e) ? e : NULL;
}

static struct bx *copy_of(const struct pushdown *d, const struct bx *e)
{
    return memcpy(arena_alloc(d->p->mem, sizeof *e), e, sizeof *e);
}

static struct bx *inner_leaf(void *arg, struct bx *leaf)
{
    const struct pushdown *d = arg;
    int column = access_column_at(d->from, leaf);
    struct bx *out = column < 0 ? NULL : column_behind(d->into, column);

    return out != NULL && out->type == leaf->type ? out : NULL;
}

static enum walk_step count_column(void *n_left, const struct bx *e, unsigned level)
{
    (void)level;
    return e->kind == BX_VAR && --*(int *)n_left < 0 ? WALK_STOP : WALK_ON;
}

/* An expression over the columns of d->from, in terms of d->into; or NULL. Each level of derived
 * tables may double it, so a large one is not translated, and its condition stays above. */
static struct bx *translated(struct pushdown *d, const struct bx *e)
{
    int n_left = TRANSLATED_COLUMNS_MAX;

    if (d->into->kind != QUERY_SELECT || bx_visit(e, count_column, &n_left) || !access_is_steady(e))
        return NULL;
    return plan_copy(d->p, e, inner_leaf, d);
}

/* This and the next three: NULL if it cannot move. */
static struct bx *push_operand(struct pushdown *d, struct bx *e)
{
    struct bx *out;
    int column;

    if (is_value(d, &e))
        return d->depth > 0 ? plan_copy(d->p, e, outer_leaf, d) : e;
    if (type_is_record(e->type)) /* comparing them fails where a field has no order */
        return NULL;
    out = translated(d, e);
    column = access_column_of(d->from, e);
    if (out == NULL || (column >= 0 && is_plain(d->into, column_behind(d->into, column))))
        return out;
    /* An indexed expression has been evaluated for every row, so it cannot fail on any. */
    return plan_has_index_on(d->p, d->into, out) ? out : NULL;
}

static struct bx **push_all(struct pushdown *d, struct bx *const *items, size_t n,
                            struct bx *(*push)(struct pushdown *d, struct bx *e))
{
    struct bx **out = arena_alloc(d->p->mem, (n + 1) * sizeof *out);

    for (size_t i = 0; i < n; i++)
        if ((out[i] = push(d, items[i])) == NULL)
            return NULL;
    return out;
}

static bool compares(const struct func *f)
{
    return f->cmp != CMP_NONE && f->routine == NULL;
}

static bool is_barrier(const struct rte *r)
{
    return r->object != NULL && r->object->view != NULL && r->object->view->barrier;
}

/* Returns whether `e` is a search that an index may serve, and that may see hidden rows. */
static bool is_movable_search(const struct pushdown *d, const struct bx *e)
{
    const struct func *f = e->kind == BX_FUNC && e->func.n == 2 ? e->func.func : NULL;

    if (f == NULL || f->routine != NULL || e->type != TYPE_BOOL || is_barrier(d->from) ||
        (!inverted_has_operator(f) && f->args[0] != TYPE_INET))
        return false;
    for (size_t i = 0; i < d->into->n_rtes; i++) {
        if ((d->into->inner_only >> i & 1) != 0 && is_barrier(d->into->rtes[i]))
            return false; /* it was inlined */
    }
    return true;
}

/* Of a condition such as LIKE 'abc%', the range that it implies moves. */
static struct bx *push_prefix(struct pushdown *d, const struct bx *e)
{
    struct prefix_range range;
    struct bx *text, *both;

    if (!plan_prefix_range(d->p, e, &range) || (text = push_operand(d, range.text)) == NULL)
        return NULL;
    both = arena_alloc(d->p->mem, sizeof *both);
    *both = (struct bx){.kind = BX_AND, .type = TYPE_BOOL, .typmod = -1, .pos = e->pos};
    both->list.n = 2;
    both->list.items = arena_alloc(d->p->mem, 2 * sizeof(struct bx *));
    both->list.items[0] = plan_compare(d->p, CMP_GE, text, range.low);
    both->list.items[1] = plan_compare(d->p, CMP_LT, text, range.high);
    d->weakened = true;
    return both;
}

/* x IN (SELECT ...) that has its plan. The copy shares the rows that the original has read. */
static bool push_membership(struct pushdown *d, struct bx *copy)
{
    struct subquery *s = copy->subquery;

    if (d->depth == 0 || s->correlated || s->plan == NULL || !s->hashable || s->n_left == 0)
        return false;
    for (size_t i = 0; i < s->n_left; i++)
        if (!compares(s->cmp[i]))
            return false;
    copy->subquery = memcpy(arena_alloc(d->p->mem, sizeof *s), s, sizeof *s);
    copy->subquery->left = push_all(d, s->left, s->n_left, push_operand);
    return copy->subquery->left != NULL;
}

static struct bx *push_condition(struct pushdown *d, struct bx *e)
{
    struct bx *out = copy_of(d, e);
    bool good;

    if (e->kind == BX_AND || e->kind == BX_OR) {
        good = (out->list.items = push_all(d, e->list.items, e->list.n, push_condition)) != NULL;
    } else if (e->kind == BX_FUNC && compares(e->func.func)) {
        good = (out->func.args = push_all(d, e->func.args, e->func.n, push_operand)) != NULL;
    } else if (e->kind == BX_IN && compares(e->in.eq)) {
        good = (out->in.arg = push_operand(d, e->in.arg)) != NULL &&
               (out->in.items = push_all(d, e->in.items, e->in.n, push_operand)) != NULL;
    } else if (e->kind == BX_ANY && compares(e->any.op) && is_value(d, &e->any.array)) {
        good = (out->any.arg = push_operand(d, e->any.arg)) != NULL &&
               (out->any.array = push_operand(d, e->any.array)) != NULL;
    } else if (e->kind == BX_TEST) {
        good = (out->test.arg = push_operand(d, e->test.arg)) != NULL;
    } else if (e->kind == BX_SUBQUERY) {
        good = push_membership(d, out);
    } else if (is_movable_search(d, e)) {
        out->func.args = push_all(d, e->func.args, e->func.n, push_operand);
        return out->func.args != NULL ? out : push_prefix(d, e);
    } else {
        return push_prefix(d, e);
    }
    return good ? out : NULL;
}

/* Does it give the same of the rows that pass, whether the others are there or not? */
static bool takes_conditions(const struct query *q)
{
    return q->limit == NULL && q->offset == NULL && q->n_sets == 0 && q->key_calls.n == 0 &&
           !q->merges_spellings;
}

void plan_add_where(struct planner *p, struct query *q, struct bx *e)
{
    struct bx **where;

    if (e->kind == BX_AND) {
        for (size_t i = 0; i < e->list.n; i++)
            plan_add_where(p, q, e->list.items[i]);
        return;
    }
    for (size_t i = 0; e->kind != BX_SUBQUERY && i < q->n_where; i++)
        if (bx_equal(q->where[i], e))
            return;
    where = arena_alloc(p->mem, (q->n_where + 1) * sizeof *where);
    for (size_t i = 0; i < q->n_where; i++)
        where[i] = q->where[i];
    where[q->n_where++] = e;
    q->where = where;
}

struct ungrouping {
    const struct query *q;
};

static struct bx *ungrouped_leaf(void *arg, struct bx *leaf)
{
    const struct query *q = ((const struct ungrouping *)arg)->q;
    struct bx *key = key_behind(q, leaf);

    if (leaf->kind != BX_VAR || leaf->var.level > 0 || is_input_column(q, leaf))
        return leaf;
    return key != NULL && access_is_steady(key) ? key : NULL;
}

void plan_push_having(struct planner *p, struct query *q)
{
    bool is_list = q->having->kind == BX_AND;
    size_t n = is_list ? q->having->list.n : 1, n_kept = 0;
    struct bx **conds = is_list ? q->having->list.items : &q->having, **kept;

    if (q->n_group_keys == 0 || q->n_sets > 0 || q->key_calls.n > 0 || q->merges_spellings)
        return;
    kept = arena_alloc(p->mem, n * sizeof *kept);
    for (size_t i = 0; i < n; i++) {
        struct bx *e = access_is_steady(conds[i])
                           ? plan_copy(p, conds[i], ungrouped_leaf, &(struct ungrouping){q})
                           : NULL;

        if (e != NULL)
            plan_add_where(p, q, e);
        else
            kept[n_kept++] = conds[i];
    }
    if (n_kept <= 1) {
        q->having = n_kept == 0 ? NULL : kept[0];
        return;
    }
    q->having->list.items = kept;
    q->having->list.n = n_kept;
}

/* True: every row that `into` gives has passed it. */
static bool push_into(struct planner *p, const struct rte *from, struct query *into, struct bx *e,
                      unsigned depth)
{
    struct pushdown d = {.p = p, .from = from, .into = into, .depth = depth};
    struct bx *pushed;
    bool left, right;

    if (!takes_conditions(into) || into->kind == QUERY_VALUES)
        return false;
    if (into->kind == QUERY_SETOP) {
        depth += depth > 0;
        /* All rows of an EXCEPT come from its left side. */
        left = push_into(p, from, into->left, e, depth);
        right = into->setop == SETOP_EXCEPT || push_into(p, from, into->right, e, depth);
        return left && right;
    }
    pushed = push_condition(&d, e);
    if (pushed == NULL)
        return false;
    plan_add_where(p, into, pushed);
    into->correlated |= d.correlated;
    return !d.weakened;
}

bool plan_push_condition(struct planner *p, const struct rte *r, struct query *into, struct bx *e)
{
    return push_into(p, r, into, e, 1);
}

struct query *plan_copy_query(struct planner *p, const struct query *q)
{
    struct query *out = memcpy(arena_alloc(p->mem, sizeof *q), q, sizeof *q);

    if (q->kind == QUERY_SETOP) {
        out->left = plan_copy_query(p, q->left);
        out->right = plan_copy_query(p, q->right);
    }
    return out;
}

/* The only relation that e uses, or NULL. */
static const struct rte *relation_of(const struct query *q, const struct bx *e)
{
    rel_set mask = plan_mask(q, e);

    return rel_count(mask) == 1 ? q->rtes[rel_first(mask)] : NULL;
}

const struct bx *plan_source_of(struct planner *p, const struct query *q, const struct bx *e,
                                const struct query **out_inner)
{
    const struct rte *r = relation_of(q, e);
    const struct query *inner = r == NULL ? NULL : plan_derived_of(r);

    if (inner == NULL)
        return NULL;
    while (inner->kind == QUERY_SETOP)
        inner = inner->left;
    *out_inner = inner;
    return translated(&(struct pushdown){.p = p, .from = r, .into = inner}, e);
}

static bool has_index_below(struct planner *p, const struct rte *r, const struct query *inner,
                            const struct bx *e)
{
    if (!takes_conditions(inner))
        return false;
    if (inner->kind == QUERY_SETOP)
        return has_index_below(p, r, inner->left, e) && has_index_below(p, r, inner->right, e);
    e = translated(&(struct pushdown){.p = p, .from = r, .into = inner}, e);
    return e != NULL && plan_has_index_on(p, inner, e);
}

/* An expression that only partial indexes have was not evaluated for every row. */
static bool is_guarded(const struct rte *r, int column)
{
    for (size_t i = 0; i < r->n_computed; i++)
        if (r->computed[i].column == column)
            return r->computed[i].guards != 0;
    return false;
}

bool plan_has_index_on(struct planner *p, const struct query *q, const struct bx *e)
{
    const struct rte *r = relation_of(q, e);
    int column;

    if (r != NULL && plan_derived_of(r) != NULL)
        return has_index_below(p, r, plan_derived_of(r), e);
    column = r != NULL && r->kind == RTE_TABLE ? access_column_of(r, plan_uncollated(e)) : -1;
    return column >= 0 && plan_is_indexed(r->table, column) && !is_guarded(r, column);
}

struct query *plan_derived_of(const struct rte *r)
{
    if (r->kind == RTE_WITH && r->with->dml == NULL && r->with->step == NULL &&
        plan_with_at_mention(r->with))
        return r->with->query;
    return r->kind == RTE_QUERY ? r->query : NULL;
}

/* True: the condition has moved, and need not be asked here any more. */
static bool push_where(struct planner *p, const struct query *q, struct bx *e)
{
    const struct rte *r = relation_of(q, e);

    if (r == NULL || plan_derived_of(r) == NULL || (plan_mask(q, e) & nullable_mask(q->from)) != 0)
        return false;
    return push_into(p, r, plan_derived_of(r), e, 0) || plan_copy_into_locks(p, q, e);
}

enum status plan_pushdown(struct planner *p, struct query *q)
{
    bool has_derived = false;
    struct bx **where;
    size_t n = 0;
    enum status st = ST_OK;

    if (q->kind == QUERY_SETOP) {
        TRY(plan_pushdown(p, q->left));
        return plan_pushdown(p, q->right);
    }
    for (size_t i = 0; i < q->n_rtes; i++)
        has_derived |= plan_derived_of(q->rtes[i]) != NULL;
    if (!has_derived)
        return ST_OK;
    TRY(plan_check(p));
    where = arena_alloc(p->mem, (q->n_where + 1) * sizeof *where);
    for (size_t i = 0; i < q->n_where; i++) {
        TRY(plan_check(p));
        if (!push_where(p, q, q->where[i]))
            where[n++] = q->where[i];
    }
    q->where = where;
    q->n_where = n;
    for (size_t i = 0; i < q->n_rtes; i++)
        if (plan_derived_of(q->rtes[i]) != NULL && (q->inner_only >> i & 1) == 0)
            TRY(plan_pushdown(p, plan_derived_of(q->rtes[i])));
out:
    return st;
}

/*
 * Conditions on a derived table with a locking clause move into it, as in PostgreSQL, so that the
 * rows which fail them are not locked. Unlike in plan_pushdown.c, they may fail or call any
 * function, and so must not see the rows that a view hides. They move before views are inlined,
 * which takes care of that. A view that stays gets a copy that is guarded by its own conditions.
 */
#include "sql/plan/plan_push_locks.h"

#include "base/arena_array.h"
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

/* Returns the only relation that the condition uses, if it locks rows and could test it first. */
static const struct rte *locker_of(const struct query *outer, const struct bx *e)
{
    rel_set mask = plan_mask(outer, e);
    const struct rte *r = rel_count(mask) == 1 ? outer->rtes[rel_first(mask)] : NULL;
    const struct query *q = r != NULL && r->kind == RTE_QUERY ? r->query : NULL;

    if (q == NULL || q->kind != QUERY_SELECT || !locks_rows(q) || q->limit != NULL ||
        q->offset != NULL || q->grouped || q->distinct || q->n_distinct_on > 0 ||
        q->n_windows > 0 || q->target_calls.n > 0)
        return NULL;
    return (mask & nullable_mask(outer->from)) != 0 || bx_contains(e, BX_RUNS) ? NULL : r;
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
    struct push d = {.p = p, .from = locker_of(q, e)};
    struct bx *pushed;

    if (d.from == NULL || (d.from->object != NULL && !keeps_rows_hidden(d.from)))
        return false;
    pushed = plan_copy(p, e, inner_leaf, &d);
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

/* A condition that cannot be tested twice moves into the guard. */
static bool moves_to_guard(struct bx *e)
{
    return e->kind == BX_SUBQUERY || !all_movable(&e, 1);
}

/* Adds the conditions to the AND. */
static void add_guards(struct planner *p, struct bx *const *conds, size_t n, struct bx *guard)
{
    guard->list.items = ARENA_COPY(p->mem, guard->list.items, guard->list.n, n + 1);
    for (size_t i = 0; i < n; i++)
        guard->list.items[guard->list.n++] =
            moves_to_guard(conds[i]) ? conds[i] : plan_copy(p, conds[i], same_leaf, NULL);
}

static void remove_moved(struct bx **conds, size_t *io_n)
{
    size_t n = 0;

    for (size_t i = 0; i < *io_n; i++) {
        if (!moves_to_guard(conds[i]))
            conds[n++] = conds[i];
    }
    *io_n = n;
}

static void remove_moved_from_joins(struct jtree *j)
{
    for (size_t i = 0; i < (j->kind == JTREE_LEFT ? 1 : j->n_parts); i++)
        remove_moved_from_joins(j->parts[i]);
    if (j->kind != JTREE_LEFT)
        remove_moved(j->conds, &j->n_conds);
}

/* The nullable side of an outer join is complete before a condition of WHERE sees it. */
static bool add_join_guards(struct planner *p, const struct jtree *j, struct bx *guard)
{
    bool good = j->kind == JTREE_RTE || j->kind == JTREE_INNER;

    if (j->kind == JTREE_LEFT)
        return add_join_guards(p, j->parts[0], guard);
    for (size_t i = 0; good && i < j->n_parts; i++)
        good = add_join_guards(p, j->parts[i], guard);
    add_guards(p, j->conds, j->n_conds, guard);
    return good;
}

bool plan_copy_into_locks(struct planner *p, const struct query *q, const struct bx *e)
{
    struct push d = {.p = p, .from = locker_of(q, e)};
    const struct object *view = d.from != NULL ? d.from->object : NULL;
    struct query *into;
    struct bx_when *when;
    struct bx *guarded;

    if (view == NULL || view->view == NULL || view->view->barrier)
        return false;
    into = d.from->query;
    when = arena_alloc(p->mem, sizeof *when);
    when->then = plan_copy(p, e, inner_leaf, &d);
    when->when = arena_alloc(p->mem, sizeof *when->when);
    *when->when = (struct bx){.kind = BX_AND, .type = TYPE_BOOL, .typmod = -1, .pos = e->pos};
    if (when->then == NULL || !add_join_guards(p, into->from, when->when))
        return false;
    add_guards(p, into->where, into->n_where, when->when);
    guarded = arena_alloc(p->mem, sizeof *guarded);
    *guarded = (struct bx){.kind = BX_CASE, .type = TYPE_BOOL, .typmod = -1, .pos = e->pos};
    guarded->kase.whens = when;
    guarded->kase.n = 1;
    /* A relation that it does not use could still hide all rows, by being empty. */
    if (when->when->list.n == 0 ||
        (jtree_mask(into->from) & ~nullable_mask(into->from) & ~plan_mask(into, guarded)) != 0)
        return false;
    remove_moved_from_joins(into->from);
    remove_moved(into->where, &into->n_where);
    plan_add_where(p, into, guarded);
    into->correlated |= d.correlated;
    return bx_contains(e, BX_VOLATILE);
}

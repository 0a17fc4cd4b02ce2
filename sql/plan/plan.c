#include "sql/plan/plan.h"

#include <string.h>

#include "base/arena_array.h"
#include "base/check.h"
#include "sql/limits.h"
#include "sql/plan/plan_fallible.h"
#include "sql/plan/plan_int.h"

enum { INLINE_DEPTH_MAX = 3 }; /* SQL functions that call each other */

struct plan *plan_new(struct planner *p, enum plan_kind kind)
{
    struct plan *n = arena_zalloc(p->mem, sizeof *n);

    n->kind = kind;
    n->id = p->n_nodes++;
    n->rows = 1;
    return n;
}

struct mask_walk {
    const struct query *q;
    rel_set mask;
};

static void add_to_mask(void *arg, const struct bx *e, unsigned level)
{
    struct mask_walk *w = arg;

    if (e->kind != BX_VAR || e->var.level != level)
        return;
    for (size_t i = 0; i < w->q->n_rtes; i++) {
        const struct rte *r = w->q->rtes[i];

        if (rte_has_slot(r, e->var.slot))
            w->mask |= rel_bit(i);
    }
}

rel_set plan_mask(const struct query *q, const struct bx *e)
{
    struct mask_walk w = {.q = q};

    if (e->kind == BX_CONST || e->kind == BX_PARAM)
        return 0;
    bx_walk(e, add_to_mask, &w);
    return w.mask;
}

void pool_add(struct planner *p, struct pool *pool, const struct query *q, struct bx *e)
{
    ARENA_RESERVE(p->mem, pool->items, pool->n, pool->cap, 8);
    pool->items[pool->n++] = (struct cond){.e = e, .mask = plan_mask(q, e)};
}

/* The order in which a node tests its conditions: cheap ones first, but policies before all that
 * could reveal a row (RS1). */
enum filter_pass { PASS_POLICY, PASS_HARMLESS, PASS_POLICY_SUBQUERY, PASS_PLAIN, PASS_SUBQUERY };

static enum filter_pass pass_of(const struct cond *c, bool has_policies)
{
    if (c->policy)
        return bx_contains(c->e, BX_RUNS) ? PASS_POLICY_SUBQUERY : PASS_POLICY;
    if (has_policies && plan_is_plain_comparison(c->e))
        return PASS_HARMLESS;
    return bx_contains(c->e, BX_RUNS) ? PASS_SUBQUERY : PASS_PLAIN;
}

void plan_take_filters(struct planner *p, const struct query *q, struct pool *pool, rel_set mask,
                       struct plan *node)
{
    struct shares shares = {.p = p, .q = q, .all = 1};
    struct bx **filter = arena_alloc(p->mem, (node->n_filter + pool->n + 1) * sizeof *filter);
    bool has_policies = pool->n > 0 && pool->items[0].policy;
    size_t n = node->n_filter;

    if (n > 0)
        memcpy(filter, node->filter, n * sizeof *filter);
    for (enum filter_pass pass = has_policies ? PASS_POLICY : PASS_PLAIN; pass <= PASS_SUBQUERY;
         pass++) {
        for (size_t i = 0; i < pool->n; i++) {
            struct cond *c = &pool->items[i];

            if (c->used || (c->mask & ~mask) != 0 || pass_of(c, has_policies) != pass)
                continue;
            filter[n++] = c->e;
            c->used = true;
            if (!c->sure)
                shares_add(&shares, c->e);
        }
    }
    node->filter = filter;
    if (n > node->n_filter)
        node->rows *= shares_total(&shares);
    node->n_filter = n;
    if (node->kind == PLAN_SCAN)
        access_split_filters(p, node);
}

/* Blocks */

struct plan *plan_over(struct planner *p, enum plan_kind kind, struct plan *child)
{
    struct plan *n = plan_new(p, kind);

    n->child = child;
    n->rows = child->rows;
    n->cost = child->cost;
    return n;
}

/* One node for each level. */
struct plan *plan_row_calls(struct planner *p, const struct row_calls *calls, struct plan *root)
{
    unsigned levels = 0;

    for (size_t i = 0; i < calls->n; i++)
        levels = calls->items[i].level >= levels ? calls->items[i].level + 1 : levels;
    for (unsigned level = 0; level < levels; level++) {
        root = plan_over(p, PLAN_PROJECT_SET, root);
        root->set.calls = calls;
        root->set.level = level;
        root->rows *= GUESS_CALL_ROWS;
    }
    return root;
}

static struct plan *plan_group(struct planner *p, const struct query *q, struct plan *child)
{
    struct plan *n = plan_over(p, PLAN_AGG, plan_row_calls(p, &q->key_calls, child));

    n->agg.query = q;
    n->agg.slots = plan_slots_of(p, q, ~q->inner_only);
    for (size_t i = 0; i < q->key_calls.n; i++)
        slots_add(p, &n->agg.slots, q->key_calls.items[i].slot);
    if (q->n_sets > 0)
        slots_add(p, &n->agg.slots, q->set_slot);
    n->rows = q->n_group_keys == 0 ? 1 : child->rows * 0.1 + 1;
    if (q->having != NULL) {
        n->filter = arena_alloc(p->mem, sizeof *n->filter);
        n->filter[0] = q->having;
        n->n_filter = 1;
    }
    return n;
}

static struct plan *plan_sort(struct planner *p, const struct query *q, struct plan *child,
                              size_t n_presorted)
{
    struct plan *n = plan_over(p, PLAN_SORT, child);

    n->cost += plan_sort_cost(child->rows);
    n->sort.items = q->order;
    n->sort.n = q->n_order;
    n->sort.n_presorted = n_presorted;
    n->sort.out_slot = q->out_slot;
    n->sort.n_targets = q->n_targets;
    n->sort.targets = q->targets;
    return n;
}

/* Locks */

/* Are there rows to be locked? Those below a GROUP BY, which a view may have, are so as they are read. */
static bool locks_rows(const struct query *q)
{
    bool found = false;

    for (size_t i = 0; i < q->n_rtes; i++)
        found |= q->rtes[i]->lock != TXN_LOCK_NONE;
    return found && !q->grouped && !q->distinct;
}

/* A LOCK finds rows by their keys. Each partition may have another key. */
static void want_keys(const struct query *q)
{
    for (size_t i = 0; i < q->n_rtes; i++) {
        struct rte *r = q->rtes[i];

        r->only_locked = true;
        for (uint16_t c = 0; r->lock != TXN_LOCK_NONE && c < r->table->n_columns; c++)
            r->want[c] |= r->table->partitioning != NULL || table_column_in_pk(r->table, c);
    }
}

static void leave_locks(struct plan *n)
{
    if (n == NULL)
        return;
    if (n->kind == PLAN_SCAN)
        n->scan.late = true;
    for (size_t i = 0; n->kind == PLAN_PARTITIONS && i < n->partitions.n; i++)
        leave_locks(n->partitions.members[i]);
    leave_locks(n->child);
    leave_locks(n->inner);
}

static struct plan *plan_lock(struct planner *p, const struct query *q, struct plan *child,
                              bool projected)
{
    struct plan *n = plan_over(p, PLAN_LOCK, child);

    n->lock.query = q;
    n->lock.slots = plan_slots_of(p, q, ~q->inner_only);
    n->lock.projected = projected;
    if (child->kind == PLAN_SORT)
        child->sort.along = n->lock.slots;
    for (unsigned i = 0; projected && i < q->n_targets; i++)
        slots_add(p, &n->lock.slots, q->out_slot + i);
    leave_locks(child);
    return n;
}

/* ORDER BY, FOR UPDATE, DISTINCT ON, LIMIT: the same above every kind of block. Who joins or sorts rows drops some of them, and LIMIT may want only
 * the first: so they are locked between these. A scan alone locks what it gives. met: items of ORDER BY that the rows meet. */
static struct plan *plan_tail(struct planner *p, const struct query *q, struct plan *root,
                              size_t met)
{
    struct plan *sort = NULL;

    if (met < q->n_order)
        root = sort = plan_sort(p, q, root, met);
    if (locks_rows(q) && (q->n_rtes > 1 || root->kind == PLAN_SORT)) {
        root = plan_lock(p, q, root, true);
        sort = NULL;
    }
    if (q->n_distinct_on > 0) {
        root = plan_over(p, PLAN_UNIQUE, root);
        root->distinct.out_slot = q->out_slot;
        root->distinct.n = q->n_visible;
        root->distinct.on = q->distinct_on;
        root->distinct.n_on = q->n_distinct_on;
    }
    if (sort != NULL)
        root = plan_postpone_targets(p, q, sort, root);
    if (q->limit != NULL || q->offset != NULL) {
        root = plan_over(p, PLAN_LIMIT, root);
        root->limit.limit = q->limit;
        root->limit.offset = q->offset;
        root->limit.ties = q->with_ties ? q : NULL;
        root->rows = plan_rows_after_limit(q, root->rows);
    }
    return root;
}

static struct plan *plan_project(struct planner *p, const struct query *q, struct plan *child)
{
    struct plan *n = plan_over(p, PLAN_PROJECT, child);

    n->project.exprs = q->targets;
    n->project.out_slot = q->out_slot;
    n->project.n = q->n_targets;
    return n;
}

/* A set operation or VALUES has hidden targets only for an ORDER BY under a collation. */
static struct plan *plan_sort_keys(struct planner *p, const struct query *q, struct plan *child)
{
    struct plan *n = q->orders_outputs ? plan_project(p, q, child) : child;

    if (q->orders_outputs) {
        n->project.exprs += q->n_visible;
        n->project.out_slot += (unsigned)q->n_visible;
        n->project.n -= q->n_visible;
    }
    return n;
}

/* Rows that come partly in the order of all targets are sorted, and neighbours are compared. *io_met:
 * the items of `order` that they meet; afterwards those of ORDER BY. */
static struct plan *plan_distinct_rows(struct planner *p, const struct query *q, struct plan *child,
                                       const struct wanted_order *order, size_t *io_met)
{
    unsigned *all = arena_alloc(p->mem, (q->n_visible + 1) * sizeof *all);
    struct plan *n;

    if (*io_met > 0 && *io_met < order->n) {
        child = plan_sort(p, q, child, *io_met);
        child->sort.items = order->items;
        child->sort.n = order->n;
    }
    n = plan_over(p, *io_met > 0 ? PLAN_UNIQUE : PLAN_DISTINCT, child);
    for (unsigned i = 0; i < q->n_visible; i++)
        all[i] = i;
    n->distinct.out_slot = q->out_slot;
    n->distinct.n = n->distinct.n_on = q->n_visible;
    n->distinct.on = all;
    *io_met = *io_met > 0 ? q->n_order : 0;
    return n;
}

static enum status plan_select(struct planner *p, const struct query *q, double limit,
                               struct block_plan *block)
{
    struct wanted_order order = plan_input_order(p, q, limit);
    struct plan *root;
    size_t met = 0;
    enum status st = ST_OK;

    if (locks_rows(q))
        want_keys(q);
    TRY(plan_extremes(p, q, &block->root));
    if (block->root == NULL)
        TRY(plan_from(p, q, &order, &block->root, &met));
    if (q->grouped) {
        block->root = plan_group(p, q, block->root);
        met = plan_stream_groups(&order, met, block->root);
    }
    if (plan_has_windows(q))
        met = plan_windows(p, q, &order, met, block);
    root = plan_postpones_calls(q) ? block->root : plan_row_calls(p, &q->target_calls, block->root);
    root = plan_project(p, q, root);
    if (q->distinct)
        root = plan_distinct_rows(p, q, root, &order, &met);
    block->root = plan_tail(p, q, root, q->target_calls.n == 0 ? met : 0);
out:
    return st;
}

static enum status plan_setop(struct planner *p, const struct query *q, double limit,
                              struct plan **out)
{
    struct plan *n = plan_new(p, PLAN_SETOP);
    enum status st = ST_OK;

    TRY(plan_setop_sides(p, q, limit, n));
    n->setop.op = q->setop;
    n->setop.all = q->setop_all;
    n->setop.out_slot = q->out_slot;
    n->setop.n = q->n_visible;
    n->rows = n->setop.left->root->rows + n->setop.right->root->rows;
    n->cost = n->setop.left->root->cost + n->setop.right->root->cost;
    n->setop.collators = q->collators;
    *out = plan_tail(p, q, plan_sort_keys(p, q, n), n->setop.n_merged);
out:
    return st;
}

enum status plan_check(struct planner *p)
{
    enum status st = limit_memory(p->mem, p->err);

    if (st == ST_OK)
        st = limit_stack(p->err);
    return st == ST_OK ? limit_time(p->opts->env, p->err) : st;
}

enum status plan_block(struct planner *p, struct query *q, struct block_plan **out)
{
    return plan_block_for(p, q, 0, out);
}

enum status plan_block_for(struct planner *p, const struct query *q, double expected,
                           struct block_plan **out)
{
    double limit = plan_rows_wanted(q, expected);
    struct block_plan *block = arena_zalloc(p->mem, sizeof *block);
    enum status st = ST_OK;
    struct plan *n;

    TRY(plan_check(p));
    block->n_slots = q->n_slots;
    switch (q->kind) {
    case QUERY_SELECT:
        TRY(plan_select(p, q, limit, block));
        break;
    case QUERY_VALUES:
        n = plan_new(p, PLAN_VALUES);
        n->values.query = q;
        n->rows = (double)q->n_rows;
        block->root = plan_tail(p, q, plan_sort_keys(p, q, n), 0);
        break;
    case QUERY_SETOP:
        TRY(plan_setop(p, q, limit, &block->root));
        break;
    }
    block->out_slot = q->out_slot;
    block->n_out = q->n_visible;
    block->withs = q->withs;
    block->n_withs = q->n_withs;
    *out = block;
out:
    return st;
}

bool plan_with_at_mention(const struct with_query *w)
{
    if (w->keep || w->n_mentions != 1)
        return false;
    /* In a block that runs again and again it would, too. */
    for (unsigned i = 0; i < w->mention->up; i++) {
        if (w->mention->between[i]->correlated)
            return false;
    }
    return true;
}

/* Data changes */

static bool is_excluded(const struct dml *d, uint16_t column)
{
    const struct bx *v = d->conflict_values[column];

    return v != NULL && v->kind == BX_VAR && v->var.level == 0 &&
           v->var.slot == d->new_slot + column;
}

/* An upsert that replaces every column by the proposed row writes the same bytes whether the row was there or not:
 * it need not look. */
static bool blind_upsert(const struct dml *d)
{
    if (d->kind != DML_INSERT || d->conflict != CONFLICT_UPDATE || d->returning ||
        d->table->partitioning != NULL || d->triggers != NULL || d->policies != NULL ||
        d->view_filters != NULL || d->conflict_where != NULL || d->table->n_indexes != 1 ||
        d->arbiters != 1 || d->source == NULL || d->source->n_rows != 1)
        return false;
    for (uint16_t c = 0; c < d->table->n_columns; c++) {
        bool pk = table_column_in_pk(d->table, c);

        if (pk ? d->conflict_values[c] != NULL && !is_excluded(d, c) : !is_excluded(d, c))
            return false;
    }
    return true;
}

static bool single_point(const struct plan *n)
{
    const struct scan_bound *b;

    if (n->kind != PLAN_SCAN || !n->scan.point || n->scan.sets[0].n != 1)
        return false;
    b = n->scan.sets[0].bounds;
    for (size_t i = 0; i < b->n_parts; i++) {
        if (b->parts[i].n != 1)
            return false;
    }
    return true;
}

/* Deleting the parent of such a statement's rows fails without waiting for it. */
static bool keeps_keys_of_children(const struct dml *d)
{
    const struct table *t = d->table;
    bool refers = false;

    if (d->kind != DML_UPDATE || d->instead || d->triggers != NULL || t->partitioning != NULL)
        return false;
    for (size_t i = 0; i < t->n_constraints; i++)
        refers |= t->constraints[i].kind == CONSTRAINT_FOREIGN_KEY;
    for (uint16_t c = 0; refers && c < t->n_columns; c++)
        for (size_t i = 0; d->values[c] != NULL && i < t->n_indexes; i++)
            if (t->indexes[i].unique && index_has_part(&t->indexes[i], c))
                return false;
    return refers;
}

static bool assigns_key(const struct table *t, struct bx *const *values)
{
    for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes; ix++)
        for (size_t i = 0; i < ix->n_parts; i++)
            if (values[ix->parts[i].column] != NULL && index_is_plain_key(t, ix))
                return true;
    return false;
}

static bool may_update_referenced_key(const struct dml *d)
{
    if (d->instead || d->table->n_references == 0)
        return false;
    for (size_t i = 0; d->kind == DML_MERGE && i < d->n_actions; i++)
        if (d->actions[i].act == MERGE_UPDATE && assigns_key(d->table, d->actions[i].values))
            return true;
    return d->kind == DML_UPDATE && assigns_key(d->table, d->values);
}

static enum status plan_dml(struct planner *p, const struct dml *d, struct block_plan **out)
{
    struct wanted_order none = {.n = 0};
    struct block_plan *block = arena_zalloc(p->mem, sizeof *block);
    struct plan *n = plan_new(p, PLAN_DML);
    size_t met;
    enum status st = ST_OK;

    n->dml.dml = d;
    if (d->kind == DML_INSERT) {
        if (d->source != NULL)
            TRY(plan_block(p, d->source, &n->dml.source));
        n->dml.blind = blind_upsert(d);
    } else {
        d->query->rtes[0]->keeps_keys = keeps_keys_of_children(d);
        d->query->rtes[0]->key_update = may_update_referenced_key(d) ? d : NULL;
        TRY(plan_from(p, d->query, &none, &n->child, &met));
        if (d->query->n_rtes > 1)
            n->child = plan_lock(p, d->query, n->child, false);
        if (d->kind == DML_UPDATE && !d->instead && n->child->kind == PLAN_SCAN)
            n->child->scan.fallible = plan_fallible(d, p->mem);
        n->dml.in_place = d->kind != DML_MERGE && single_point(n->child);
        if (d->returning && d->query->n_rtes > 1)
            n->dml.joined = plan_slots_of(p, d->query, ~rel_bit(0));
        if (d->returning && d->query->rtes[0]->marks_rows)
            slots_add(p, &n->dml.joined, rte_mark_slot(d->query->rtes[0]));
        n->rows = n->child->rows;
        n->cost = n->child->cost;
    }
    for (uint16_t c = 0; d->kind == DML_UPDATE && !d->instead && c < d->table->n_columns; c++)
        n->dml.pk_changes |= d->values[c] != NULL && table_column_in_pk(d->table, c);
    block->root = n;
    block->n_slots = d->query->n_slots;
    block->out_slot = d->query->out_slot;
    block->n_out = d->query->n_visible;
    block->withs = d->query->withs;
    block->n_withs = d->query->n_withs;
    *out = block;
out:
    return st;
}

static enum status plan_with(struct planner *p, struct with_query *w)
{
    if (w->dml != NULL)
        return plan_dml(p, w->dml, &w->plan);
    if (w->n_mentions == 0 || plan_with_at_mention(w))
        return ST_OK;
    if (plan_block(p, w->query, &w->plan) != ST_OK)
        return ST_REJECT;
    return w->step != NULL ? plan_block(p, w->step, &w->step_plan) : ST_OK;
}

/* A statement sees the data as they were before it. Most read all that they need before they write; not so several
 * writers in one, subqueries and users' functions in VALUES and RETURNING, and ON CONFLICT DO UPDATE, which must know its own rows. */
static bool needs_view(const struct bound *b)
{
    const struct dml *d = b->dml;

    if (b->with_writes || b->calls_write)
        return true;
    if (d == NULL)
        return false;
    return b->n_subqueries > 0 || b->calls != FUNC_IMMUTABLE ||
           (d->conflict == CONFLICT_UPDATE && d->copied != NULL) ||
           (d->conflict == CONFLICT_UPDATE && d->source != NULL &&
            (d->source->kind != QUERY_VALUES || d->source->n_rows != 1));
}

typedef enum status rewrite_fn(struct planner *p, struct query *q);

/* The target of UPDATE and DELETE must stay the first relation, so nothing is inlined into their
 * own block. The join of MERGE decides which action applies, and is kept as it is. */
static enum status rewrite_dml(struct planner *p, const struct dml *d, rewrite_fn *rewrite)
{
    enum status st = ST_OK;

    if (d->source != NULL)
        TRY(rewrite(p, d->source));
    if (rewrite == plan_simplify ||
        (rewrite == plan_pushdown && d->instead && d->kind != DML_INSERT) ||
        ((rewrite == plan_outer_joins || rewrite == plan_push_into_locks) &&
         (d->kind == DML_UPDATE || d->kind == DML_DELETE)))
        return rewrite(p, d->query);
    for (size_t i = 0; i < d->query->n_rtes; i++)
        if (d->query->rtes[i]->kind == RTE_QUERY)
            TRY((rewrite == plan_unnest ? plan_unnest_derived : rewrite)(p,
                                                                         d->query->rtes[i]->query));
    if (rewrite == plan_unnest && d->kind != DML_INSERT)
        TRY(plan_decorrelate(p, d->query));
out:
    return st;
}

static enum status rewrite_all(struct planner *p, const struct bound *b, rewrite_fn *rewrite)
{
    enum status st = ST_OK;

    for (unsigned i = 0; i < b->n_subqueries; i++)
        TRY(rewrite(p, b->subqueries[i]->query));
    for (unsigned i = 0; i < b->n_withs; i++) {
        const struct with_query *w = b->withs[i];

        if (w->dml != NULL)
            TRY(rewrite_dml(p, w->dml, rewrite));
        else if (w->n_mentions > 0)
            TRY(rewrite(p, w->query));
        if (w->step != NULL)
            TRY(rewrite(p, w->step));
    }
    st = b->dml != NULL ? rewrite_dml(p, b->dml, rewrite) : rewrite(p, b->query);
out:
    return st;
}

enum status plan_stmt(const struct plan_options *opts, const struct bound *b,
                      struct statement_plan *out, struct err *err)
{
    struct planner p = {.opts = opts, .mem = opts->mem, .impure = b->impure, .err = err};
    enum status st = ST_OK;

    p.stepwise = b->calls == FUNC_VOLATILE;
    p.outermost = b->dml != NULL ? b->dml->source : b->query;
    TRY(rewrite_all(&p, b, plan_simplify));
    TRY(rewrite_all(&p, b, plan_outer_joins));
    if (b->locks)
        TRY(rewrite_all(&p, b, plan_push_into_locks));
    TRY(rewrite_all(&p, b, plan_inline));
    if (p.has_calls) { /* only now, as a call may match an index of a view's table */
        p.inline_depth = INLINE_DEPTH_MAX;
        TRY(rewrite_all(&p, b, plan_simplify));
    }
    TRY(rewrite_all(&p, b, plan_outer_joins)); /* with the joins and conditions of views */
    TRY(rewrite_all(&p, b, plan_pushdown));
    TRY(rewrite_all(&p, b, plan_unnest));
    /* First, so that it is known how many rows they may give. */
    for (unsigned i = 0; i < b->n_subqueries; i++) {
        struct subquery *s = b->subqueries[i];

        if (!s->joined && s->plan == NULL)
            TRY(plan_block(&p, s->query, &s->plan));
    }
    if (b->dml != NULL)
        TRY(plan_dml(&p, b->dml, &out->root));
    else
        TRY(plan_block(&p, b->query, &out->root));
    for (unsigned i = 0; i < b->n_withs; i++)
        TRY(plan_with(&p, b->withs[i]));
    TRY(p.failure);
    out->by_stats = p.known != NULL || b->routines != NULL;
    out->n_nodes = p.n_nodes;
    out->writes = b->dml != NULL || b->with_writes;
    out->views = needs_view(b);
    out->values_matter = out->reads_large_table = false;
    out->shape = 0;
    if (p.has_parameters)
        plan_summarize_paths(out, b);
out:
    plan_forget_stats(&p);
    return st;
}

#include "sql/plan/plan.h"

enum { LARGE_SCAN_COST = 2000 };

struct walk {
    bool (*fn)(void *arg, const struct plan *scan);
    void *arg;
};

static bool walk_block(const struct walk *w, const struct block_plan *b);

static bool walk_node(const struct walk *w, const struct plan *n)
{
    if (n == NULL)
        return true;
    if (n->kind == PLAN_SCAN && !w->fn(w->arg, n))
        return false;
    for (size_t i = 0; n->kind == PLAN_PARTITIONS && i < n->partitions.n; i++) {
        if (!walk_node(w, n->partitions.members[i]))
            return false;
    }
    if (n->kind == PLAN_QUERY && !walk_block(w, n->query.block))
        return false;
    if (n->kind == PLAN_SETOP && !(walk_block(w, n->setop.left) && walk_block(w, n->setop.right)))
        return false;
    if (n->kind == PLAN_DML && !walk_block(w, n->dml.source))
        return false;
    return walk_node(w, n->child) && walk_node(w, n->inner);
}

static bool walk_block(const struct walk *w, const struct block_plan *b)
{
    return b == NULL || walk_node(w, b->root);
}

bool plan_each_scan(const struct statement_plan *p, const struct bound *b,
                    bool (*fn)(void *arg, const struct plan *scan), void *arg)
{
    struct walk w = {fn, arg};
    bool on = walk_block(&w, p->root);

    for (unsigned i = 0; on && i < b->n_subqueries; i++)
        on = walk_block(&w, b->subqueries[i]->plan);
    for (unsigned i = 0; on && i < b->n_withs; i++)
        on = walk_block(&w, b->withs[i]->plan) && walk_block(&w, b->withs[i]->step_plan);
    return on;
}

static void mix(uint64_t *hash, uint64_t value)
{
    *hash = (*hash ^ value) * UINT64_C(0x100000001b3);
}

struct summary {
    struct statement_plan *plan;
    size_t n_scans;
    bool has_range; /* or a list of unknown length */
};

static bool summarize_scan(void *arg, const struct plan *n)
{
    struct summary *s = arg;
    struct statement_plan *p = s->plan;
    const struct scan_bound *first = n->scan.sets[0].bounds;

    /* A scan without a filter reads only what its conditions ask for, whatever their values. */
    p->values_matter |= !n->scan.point && (n->n_filter > 0 || scan_is_whole(n));
    s->n_scans++;
    for (size_t i = 0; n->scan.sets[0].n > 0 && i <= first->n_parts; i++)
        s->has_range |= i < first->n_parts ? first->parts[i].in_array : bound_has_range(first);
    p->reads_large_table |= scan_is_whole(n) && n->cost > LARGE_SCAN_COST;
    mix(&p->shape, n->scan.rte->table->id);
    mix(&p->shape, n->scan.index->id);
    mix(&p->shape, n->scan.n_sets);
    mix(&p->shape, n->scan.sets[0].n);
    if (n->scan.sets[0].n > 0)
        mix(&p->shape, 4 * first->n_parts + 2 * (first->low != NULL) + (first->high != NULL));
    return true;
}

static bool has_sort_or_view(const struct plan *n)
{
    while (n != NULL && n->kind != PLAN_QUERY && n->kind != PLAN_SORT)
        n = n->child;
    return n != NULL;
}

void plan_summarize_paths(struct statement_plan *p, const struct bound *b)
{
    struct summary s = {.plan = p};

    p->shape = 1;
    (void)plan_each_scan(p, b, summarize_scan, &s); /* never stops */
    /* The size of a range decides the join order, and whether sorting it is best. */
    p->values_matter |= s.has_range && (s.n_scans > 1 || has_sort_or_view(p->root->root));
}

static bool goes_back(const struct plan *n)
{
    switch (n->kind) {
    case PLAN_SCAN:
    case PLAN_PARTITIONS:
    case PLAN_WITH:
    case PLAN_CALLS:
    case PLAN_VIRTUAL:
    case PLAN_VALUES:
    case PLAN_SORT:
        return true;
    case PLAN_FILTER:
    case PLAN_PROJECT:
    case PLAN_LOCK:
    case PLAN_LIMIT:
        return goes_back(n->child);
    case PLAN_APPEND:
        return goes_back(n->child) && goes_back(n->inner);
    case PLAN_QUERY:
        return goes_back(n->query.block->root);
    case PLAN_SETOP:
        return n->setop.op == SETOP_UNION && n->setop.all && goes_back(n->setop.left->root) &&
               goes_back(n->setop.right->root);
    case PLAN_RESULT:
    case PLAN_NESTLOOP:
    case PLAN_HASHJOIN:
    case PLAN_MERGEJOIN:
    case PLAN_KEYED:
    case PLAN_AGG:
    case PLAN_WINDOW:
    case PLAN_PROJECT_SET:
    case PLAN_DISTINCT:
    case PLAN_UNIQUE:
    case PLAN_DML:
        return false;
    }
    return false;
}

bool plan_goes_back(const struct statement_plan *p)
{
    return goes_back(p->root->root);
}

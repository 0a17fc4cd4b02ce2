#include "sql/exec/exec_lock_batch.h"

#include "sql/exec/exec_dml_stepwise.h"

/* Numbers of rows include the one that is being asked for. 0 means that a node was not found. */
#define ALL_ROWS UINT64_MAX

static uint64_t all_or_one(uint64_t rows)
{
    return rows == ALL_ROWS ? ALL_ROWS : 1;
}

static uint64_t below_limit(const struct node *n, uint64_t rows)
{
    uint64_t left = n->limit.limit > n->limit.shown ? n->limit.limit - n->limit.shown : 1;

    if (n->limit.limit != UINT64_MAX && left < rows)
        rows = left;
    return rows > ALL_ROWS - n->limit.offset ? ALL_ROWS : rows + n->limit.offset;
}

/* Returns how many rows the node surely reads of its child in order to return so many. */
static uint64_t of_child(const struct node *n, uint64_t rows)
{
    const struct plan *p = n->plan;

    if (p->kind == PLAN_LIMIT)
        return below_limit(n, rows);
    if (p->kind == PLAN_DML || (p->kind == PLAN_SORT && p->sort.n_presorted == 0) ||
        (p->kind == PLAN_AGG && p->agg.n_presorted == 0))
        return ALL_ROWS;
    if (p->kind == PLAN_PROJECT || p->kind == PLAN_FILTER || p->kind == PLAN_DISTINCT ||
        p->kind == PLAN_UNIQUE || p->kind == PLAN_APPEND || p->kind == PLAN_LOCK)
        return rows;
    return all_or_one(rows);
}

static uint64_t of_inner(const struct node *n, uint64_t rows)
{
    const struct plan *p = n->plan;

    if (p->kind == PLAN_HASHJOIN)
        return ALL_ROWS;
    if (p->kind == PLAN_NESTLOOP && (p->join.join == JTREE_SEMI || p->join.join == JTREE_ANTI))
        return 1;
    return p->kind == PLAN_APPEND ? rows : all_or_one(rows);
}

static uint64_t find(const struct node *n, uint64_t rows, const struct node *target);

static uint64_t find_in(const struct block_run *b, uint64_t rows, const struct node *target)
{
    return b == NULL ? 0 : find(b->root, rows, target);
}

/* Searches the blocks and partitions that the node reads. */
static uint64_t find_beside(const struct node *n, uint64_t rows, const struct node *target)
{
    const struct plan *p = n->plan;
    uint64_t found = 0;

    if (p->kind == PLAN_QUERY)
        return find_in(n->query.block, p->query.max_rank != NULL ? 1 : rows, target);
    if (p->kind == PLAN_DML)
        return find_in(n->dml.source, ALL_ROWS, target);
    if (p->kind == PLAN_SETOP) {
        rows = p->setop.n_merged > 0 ? all_or_one(rows) : rows;
        found = find_in(n->setop.left, rows, target);
        return found != 0 ? found : find_in(n->setop.right, rows, target);
    }
    if (p->kind == PLAN_PARTITIONS && n->partitions.nodes != NULL) {
        for (size_t i = 0; found == 0 && i < p->partitions.n; i++)
            found = find(n->partitions.nodes[i], rows, target);
    }
    return found;
}

/* Returns how many rows of `target` are surely read if so many of `n` are. */
static uint64_t find(const struct node *n, uint64_t rows, const struct node *target)
{
    uint64_t found;

    if (n == NULL || n == target)
        return n == NULL ? 0 : rows;
    found = find(n->child, of_child(n, rows), target);
    if (found == 0)
        found = find(n->inner, of_inner(n, rows), target);
    return found != 0 ? found : find_beside(n, rows, target);
}

static uint64_t surely_read(const struct node *n)
{
    const struct run *r = n->run;
    const struct bound *b = r->o.bound;
    uint64_t found = find_in(r->root, r->rows_wanted > 0 ? r->rows_wanted : ALL_ROWS, n);

    for (unsigned i = 0; found == 0 && i < b->n_subqueries; i++) {
        const struct subquery *s = b->subqueries[i];

        found = find_in(r->subs[s->id].block, s->kind == SUBQUERY_EXISTS ? 1 : ALL_ROWS, n);
    }
    for (unsigned i = 0; found == 0 && i < b->n_withs; i++) {
        const struct with_state *w = &r->withs[b->withs[i]->id];

        found = find_in(w->block, ALL_ROWS, n);
        if (found != 0 && b->withs[i]->dml == NULL)
            found = find_in(w->block, surely_read(w->reader), n);
    }
    return found != 0 ? found : 1;
}

size_t lock_batch_size(const struct node *n, const struct lookups *last, uint64_t wanted)
{
    uint64_t size = wanted > 0 ? wanted : locks_row_by_row(n) ? 1 : lookups_more(last, 0);
    uint64_t most = size > 1 && n->run->o.bound->locks ? surely_read(n) : size;

    return size < most ? size : most;
}

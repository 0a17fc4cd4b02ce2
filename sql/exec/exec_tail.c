/* What stands above the joins and groups of a block: projection, DISTINCT, sort, limit. */
#include <stdlib.h>

#include "base/check.h"
#include "sql/exec/exec_spill.h"
#include "sql/limits.h"

enum status project_next(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    struct eval ev = node_eval(n);
    enum status st = node_next(n->child, err);

    if (st != ST_OK)
        return st;
    arena_reset(n->row_mem);
    for (size_t i = 0; i < p->project.n; i++) {
        st = bx_eval(p->project.exprs[i], &ev, &n->frame->slots[p->project.out_slot + i], err);
        if (st != ST_OK)
            return st;
    }
    return limit_row(n->frame->slots + p->project.out_slot, p->project.n, err);
}

/* The next row of this turn. */
static enum status distinct_row(struct node *n, struct err *err)
{
    if (n->distinct.turns.rows == NULL)
        return node_next(n->child, err);
    arena_reset(n->row_mem);
    return spill_next(n->distinct.turns.rows, n->row_mem,
                      n->frame->slots + n->plan->distinct.out_slot, err);
}

enum status distinct_next(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    const struct datum *row = n->frame->slots + p->distinct.out_slot;
    enum status st = ST_OK;

    if (!n->started) {
        turns_free(&n->distinct.turns);
        n->distinct.seen = hash_new(node_keep(n), p->distinct.n);
        n->started = true;
    }
    for (;;) {
        size_t pos = 0;
        uint64_t hash;

        st = distinct_row(n, err);
        if (st == ST_NOTFOUND && turns_next(&n->distinct.turns)) {
            arena_reset(n->keep_mem);
            n->distinct.seen = hash_new(n->keep_mem, p->distinct.n);
            continue;
        }
        if (st != ST_OK)
            return st;
        hash = row_hash(row, p->distinct.n);
        if (hash_find(n->distinct.seen, row, hash, &pos) != NULL)
            continue;
        if (n->distinct.turns.putting_off ||
            spill_wanted_for(n->run, n->keep_mem, n->distinct.seen)) {
            TRY(turns_put_off(n, &n->distinct.turns, p->distinct.n, hash, row, err));
            continue;
        }
        (void)hash_add(n->distinct.seen, copy_row(row, p->distinct.n, n->keep_mem), hash);
        return check_budget(n->keep_mem, err);
    }
out:
    return st;
}

enum status unique_next(struct node *n, struct err *err)
{
    const struct plan *p = n->plan;
    const struct datum *row = n->frame->slots + p->distinct.out_slot;

    if (!n->started) {
        n->distinct.last = NULL;
        n->started = true;
    }
    for (;;) {
        enum status st = node_next(n->child, err);
        bool same = n->distinct.last != NULL;

        if (st != ST_OK)
            return st;
        for (size_t i = 0; same && i < p->distinct.n_on; i++)
            same = rows_equal(&n->distinct.last[i], &row[p->distinct.on[i]], 1);
        if (same)
            continue;
        arena_reset(node_keep(n));
        n->distinct.last = copy_slots(row, p->distinct.on, p->distinct.n_on, n->keep_mem);
        return ST_OK;
    }
}

/* Limit */

static enum status eval_count(struct node *n, const struct bx *e, uint64_t *out, bool offset,
                              struct err *err)
{
    struct eval ev = node_eval(n);
    struct datum v;
    enum status st;

    if (e == NULL)
        return ST_OK;
    st = bx_eval(e, &ev, &v, err);
    if (st != ST_OK || v.null)
        return st;
    if (v.i < 0)
        return offset ? err_set(err, ST_REJECT, SQLSTATE_INVALID_ROW_COUNT_IN_RESULT_OFFSET_CLAUSE,
                                "OFFSET must not be negative")
                      : err_set(err, ST_REJECT, SQLSTATE_INVALID_ROW_COUNT_IN_LIMIT_CLAUSE,
                                "LIMIT must not be negative");
    *out = (uint64_t)v.i;
    return ST_OK;
}

enum { FILTERED_MIN = 32 }; /* rows of a first slice where some may not count */

/* Nodes that read of their child little more than they are asked for. */
static bool streams(const struct plan *p)
{
    if (p->kind == PLAN_AGG)
        return p->agg.n_presorted > 0;
    if (p->kind == PLAN_SORT)
        return p->sort.n_presorted > 0;
    if (p->kind == PLAN_WINDOW)
        return p->window.sorted && (p->window.streams || p->window.window->n_partition > 0);
    return p->kind == PLAN_PROJECT || p->kind == PLAN_FILTER || p->kind == PLAN_DISTINCT ||
           p->kind == PLAN_UNIQUE || p->kind == PLAN_NESTLOOP || p->kind == PLAN_HASHJOIN ||
           p->kind == PLAN_MERGEJOIN;
}

/* A transaction locks no more than the slices that it has read. */
void node_expect_rows(struct node *n, uint64_t rows)
{
    for (; streams(n->plan); n = n->child)
        if (rows > 0 && rows < FILTERED_MIN && n->plan->kind != PLAN_PROJECT)
            rows = FILTERED_MIN;
    if (n->plan->kind == PLAN_APPEND) {
        node_expect_rows(n->child, rows);
        node_expect_rows(n->inner, rows);
    } else if (n->plan->kind == PLAN_PARTITIONS) {
        n->partitions.wanted = rows;
    } else if (n->plan->kind == PLAN_QUERY) {
        node_expect_rows(n->query.block->root, rows);
    } else if (n->plan->kind == PLAN_SETOP && n->plan->setop.op == SETOP_UNION) {
        node_expect_rows(n->setop.left->root, rows);
        node_expect_rows(n->setop.right->root, rows);
    } else if (n->plan->kind == PLAN_SCAN) {
        n->scan.wanted = rows;
        n->scan.limit_hint =
            rows > 0 && rows < FILTERED_MIN && n->plan->n_filter > 0 ? FILTERED_MIN : rows;
    }
}

static void hint_limit(struct node *n, uint64_t rows);

/* Some of the rows below may not count. */
static void hint_lock(struct node *n, uint64_t rows)
{
    n->lock.wanted = rows;
    if (rows > 0 && lock_is_needed(n))
        node_expect_rows(n->child, rows > FILTERED_MIN ? rows : FILTERED_MIN);
    else
        hint_limit(n->child, rows);
}

/* The rows of a set-returning target are ties, and the heap of a limited sort would shuffle them. */
static bool sorts_set_results(const struct plan *sort)
{
    return sort->child->kind == PLAN_PROJECT && sort->child->child != NULL &&
           sort->child->child->kind == PLAN_PROJECT_SET;
}

/* Input that is partly in order need not be read to its end. */
static void hint_sort(struct node *n, uint64_t rows)
{
    n->sort.top = sorts_set_results(n->plan) ? 0 : rows;
    if (n->plan->sort.n_presorted > 0)
        node_expect_rows(n, rows == 0 ? 0 : rows + 1);
}

/* Tells what is below how many rows will be asked for at most; 0: nobody knows. */
static void hint_limit(struct node *n, uint64_t rows)
{
    if (n->plan->kind == PLAN_SORT)
        hint_sort(n, rows < SIZE_MAX / 2 ? rows : 0);
    else if (n->plan->kind == PLAN_PROJECT)
        hint_limit(n->child, rows);
    else if (n->plan->kind == PLAN_LOCK)
        hint_lock(n, rows);
    else
        node_expect_rows(n, rows);
}

void block_limit_locks(struct block_run *b, uint64_t rows)
{
    if (b->root->run->o.bound->locks)
        hint_limit(b->root, rows);
}

void run_limit_locks(struct run *r, uint64_t rows)
{
    if (r->o.plan->writes)
        return;
    r->rows_wanted = rows;
    block_limit_locks(r->root, rows);
}

void run_expect_rows(struct run *r, uint64_t rows)
{
    r->rows_wanted = rows;
}

static enum status limit_start(struct node *n, struct err *err)
{
    enum status st = ST_OK;

    n->limit.limit = UINT64_MAX;
    n->limit.offset = 0;
    n->limit.shown = 0;
    n->limit.last = NULL;
    TRY(eval_count(n, n->plan->limit.limit, &n->limit.limit, false, err));
    TRY(eval_count(n, n->plan->limit.offset, &n->limit.offset, true, err));
    /* Also to take back what an earlier run has said: the limit may hang on an outer row. */
    hint_limit(n->child,
               n->plan->limit.ties == NULL && n->limit.limit < UINT64_MAX - n->limit.offset
                   ? n->limit.limit + n->limit.offset
                   : 0);
    n->started = true;
out:
    return st;
}

/* Beyond the limit: the next row, if ORDER BY cannot tell it from the last one. */
static enum status next_tie(struct node *n, struct err *err)
{
    const struct query *q = n->plan->limit.ties;
    enum status st = node_next(n->child, err);

    for (size_t i = 0; st == ST_OK && i < q->n_order; i++) {
        unsigned target = q->order[i].target;

        if (!rows_equal(&n->limit.last[target], &n->frame->slots[q->out_slot + target], 1))
            st = ST_NOTFOUND;
    }
    if (st == ST_NOTFOUND)
        n->limit.last = NULL;
    return st;
}

enum status limit_next(struct node *n, struct err *err)
{
    const struct query *ties = n->plan->limit.ties;
    enum status st = ST_OK;

    if (!n->started)
        TRY(limit_start(n, err));
    if (n->limit.shown >= n->limit.limit)
        return n->limit.last != NULL ? next_tie(n, err) : ST_NOTFOUND;
    for (; n->limit.offset > 0; n->limit.offset--)
        TRY(node_next(n->child, err));
    TRY(node_next(n->child, err));
    if (++n->limit.shown == n->limit.limit && ties != NULL) {
        arena_reset(node_keep(n));
        n->limit.last = copy_row(n->frame->slots + ties->out_slot, ties->n_targets, n->keep_mem);
    }
out:
    return st;
}

#include "sql/exec/exec.h"

#include <stdlib.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "sql/exec/exec_foreign.h"
#include "sql/exec/exec_freed.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_inverted.h"
#include "sql/exec/exec_partitions.h"
#include "sql/exec/exec_route.h"
#include "sql/exec/exec_spill.h"
#include "sql/exec/exec_trigger.h"
#include "sql/limits.h"
#include "sql/limits_work.h"
#include "txn/gateway/prefetch.h"
#include "txn/gateway/row_locks.h"

enum { POOL_KEEP = 64, POOL_BUFFER_KEEP = 64 * 1024, TICKS_PER_CLOCK = 256 };

/* The pool */

struct lent {
    struct arena mem; /* first: who has it knows no more of it */
    struct lent *next;
};

void run_pool_init(struct run_pool *p, size_t budget)
{
    *p = (struct run_pool){.budget = budget};
}

void run_pool_shrink(struct run_pool *p)
{
    while (p->free != NULL) {
        struct lent *l = p->free;

        p->free = l->next;
        arena_fini(&l->mem);
        free(l);
    }
    p->n_free = 0;
    buf_fini(&p->key);
    buf_fini(&p->key2);
    buf_fini(&p->value);
}

void run_pool_fini(struct run_pool *p)
{
    run_pool_shrink(p);
    free(p->stamps.tables);
    *p = (struct run_pool){0};
}

void run_pool_trim(struct run_pool *p)
{
    struct buf *buffers[] = {&p->key, &p->key2, &p->value};

    for (size_t i = 0; i < sizeof buffers / sizeof buffers[0]; i++) {
        if (buffers[i]->cap > POOL_BUFFER_KEEP)
            buf_fini(buffers[i]);
    }
}

struct arena *run_pool_take(struct run_pool *p)
{
    struct lent *l = p->free;

    if (l == NULL) {
        l = xmalloc(sizeof *l);
        arena_init_shared(&l->mem, p->budget, &p->held);
    } else {
        p->free = l->next;
        p->n_free--;
    }
    l->next = NULL;
    return &l->mem;
}

void run_pool_give(struct run_pool *p, struct arena *mem)
{
    struct lent *l = (struct lent *)mem;

    if (p->n_free == POOL_KEEP) {
        arena_fini(&l->mem);
        free(l);
        return;
    }
    arena_trim(&l->mem);
    l->next = p->free;
    p->free = l;
    p->n_free++;
}

struct arena *run_take(struct run *r)
{
    struct lent *l = (struct lent *)run_pool_take(r->o.pool);

    l->next = r->taken;
    r->taken = l;
    return &l->mem;
}

/* Checks between rows */

static __attribute__((noinline)) enum status check_fully(struct run *r, struct err *err)
{
    if (r->ticks % TICKS_PER_CLOCK == TICKS_PER_CLOCK - 1)
        admission_check();
    if (r->o.cancel != NULL && __atomic_load_n(r->o.cancel, __ATOMIC_RELAXED))
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                       "canceling statement due to user request");
    if (r->o.deadline_mono_ns != 0 && (r->ticks % TICKS_PER_CLOCK == 0 || limit_look_is_due())) {
        if (mono_now() > r->o.deadline_mono_ns)
            return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                           "canceling statement due to statement timeout");
        limit_work_since_look = 0;
    }
    r->ticks++; /* not once it is too late: a filter within a scan cannot pass the error on, so the next call must */
    return ST_OK;
}

/* It runs several times for each row, so the usual case calls nothing and needs no stack frame. */
enum status run_check(struct run *r, struct err *err)
{
    if ((r->ticks + 1) % TICKS_PER_CLOCK == 0 || r->o.deadline_mono_ns != 0 ||
        (r->o.cancel != NULL && __atomic_load_n(r->o.cancel, __ATOMIC_RELAXED)))
        return check_fully(r, err);
    r->ticks++;
    return ST_OK;
}

enum status check_budget(const struct arena *a, struct err *err)
{
    return limit_memory(a, err);
}

/* Nodes */

struct eval node_eval(struct node *n)
{
    return (struct eval){.frame = n->frame,
                         .params = n->run->o.params,
                         .env = n->run->o.env,
                         .run = n->run,
                         .mem = n->row_mem};
}

struct arena *node_keep(struct node *n)
{
    if (n->keep_mem == NULL)
        n->keep_mem = run_take(n->run);
    return n->keep_mem;
}

const struct frame *frame_around(const struct frame *f, const struct rte *r)
{
    if (r->kind == RTE_WITH && !r->with->query->correlated)
        return NULL;
    for (unsigned up = r->up; up > 0; up--)
        f = f->outer;
    return f;
}

static void node_repeats(struct node *n)
{
    if (n == NULL || n->repeats)
        return;
    n->repeats = true;
    node_repeats(n->child);
    node_repeats(n->inner);
    if (n->plan->kind == PLAN_QUERY)
        block_repeats(n->query.block);
    if (n->plan->kind == PLAN_SETOP) {
        block_repeats(n->setop.left);
        block_repeats(n->setop.right);
    }
}

void block_repeats(struct block_run *b)
{
    node_repeats(b->root);
}

struct node *node_new(struct run *r, const struct plan *p, struct frame *frame)
{
    struct node *n = arena_zalloc(r->mem, sizeof *n);

    n->plan = p;
    n->frame = frame;
    n->run = r;
    n->row_mem = run_take(r);
    if (p->child != NULL)
        n->child = node_new(r, p->child, frame);
    if (p->inner != NULL)
        n->inner = node_new(r, p->inner, frame);
    if (p->kind == PLAN_NESTLOOP)
        node_repeats(n->inner);
    if (p->kind == PLAN_SCAN) {
        n->scan.next_scan = r->scans;
        r->scans = n;
    }
    if (p->kind == PLAN_QUERY)
        n->query.block = block_new(r, p->query.block, frame_around(frame, p->query.rte));
    if (p->kind == PLAN_SETOP) {
        n->setop.left = block_new(r, p->setop.left, frame);
        n->setop.right = block_new(r, p->setop.right, frame);
    }
    if (p->kind == PLAN_DML) {
        n->dml.target = p->dml.dml;
        if (p->dml.dml->table->partitioning != NULL)
            n->dml.router = router_new(r, p->dml.dml);
        if (p->dml.source != NULL)
            n->dml.source = block_new(r, p->dml.source, frame);
    }
    return n;
}

static enum status result_next(struct node *n, struct err *err)
{
    struct eval ev = node_eval(n);
    bool pass;
    enum status st;

    if (n->done)
        return ST_NOTFOUND;
    n->done = true;
    st = bx_all_true(n->plan->filter, n->plan->n_filter, &ev, &pass, err);
    return st != ST_OK ? st : pass ? ST_OK : ST_NOTFOUND;
}

static enum status filter_next(struct node *n, struct err *err)
{
    struct eval ev = node_eval(n);
    bool pass = false;

    while (!pass) {
        enum status st = node_next(n->child, err);

        if (st != ST_OK)
            return st;
        arena_reset(n->row_mem);
        st = bx_all_true(n->plan->filter, n->plan->n_filter, &ev, &pass, err);
        if (st != ST_OK)
            return st;
    }
    return ST_OK;
}

static enum status append_next(struct node *n, struct err *err)
{
    enum status st = n->done ? ST_NOTFOUND : node_next(n->child, err);

    if (st != ST_NOTFOUND)
        return st;
    n->done = true;
    return node_next(n->inner, err);
}

static enum status dispatch(struct node *n, struct err *err)
{
    switch (n->plan->kind) {
    case PLAN_RESULT:
        return result_next(n, err);
    case PLAN_APPEND:
        return append_next(n, err);
    case PLAN_SCAN:
        return scan_next(n, err);
    case PLAN_PARTITIONS:
        return partitions_next(n, err);
    case PLAN_QUERY:
        return query_next(n, err);
    case PLAN_WITH:
        return with_next(n, err);
    case PLAN_CALLS:
        return calls_next(n, err);
    case PLAN_PROJECT_SET:
        return project_set_next(n, err);
    case PLAN_VIRTUAL:
        return virtual_next(n, err);
    case PLAN_VALUES:
        return values_next(n, err);
    case PLAN_NESTLOOP:
        return nestloop_next(n, err);
    case PLAN_HASHJOIN:
        return hashjoin_next(n, err);
    case PLAN_MERGEJOIN:
        return mergejoin_next(n, err);
    case PLAN_KEYED:
        return keyed_next(n, err);
    case PLAN_AGG:
        return agg_next(n, err);
    case PLAN_WINDOW:
        return window_next(n, err);
    case PLAN_FILTER:
        return filter_next(n, err);
    case PLAN_PROJECT:
        return project_next(n, err);
    case PLAN_DISTINCT:
        return distinct_next(n, err);
    case PLAN_UNIQUE:
        return unique_next(n, err);
    case PLAN_SORT:
        return sort_next(n, err);
    case PLAN_LOCK:
        return lock_next(n, err);
    case PLAN_LIMIT:
        return limit_next(n, err);
    case PLAN_SETOP:
        return setop_next(n, err);
    case PLAN_DML:
        return dml_next(n, err);
    }
    return err_set(err, ST_REJECT, SQLSTATE_INTERNAL_ERROR, "unknown plan node");
}

static void note_tablet(void *arg, group_id tablet, unsigned n_calls)
{
    struct node_stats *s = arg;
    size_t i = s->n_tablets;

    s->n_round_trips += n_calls;
    while (i > 0 && s->tablets[i - 1] != tablet)
        i--;
    if (i == 0 && tablet != 0 && s->n_tablets < EXPLAIN_TABLETS_MAX)
        s->tablets[s->n_tablets++] = tablet;
}

/* What the transaction reads meanwhile counts for this node, but for what its children read. */
static enum status metered_next(struct node *n, struct node_stats *s, struct err *err)
{
    struct txn *txn = n->run->o.txn;
    struct txn_meter outer;
    enum status st;

    if (txn == NULL)
        return dispatch(n, err);
    outer = txn_use_meter(txn, (struct txn_meter){note_tablet, s});
    st = dispatch(n, err);
    (void)txn_use_meter(txn, outer); /* ours */
    return st;
}

/* EXPLAIN shows no projection: what the subqueries of one spill counts for the node below. */
static const struct plan *shown_as(const struct plan *p)
{
    while (p->kind == PLAN_PROJECT)
        p = p->child;
    return p;
}

static enum status measured_next(struct node *n, struct err *err)
{
    struct node_stats *s = &n->run->o.stats[n->plan->id];
    struct node_stats *outer = n->run->measured;
    int64_t start = mono_now();
    enum status st;

    n->run->measured = &n->run->o.stats[shown_as(n->plan)->id];
    st = metered_next(n, s, err);
    n->run->measured = outer;
    s->ns += mono_now() - start;
    s->rows += st == ST_OK;
    s->loops += !n->counted;
    n->counted = true;
    return st;
}

enum status node_next(struct node *n, struct err *err)
{
    return n->run->o.stats == NULL ? dispatch(n, err) : measured_next(n, err);
}

void node_rescan(struct node *n)
{
    if (n->plan->kind == PLAN_KEYED &&
        n->keyed.table != NULL) { /* its rows are good for all runs */
        n->started = n->counted = false;
        return;
    }
    if (n->plan->kind == PLAN_SCAN)
        scan_close(n);
    if (n->plan->kind == PLAN_PARTITIONS)
        partitions_rescan(n);
    n->started = false;
    n->done = false;
    n->counted = false;
    if (n->keep_mem != NULL)
        arena_reset(n->keep_mem);
    if (n->child != NULL)
        node_rescan(n->child);
    if (n->inner != NULL)
        node_rescan(n->inner);
    if (n->plan->kind == PLAN_QUERY)
        block_rescan(n->query.block, frame_around(n->frame, n->plan->query.rte));
    if (n->plan->kind == PLAN_SETOP) {
        block_rescan(n->setop.left, n->frame);
        block_rescan(n->setop.right, n->frame);
    }
}

void node_close(struct node *n)
{
    if (n == NULL)
        return;
    if (n->plan->kind == PLAN_SCAN) {
        scan_close(n);
        spans_clear(&n->scan.spans);
    }
    if (n->plan->kind == PLAN_PARTITIONS)
        partitions_close(n);
    if (n->plan->kind == PLAN_SORT)
        sorter_clear(&n->sort.sorter);
    if (n->plan->kind == PLAN_WINDOW)
        window_close(n);
    if (n->plan->kind == PLAN_HASHJOIN)
        hashjoin_close(n);
    if (n->plan->kind == PLAN_AGG)
        agg_close(n);
    if (n->plan->kind == PLAN_CALLS || n->plan->kind == PLAN_PROJECT_SET)
        calls_close(n);
    if (n->plan->kind == PLAN_DISTINCT)
        turns_free(&n->distinct.turns);
    if (n->plan->kind == PLAN_QUERY)
        block_close(n->query.block);
    if (n->plan->kind == PLAN_SETOP) {
        block_close(n->setop.left);
        block_close(n->setop.right);
        turns_free(&n->setop.turns);
    }
    if (n->plan->kind == PLAN_DML) {
        block_close(n->dml.source);
        spill_free(n->dml.met);
        buffer_clear(&n->dml.merged);
        row_map_clear(&n->dml.touched);
    }
    node_close(n->child);
    node_close(n->inner);
}

/* Blocks */

struct block_run *block_new(struct run *r, const struct block_plan *plan, const struct frame *outer)
{
    struct block_run *b = arena_zalloc(r->mem, sizeof *b);

    b->run = r;
    b->plan = plan;
    b->frame.slots = arena_zalloc(r->mem, (plan->n_slots + 1) * sizeof *b->frame.slots);
    for (unsigned i = 0; i < plan->n_slots; i++)
        b->frame.slots[i].null = true;
    b->frame.outer = outer;
    b->root = node_new(r, plan->root, &b->frame);
    return b;
}

enum status block_next(struct block_run *b, struct err *err)
{
    /* A WITH query runs inside its reader, so a flat list of them can nest without a bound. */
    enum status st = limit_stack(err);

    return st == ST_OK ? node_next(b->root, err) : st;
}

void block_rescan(struct block_run *b, const struct frame *outer)
{
    b->frame.outer = outer;
    if (b->plan->n_withs > 0)
        with_rescan(b->run, b);
    node_rescan(b->root);
}

void block_close(struct block_run *b)
{
    if (b != NULL)
        node_close(b->root);
}

/* Runs */

/* Closes the run if a parameter does not obey its domain. */
static enum status check_params(struct run *r, struct err *err)
{
    const struct bound *b = r->o.bound;
    const struct eval ev = {.params = r->o.params, .env = r->o.env, .run = r, .mem = r->mem};
    struct run *before = r->o.pool->running;
    struct datum value;
    enum status st = ST_OK;

    r->o.pool->running = r;
    for (size_t i = 0; st == ST_OK && i < b->n_param_checks; i++)
        st = bx_eval(b->param_checks[i], &ev, &value, err);
    r->o.pool->running = before;
    if (st != ST_OK)
        run_close(r);
    return st;
}

enum status run_open(const struct run_options *opts, struct run **out, struct err *err)
{
    struct arena *mem;
    struct run *r;
    enum status st;

    if (opts->bound->unpopulated != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "materialized view \"%s\" has not been populated", opts->bound->unpopulated);
        (void)err_hint(err, "Use the REFRESH MATERIALIZED VIEW command.");
        return ST_REJECT;
    }
    opts->pool->n_writers += opts->bound->dml != NULL || opts->bound->with_writes;
    mem = run_pool_take(opts->pool);
    r = arena_zalloc(mem, sizeof *r);
    r->o = *opts;
    r->mem = mem;
    r->taken = (struct lent *)mem;
    if (opts->bound->n_subqueries > 0)
        r->subs = arena_zalloc(mem, opts->bound->n_subqueries * sizeof *r->subs);
    if (opts->bound->n_withs > 0)
        r->withs = arena_zalloc(mem, opts->bound->n_withs * sizeof *r->withs);
    if (opts->plan->views) {
        r->view = txn_view_open(opts->txn);
        txn_view_use(opts->txn, r->view);
    }
    r->view_in_use = r->view;
    r->calls_write = opts->bound->calls_write;
    r->root = block_new(r, opts->plan->root, NULL);
    if (opts->bound->n_param_checks > 0 && opts->params != NULL &&
        (st = check_params(r, err)) != ST_OK)
        return st;
    *out = r;
    return ST_OK;
}

static struct freed_keys *keys_in(struct run *r, struct freed_keys **at, enum txn_lock lock)
{
    if (*at == NULL && r->o.in_block) {
        *at = arena_alloc(r->mem, sizeof **at);
        (*at)->mem = run_take(r);
        (*at)->lock = lock;
        (*at)->n = 0;
    }
    return *at;
}

struct freed_keys *run_freed(struct run *r)
{
    return keys_in(r, &r->freed, TXN_LOCK_EXCLUSIVE);
}

struct freed_keys *run_kept(struct run *r)
{
    return keys_in(r, &r->kept, TXN_LOCK_KEY_UPDATE);
}

enum status run_may_not_write(struct run *r, struct bytes key)
{
    if (txn_can_await(r->o.txn) && keys_in(r, &r->unwritten, TXN_LOCK_NONE) != NULL)
        freed_note_unwritten(r->unwritten, key);
    return ST_OK;
}

/* The last row has been shown: what is still to be written, and to be checked. */
static enum status finish(struct run *r, struct err *err)
{
    enum status st = ST_OK;

    if (r->o.bound->with_writes && !r->finished)
        TRY(with_finish(r, err));
    if (r->unwritten != NULL)
        TRY(freed_leave_unwritten(r->unwritten, r->o.txn, err));
    if (r->foreign == NULL && r->freed == NULL && r->kept == NULL && r->triggers == NULL)
        return ST_OK;
    if (r->view != 0)
        txn_view_use(r->o.txn, r->view_in_use = 0);
    st = triggers_finish(r, err);
    if (r->view != 0)
        txn_view_use(r->o.txn, r->view_in_use = r->view);
out:
    return st;
}

static enum status next_row(struct run *r, const struct datum **out_values, struct err *err)
{
    enum status st = run_check(r, err);

    if (st == ST_OK)
        st = block_next(r->root, err);
    if (st == ST_OK)
        *out_values = r->root->frame.slots + r->root->plan->out_slot;
    if (st == ST_NOTFOUND) {
        enum status rest = finish(r, err);

        return rest == ST_OK ? ST_NOTFOUND : rest;
    }
    return st;
}

enum status run_next(struct run *r, const struct datum **out_values, struct err *err)
{
    struct run *before = r->o.pool->running;
    enum status st;

    r->o.pool->running = r;
    st = next_row(r, out_values, err);
    r->o.pool->running = before;
    if (st != ST_OK && before == NULL && r->o.txn != NULL)
        txn_prefetch_clear(r->o.txn);
    return st;
}

void run_set_view(struct run *r, uint64_t view)
{
    r->view_in_use = view;
}

uint64_t run_view(const struct run *r)
{
    return r->view_in_use;
}

void run_set_caller(struct run *r, const struct run *caller)
{
    r->caller = caller;
}

bool run_is_settled(const struct run *r)
{
    return r->settled;
}

const struct run *run_caller(const struct run *r)
{
    return r->caller;
}

const struct run_options *run_options_of(const struct run *r)
{
    return &r->o;
}

void run_set_deadline(struct run *r, int64_t deadline_mono_ns)
{
    r->o.deadline_mono_ns = deadline_mono_ns;
}

uint64_t run_affected(const struct run *r)
{
    return r->affected;
}

size_t run_uncounted_bytes(const struct run *r)
{
    size_t bytes = spill_file_cached(r->spill_file);

    for (const struct lent *l = r->taken; l != NULL; l = l->next)
        bytes += arena_capacity(&l->mem) - l->mem.used;
    for (const struct node *n = r->scans; n != NULL; n = n->scan.next_scan)
        bytes += n->scan.scan != NULL ? txn_scan_bytes(n->scan.scan) : search_bytes(n->scan.search);
    return bytes;
}

void run_stop_read_ahead(struct run *r)
{
    for (const struct node *n = r->scans; n != NULL; n = n->scan.next_scan) {
        if (n->scan.scan != NULL)
            txn_scan_stop_read_ahead(n->scan.scan);
    }
}

void run_close(struct run *r)
{
    struct run_pool *pool;

    if (r == NULL)
        return;
    block_close(r->root);
    subqueries_close(r);
    with_close(r);
    foreign_free(r->foreign);
    if (r->triggers != NULL)
        triggers_close(r);
    if (r->view != 0) {
        txn_view_use(r->o.txn, 0);
        txn_view_close(r->o.txn, r->view);
    }
    spill_file_close(r->spill_file);
    pool = r->o.pool;
    for (struct lent *l = r->taken, *next; l != NULL; l = next) { /* the last one holds r */
        next = l->next;
        run_pool_give(pool, &l->mem);
    }
}

uint64_t run_rows_examined(const struct run *r)
{
    return r->ticks;
}

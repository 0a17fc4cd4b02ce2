#include "sql/exec/exec_join_batch.h"

#include "base/check.h"
#include "txn/gateway/prefetch.h"

enum {
    REMOTE_LOOKUPS_MIN = 3, /* with round trips, before batching starts */
    BATCH_FIRST = 8,        /* outer rows; doubles, so that a LIMIT wastes at most half */
    BATCH_MAX = TXN_GETS_MAX,
    BATCH_BYTES = 256 * 1024,
    ROUNDS_MAX = 5,      /* of reads that depend on each other: entries, rows, locks */
    TRIAL_ROWS_MAX = 128 /* of the inner side, for one outer row */
};

struct outer_batch {
    struct row_store rows; /* in keep_mem */
    size_t at, size;
    struct datum *last; /* the slots as the outer side left them */
    enum status end;    /* what the outer side returned after the last row */
    struct err why;
};

static bool any_has_effects(struct bx *const *items, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (bx_contains(items[i], BX_EFFECTS))
            return true;
    }
    return false;
}

/* Returns whether the scan can be abandoned and repeated without any effect but its locks. */
static bool is_repeatable(const struct plan *p)
{
    if (p->kind != PLAN_SCAN || p->scan.rte->wait != TXN_WAITS || p->scan.rte->key_share ||
        p->scan.rte->current_of != NULL || (p->scan.rte->key_update != NULL && !p->scan.late))
        return false;
    return !any_has_effects(p->filter, p->n_filter) &&
           !any_has_effects(p->scan.conds, p->scan.n_conds) &&
           !any_has_effects(p->gates.items, p->gates.n);
}

/* Returns whether `from` reads all rows of the join. */
static bool reads_all_of(const struct node *from, const struct node *join)
{
    while (from != NULL && from != join && from->plan->kind != PLAN_LIMIT) {
        bool inserts = from->plan->kind == PLAN_DML && from->dml.source != NULL;

        from = inserts ? from->dml.source->root : from->child;
    }
    return from == join;
}

/* Returns whether the statement writes or locks all rows of the join. */
static bool is_read_to_the_end(const struct node *n)
{
    const struct run *r = n->run;

    for (size_t i = 0; i < r->o.bound->n_withs; i++) {
        const struct block_run *b = r->withs[i].block;

        if (b != NULL && b->root->plan->kind == PLAN_DML && reads_all_of(b->root, n))
            return true;
    }
    return (r->root->root->plan->kind == PLAN_DML || (r->o.bound->locks && r->rows_wanted == 0)) &&
           reads_all_of(r->root->root, n);
}

/* Reading outer rows early must not run volatile functions, or lock rows, beyond a LIMIT. */
static bool may_batch(const struct node *n)
{
    const struct bound *statement = n->run->o.bound;

    return statement->calls != FUNC_VOLATILE && (!statement->impure || is_read_to_the_end(n)) &&
           is_repeatable(n->inner->plan);
}

/* Runs the inner scan for the outer row in the slots, up to its first remote read. */
static enum status trial_run(struct node *n, struct err *err)
{
    struct node *scan = n->inner;
    const struct plan *p = n->plan;
    bool by_row = locks_one_by_one(n->run, scan->plan->scan.rte) && !scan->plan->scan.late;
    bool first_only =
        (p->join.join == JTREE_SEMI || p->join.join == JTREE_ANTI) && p->n_filter == 0;
    const uint64_t wanted = scan->scan.wanted, ticks = n->run->ticks;
    struct err why;
    bool recorded;
    enum status st = ST_OK;

    node_rescan(scan);
    txn_prefetch_record(n->run->o.txn);
    for (size_t i = 0; st == ST_OK && i < (first_only ? 1 : TRIAL_ROWS_MAX); i++)
        st = by_row ? scan_next_locked(scan, &why) : scan_read(scan, &why);
    recorded = txn_prefetch_stop_recording(n->run->o.txn);
    scan_close(scan);
    scan->scan.wanted = wanted;
    n->run->ticks = ticks;
    /* An error in the data is raised when the join gets to its row. */
    if (recorded || st == ST_OK || st == ST_NOTFOUND || memcmp(why.sqlstate, "22", 2) == 0)
        return ST_OK;
    if (err != NULL)
        *err = why;
    return st;
}

/* *out_fetched: the batch had remote reads. */
static enum status prefetch(struct node *n, const struct outer_batch *b, bool *out_fetched,
                            struct err *err)
{
    size_t n_fetched = 1;
    enum status st = ST_OK;

    *out_fetched = false;
    txn_prefetch_begin(n->run->o.txn);
    for (int round = 0; round < ROUNDS_MAX && n_fetched > 0; round++) {
        for (size_t i = 0; i < b->rows.n; i++) {
            join_show_row(n, &n->plan->join.outer_slots, b->rows.rows[i]);
            TRY(trial_run(n, err));
        }
        TRY(txn_prefetch_fetch(n->run->o.txn, &n_fetched, err));
        *out_fetched |= n_fetched > 0;
    }
out:
    return st;
}

/* An error of the outer side is kept until the rows before it are joined. */
static void gather(struct node *n, struct outer_batch *b)
{
    const struct slot_set *slots = &n->plan->join.outer_slots;
    struct arena *mem = node_keep(n);

    arena_reset(mem);
    b->rows = (struct row_store){0};
    b->at = 0;
    b->size = b->size == 0 ? BATCH_FIRST : b->size < BATCH_MAX ? 2 * b->size : BATCH_MAX;
    while (b->rows.n < b->size && mem->used < BATCH_BYTES) {
        b->end = node_next(n->child, &b->why);
        if (b->end != ST_OK)
            return;
        store_add(&b->rows, mem, copy_slots(n->frame->slots, slots->slots, slots->n, mem));
    }
    b->last = arena_alloc(mem, (slots->n + 1) * sizeof *b->last);
    join_take_row(n, slots, b->last);
}

static enum status next_batch(struct node *n, struct err *err)
{
    struct outer_batch *b = n->loop.batch;
    bool fetched;
    enum status st = ST_OK;

    gather(n, b);
    TRY(check_budget(n->keep_mem, err));
    TRY(prefetch(n, b, &fetched, err));
    if (!fetched)
        n->loop.n_remote = 0;
out:
    return st;
}

void outer_rows_start(struct node *n)
{
    n->loop.n_remote = 0;
    n->loop.trips = UINT64_MAX;
    if (n->loop.batch != NULL)
        *n->loop.batch = (struct outer_batch){0};
}

/* Returns whether the next outer rows are to be read as a batch. */
static bool wants_batch(struct node *n)
{
    if (n->loop.n_remote < REMOTE_LOOKUPS_MIN)
        return false;
    if (!may_batch(n)) {
        n->loop.n_remote = 0;
        return false;
    }
    if (n->loop.batch == NULL)
        n->loop.batch = arena_zalloc(n->run->mem, sizeof *n->loop.batch);
    return true;
}

static enum status next_row(struct node *n, struct err *err)
{
    struct outer_batch *b = n->loop.batch;
    enum status st = ST_OK;

    if (b == NULL || (b->at == b->rows.n && b->end == ST_OK)) {
        if (b != NULL && b->last != NULL) { /* the outer side continues from its last row */
            join_show_row(n, &n->plan->join.outer_slots, b->last);
            b->last = NULL;
        }
        if (!wants_batch(n))
            return node_next(n->child, err);
        TRY(next_batch(n, err));
        b = n->loop.batch;
    }
    if (b->at < b->rows.n) {
        join_show_row(n, &n->plan->join.outer_slots, b->rows.rows[b->at++]);
        return ST_OK;
    }
    st = b->end;
    if (st != ST_NOTFOUND && err != NULL)
        *err = b->why;
out:
    return st;
}

enum status outer_rows_next(struct node *n, struct err *err)
{
    const struct txn *t = n->run->o.txn;
    enum status st;

    if (t == NULL || n->inner->plan->kind != PLAN_SCAN)
        return node_next(n->child, err);
    n->loop.n_remote += txn_round_trips(t) > n->loop.trips;
    st = next_row(n, err);
    n->loop.trips = txn_round_trips(t);
    return st;
}

/*
 * Rows that are locked behind joins and sorts. The snapshot has said which ones belong together. Where one has changed since, its newest version
 * takes its place, the others stay as they were, and all conditions are asked again: as PostgreSQL has it. Under SERIALIZABLE a row has been locked
 * as it was read, unless the statement does not wait for it.
 */
#include "base/check.h"
#include "sql/catalog/partition_image.h"
#include "sql/catalog/row.h"
#include "sql/exec/exec_dml_merge.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_key_update.h"
#include "sql/exec/exec_lock_batch.h"
#include "sql/limits.h"

struct locked_rel {
    const struct rte *r;
    struct lookups keys;
};

bool lock_is_needed(const struct node *n)
{
    const struct query *q = n->plan->lock.query;
    bool found = false;

    for (size_t i = 0; i < q->n_rtes; i++)
        found |= locks_one_by_one(n->run, q->rtes[i]);
    return found;
}

static void find_rels(struct node *n)
{
    const struct query *q = n->plan->lock.query;

    if (n->lock.rels == NULL)
        n->lock.rels = arena_zalloc(n->run->mem, q->n_rtes * sizeof *n->lock.rels);
    n->lock.n_rels = 0;
    for (size_t i = 0; i < q->n_rtes; i++)
        if (locks_one_by_one(n->run, q->rtes[i]) && q->rtes[i]->current_of == NULL)
            n->lock.rels[n->lock.n_rels++].r = q->rtes[i];
}

static enum status start(struct node *n, struct err *err)
{
    enum status st = ST_OK;

    find_rels(n);
    n->lock.rows = (struct row_store){0};
    n->lock.at = 0;
    n->lock.ended = false;
    n->lock.last = NULL;
    for (size_t i = 0; i < n->lock.n_rels; i++)
        n->lock.rels[i].keys.batch = 0;
    if (n->lock.n_rels > 0 && txn_isolation_of(n->run->o.txn) == TXN_SERIALIZABLE)
        TRY(txn_look(n->run->o.txn, err));
    n->lock.moment = txn_moment(n->run->o.txn);
    n->started = true;
out:
    return st;
}

/* The node below goes on from what it has shown last. */
static enum status next_below(struct node *n, struct err *err)
{
    enum status st = ST_OK;

    if (n->lock.last != NULL)
        join_show_row(n, &n->plan->lock.slots, n->lock.last);
    n->lock.last = NULL;
    st = n->lock.ended ? ST_NOTFOUND : node_next(n->child, err);
    n->lock.ended = st == ST_NOTFOUND;
    return st;
}

static void remember_last(struct node *n)
{
    const struct slot_set *slots = &n->plan->lock.slots;

    n->lock.last = arena_alloc(n->keep_mem, (slots->n + 1) * sizeof *n->lock.last);
    for (size_t i = 0; i < slots->n; i++)
        n->lock.last[i] = n->frame->slots[slots->slots[i]];
}

/* Returns the relation itself, or the one for the partition of its current row. */
static const struct rte *storing(const struct node *n, const struct rte *r)
{
    if (r->table->partitioning == NULL)
        return r;
    return plan_partition_rte(r, image_partition_of_row(r->table, n->frame->slots + r->slot));
}

static enum status add_keys(struct node *n, struct err *err)
{
    struct buf *key = &n->run->o.pool->key;
    enum status st = ST_OK;

    for (size_t i = 0; i < n->lock.n_rels; i++) {
        struct locked_rel *rel = &n->lock.rels[i];
        const struct table *t = storing(n, rel->r)->table;

        buf_reset(key);
        TRY(row_key(key, t, &t->indexes[0], n->frame->slots + rel->r->slot, err));
        lookups_add(&rel->keys, buf_bytes(key));
    }
out:
    return st;
}

/* Returns the MERGE whose target the node locks, or NULL. */
static const struct dml *merge_of(const struct node *n)
{
    const struct dml *d = n->run->o.bound->dml;

    return d != NULL && d->kind == DML_MERGE && d->query == n->plan->lock.query ? d : NULL;
}

/* Adds the current row to the batch. A MERGE locks only the rows that it acts on. */
static enum status add_row(struct node *n, bool *io_all_deleted, struct err *err)
{
    const struct slot_set *slots = &n->plan->lock.slots;
    struct locked_rel *target = &n->lock.rels[0];
    struct bx *const *values = target->r->key_update != NULL ? target->r->key_update->values : NULL;
    enum merge_act act = MERGE_UPDATE;
    enum status st;

    TRY(limit_slots(n->frame->slots, slots->slots, slots->n, err));
    if (n->lock.spared != NULL) {
        arena_reset(n->row_mem);
        TRY(merge_foresee(n, merge_of(n), &act, &values, err));
        n->lock.spared[n->lock.rows.n] = act == MERGE_NOTHING;
    }
    *io_all_deleted &= act != MERGE_UPDATE;
    store_add(&n->lock.rows, n->keep_mem,
              copy_slots(n->frame->slots, slots->slots, slots->n, n->keep_mem));
    if (act != MERGE_NOTHING)
        TRY(add_keys(n, err));
    if (act != MERGE_NOTHING && target->r->key_update != NULL)
        TRY(key_update_foresee(n, target->r, values, &target->keys, err));
    st = check_budget(n->keep_mem, err);
out:
    return st;
}

/* As DELETE does, it holds no row while it waits for those who refer to it. */
static enum status lock_as_deleter(struct node *n, const struct rte *r, struct lookups *keys,
                                   struct err *err)
{
    struct rte deleter = *r;

    deleter.lock_keys = rte_may_be_referenced(r);
    return lock_keys(n, &deleter, keys, err);
}

/* The next rows, locked. ST_NOTFOUND: there are none. */
static enum status gather(struct node *n, struct err *err)
{
    struct locked_rel *rels = n->lock.rels;
    size_t batch = lock_batch_size(n, &rels[0].keys, n->lock.wanted);
    bool all_deleted = true;
    enum status st = next_below(n, err);

    TRY(st);
    arena_reset(node_keep(n));
    n->lock.rows = (struct row_store){0};
    n->lock.at = 0;
    for (size_t i = 0; i < n->lock.n_rels; i++)
        lookups_begin(n->run, &rels[i].keys, batch);
    n->lock.spared = merge_of(n) != NULL ? arena_alloc(n->keep_mem, rels[0].keys.batch) : NULL;
    while (st == ST_OK) {
        TRY(add_row(n, &all_deleted, err));
        if (n->lock.rows.n == rels[0].keys.batch)
            break;
        st = next_below(n, err);
    }
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    if (!n->lock.ended)
        remember_last(n);
    for (size_t i = 0; i < n->lock.n_rels; i++)
        TRY((rels[i].r->key_update != NULL ? key_update_lock_foreseen
             : all_deleted                 ? lock_as_deleter
                                           : lock_keys)(n, rels[i].r, &rels[i].keys, err));
out:
    return st;
}

static void set_null(struct node *n, rel_set rtes)
{
    const struct query *q = n->plan->lock.query;

    for (size_t i = 0; i < q->n_rtes; i++)
        for (size_t c = 0;
             (rtes >> i & 1) != 0 && c < q->rtes[i]->n_columns + q->rtes[i]->marks_rows; c++)
            n->frame->slots[q->rtes[i]->slot + c].null = true;
}

/* Do the rows in the slots still belong together? None that is locked stands on the nullable side of an outer join: that may lose its row. */
static enum status is_joined(struct node *n, const struct jtree *j, bool *out, struct err *err)
{
    struct eval ev = node_eval(n);
    bool on = true;
    enum status st = ST_OK;

    *out = true;
    if (j->kind == JTREE_LEFT) {
        TRY(is_joined(n, j->parts[0], out, err));
        TRY(bx_all_true(j->conds, j->n_conds, &ev, &on, err));
        if (!on)
            set_null(n, jtree_mask(j->parts[1]));
    }
    for (size_t i = 0; j->kind == JTREE_INNER && *out && i < j->n_parts; i++)
        TRY(is_joined(n, j->parts[i], out, err));
    if (j->kind == JTREE_INNER && *out)
        TRY(bx_all_true(j->conds, j->n_conds, &ev, out, err));
out:
    return st;
}

/* Some of the rows are others now. */
static enum status look_again(struct node *n, bool *out_pass, struct err *err)
{
    const struct query *q = n->plan->lock.query;
    struct eval ev = node_eval(n);
    enum status st = ST_OK;

    for (size_t i = 0; i < n->lock.n_rels; i++) { /* RS1 */
        const struct rte *r = n->lock.rels[i].r;

        TRY(bx_all_true(r->policies, r->n_policies, &ev, out_pass, err));
        if (!*out_pass)
            return ST_OK;
    }
    TRY(is_joined(n, q->from, out_pass, err));
    if (*out_pass)
        TRY(bx_all_true(q->where, q->n_where, &ev, out_pass, err));
    for (size_t i = 0; *out_pass && n->plan->lock.projected && i < q->n_targets; i++)
        TRY(bx_eval(q->targets[i], &ev, &n->frame->slots[q->out_slot + i], err));
out:
    return st;
}

static enum status take(struct node *n, bool *out_pass, struct err *err)
{
    const struct rte *first = n->lock.rels[0].r; /* all have the same partner keys */
    struct datum *keys = NULL;
    bool changed = false, gone = false;
    enum status st = ST_OK;

    join_show_row(n, &n->plan->lock.slots, n->lock.rows.rows[n->lock.at++]);
    *out_pass = true;
    if (n->lock.spared != NULL && n->lock.spared[n->lock.at - 1])
        return ST_OK;
    for (size_t i = 0; i < n->lock.n_rels; i++) {
        const struct rte *r = n->lock.rels[i].r;
        const struct mvcc_item *locked = lookups_next(&n->lock.rels[i].keys);
        struct mvcc_item item = *locked;
        enum row_fate fate = ROW_GONE;

        if (!gone)
            TRY(lock_judge(n, key_update_rte(n, r, &n->lock.rels[i].keys, locked), n->lock.moment,
                           &item, &fate, err));
        gone |= fate == ROW_GONE;
        if (fate == ROW_CHANGED && !changed)
            TRY(lock_partner_keys(n, first, &keys, err));
        changed |= fate == ROW_CHANGED;
        if (fate == ROW_CHANGED)
            TRY(lock_show(n, storing(n, r), &item, err));
    }
    *out_pass = !gone;
    if (!gone && changed)
        TRY(look_again(n, out_pass, err));
    if (*out_pass && changed && txn_isolation_of(n->run->o.txn) == TXN_READ_COMMITTED)
        TRY(lock_keeps_partners(n, first, keys, out_pass, err));
    if (!*out_pass && n->lock.spared != NULL) { /* the source's row is now NOT MATCHED */
        set_null(n, rel_bit(0));
        *out_pass = true;
    }
out:
    return st;
}

static enum status next_locked(struct node *n, struct err *err)
{
    bool pass = false;
    enum status st = ST_OK;

    if (!n->started)
        TRY(start(n, err));
    if (n->lock.n_rels == 0)
        return node_next(n->child, err);
    while (!pass) {
        if (n->lock.at == n->lock.rows.n)
            TRY(gather(n, err));
        arena_reset(n->row_mem);
        TRY(run_check(n->run, err));
        TRY(take(n, &pass, err));
    }
    if (n->lock.wanted > 1)
        n->lock.wanted--;
out:
    return st;
}

/* Tells whether the transaction has changed one of the locked rows since the query began. */
static enum status is_outdated(struct node *n, bool *out, struct err *err)
{
    const struct query *q = n->plan->lock.query;
    struct buf *key = &n->run->o.pool->key;
    enum status st = ST_OK;

    *out = false;
    for (size_t i = 0; i < q->n_rtes && !*out; i++) {
        const struct rte *r = q->rtes[i];
        const struct table *t;

        if (r->lock == TXN_LOCK_NONE)
            continue;
        t = storing(n, r)->table;
        buf_reset(key);
        TRY(row_key(key, t, &t->indexes[0], n->frame->slots + r->slot, err));
        TRY(txn_wrote_since(n->run->o.txn, n->run->view_in_use, buf_bytes(key), out, err));
    }
out:
    return st;
}

enum status lock_next(struct node *n, struct err *err)
{
    bool outdated = false;
    enum status st;

    do {
        TRY(next_locked(n, err));
        if (lock_skips_own_changes(n->run))
            TRY(is_outdated(n, &outdated, err));
    } while (outdated);
out:
    return st;
}

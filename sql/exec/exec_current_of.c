#include "sql/exec/exec_current_of.h"

#include "sql/exec/exec_int.h"
#include "sql/exec/exec_moved.h"

/* The cursor's view hides what this transaction has written to another row that took the key. */
static enum status follow_others(struct node *n, struct mvcc_item *out, struct err *err)
{
    const struct rte *r = n->plan->scan.rte;
    enum status st;

    *out = (struct mvcc_item){.key = r->current_of->key};
    txn_view_use(n->run->o.txn, r->current_of->view);
    st = lock_row_seen_at(n, r, r->current_of->snapshot, out, err);
    txn_view_use(n->run->o.txn, n->run->view_in_use);
    return st;
}

/* The slots show the row as the others have left it. ST_NOTFOUND: it is deleted. */
static enum status follow_own(struct node *n, struct mvcc_item *io, struct err *err)
{
    const struct rte *r = n->plan->scan.rte;
    const struct table *t = r->table;
    struct datum *row = n->frame->slots + r->slot;
    struct buf *key = &n->run->o.pool->key;
    bool gone = false;
    enum status st = ST_OK;

    if (table_finding_key(t) == &t->indexes[0]) /* a hidden row id never changes */
        TRY(moved_follow(n->run->o.moved, r->current_of->n_moved, t, row, &gone, err));
    if (gone)
        return ST_NOTFOUND;
    buf_reset(key);
    TRY(row_key(key, t, &t->indexes[0], row, err));
    io->key = arena_copy(n->row_mem, buf_bytes(key));
    TRY(txn_get(n->run->o.txn, io->key, TXN_LOCK_LOOSE, n->row_mem, &io->value, &io->ts, err));
    TRY(lock_show(n, r, io, err));
out:
    return st;
}

enum status current_of_next(struct node *n, struct err *err)
{
    const struct rte *r = n->plan->scan.rte;
    struct eval ev = node_eval(n);
    struct mvcc_item item;
    bool wrote, allowed;
    enum status st;

    if (n->started)
        return ST_NOTFOUND;
    arena_reset(n->row_mem);
    TRY(scan_start(n, err));
    TRY(follow_others(n, &item, err));
    TRY(lock_show(n, r, &item, err));
    TRY(txn_wrote_since(n->run->o.txn, r->current_of->view, item.key, &wrote, err));
    if (wrote)
        TRY(follow_own(n, &item, err));
    n->scan.row_key = item.key;
    TRY(bx_all_true(r->policies, r->n_policies, &ev, &allowed, err)); /* RS1 */
    st = allowed ? ST_OK : ST_NOTFOUND;
out:
    return st;
}

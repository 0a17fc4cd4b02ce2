/*
 * Rows that a statement locks one by one: UPDATE, DELETE, FOR UPDATE and FOR SHARE under READ COMMITTED and REPEATABLE READ. The snapshot says which
 * rows are meant, the lock gives their newest version. Where that is another one, REPEATABLE READ is over; READ COMMITTED asks
 * whether the row is still meant. SERIALIZABLE locks what it reads, ranges included, while it reads; but whoever will not wait (NOWAIT, SKIP LOCKED) asks for rows at any level.
 */
#include "base/check.h"
#include "sql/catalog/row.h"
#include "sql/exec/exec_checksum.h"
#include "sql/exec/exec_current_of.h"
#include "sql/exec/exec_freed.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_key_update.h"
#include "sql/exec/exec_lock_batch.h"
#include "sql/exec/exec_rules.h"
#include "sql/exec/exec_update_errors.h"
#include "txn/core/conflict.h"
#include "txn/gateway/row_locks.h"

/* How often one transaction may give a row another key, as far as those are followed who waited for it: it may have gone in a circle and away. */
enum { MOVES_AT_ONCE = 8 };

bool locks_one_by_one(const struct run *run, const struct rte *r)
{
    return r->lock != TXN_LOCK_NONE && run->o.mode == TXN_READ_WRITE &&
           (r->wait != TXN_WAITS || txn_isolation_of(run->o.txn) != TXN_SERIALIZABLE);
}

enum txn_lock lock_for_search(const struct run *run, const struct rte *r)
{
    return r->wait == TXN_FAILS && txn_isolation_of(run->o.txn) == TXN_SERIALIZABLE
               ? TXN_LOCK_LATE
               : TXN_LOCK_LOOSE;
}

/* Whole primary keys, and nothing else is asked of the rows: one question brings them. */
static bool is_direct(const struct node *n)
{
    return n->plan->scan.point && n->plan->scan.index->primary && n->plan->n_filter == 0;
}

static enum status say_locked(const struct rte *r, enum status st, struct err *err)
{
    if (st != ST_REJECT || r->wait != TXN_FAILS)
        return st;
    return conflict_say_refused(err, st, "row in relation", r->table->name);
}

static struct txn_locking locking_of(const struct rte *r, tstamp at)
{
    bool with_key = r->lock_keys && r->lock == TXN_LOCK_EXCLUSIVE;

    return (struct txn_locking){with_key ? TXN_LOCK_ROW_AND_KEY : r->lock, r->wait, at,
                                r->only_locked, r->keeps_keys};
}

enum status lock_keys(struct node *n, const struct rte *r, struct lookups *l, struct err *err)
{
    struct txn_locking how = locking_of(r, 0);
    enum status st;

    if (!r->key_share || txn_isolation_of(n->run->o.txn) == TXN_SERIALIZABLE)
        return say_locked(r, lookups_lock(n, l, &how, err), err);
    how.lock = TXN_LOCK_KEY_SHARE;
    st = lookups_lock(n, l, &how, err);
    if (st == ST_OK)
        st = lock_unique_keys(n, r, l, err);
    return say_locked(r, st, err);
}

static enum status gather(struct node *n, struct err *err)
{
    struct lookups *l = &n->scan.locked;
    enum status st = ST_OK;

    if (!n->started && txn_isolation_of(n->run->o.txn) == TXN_SERIALIZABLE)
        TRY(txn_look(n->run->o.txn, err));
    if (!n->started)
        TRY(scan_start(n, err));
    n->scan.moment = txn_moment(n->run->o.txn);
    lookups_begin(n->run, l, lock_batch_size(n, l, n->scan.wanted));
    while (!lookups_full(l)) {
        if (is_direct(n)) {
            struct key_span span;

            if (n->scan.at == n->scan.spans.n)
                break;
            TRY(scan_next_span(n, &span, err));
            lookups_add(l, span.start);
            continue;
        }
        st = scan_read(n, err);
        if (st == ST_NOTFOUND)
            break;
        TRY(st);
        lookups_add(l, n->scan.row_key);
    }
    if (l->n == 0)
        return ST_NOTFOUND;
    if (n->plan->scan.fallible != NULL)
        st = update_errors_lock(n, n->plan->scan.rte, l, err);
    else
        st = key_update_lock_unseen(n, n->plan->scan.rte, l, err);
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status overtaken(const struct mvcc_item *item, struct err *err)
{
    bool has_moved = item->moved.len > 0 && !bytes_eq(item->moved, item->key);

    return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                   "could not serialize access due to concurrent %s",
                   item->found || has_moved ? "update" : "delete");
}

enum status lock_show(struct node *n, const struct rte *r, const struct mvcc_item *item,
                      struct err *err)
{
    struct datum *slots = n->frame->slots + r->slot;
    struct eval ev = node_eval(n);
    bool *all = arena_alloc(n->row_mem, r->n_columns + 1);
    enum status st = ST_OK;

    memset(all, true, r->n_columns + 1);
    TRY(row_decode(r->table, &r->table->indexes[0], item->key, item->value, all, slots, n->row_mem,
                   err));
    if (r->marks_rows)
        checksum_stored_row(n, r, item);
    for (size_t i = 0; i < r->n_computed; i++)
        TRY(rules_value(r->table, &r->computed[i], &ev, slots, err));
out:
    return st;
}

/* Did the version that somebody put there at `since` go on to another key? One that came and left in one transaction has done so at that very time. */
static bool has_gone_on(const struct mvcc_item *item, tstamp since)
{
    return item->moved.len > 0 && !bytes_eq(item->moved, item->key) &&
           (item->ts > since || (item->ts == since && !item->found));
}

/* Returns false if the row has moved to another partition. Keys begin with two ids. */
static bool is_in_same_table(const struct mvcc_item *item)
{
    struct rd key = rd_of(item->key);

    (void)key_get_id(&key);
    (void)key_get_id(&key);
    return bytes_starts(item->moved, bytes_of(item->key.ptr, item->key.len - rd_left(&key)));
}

/* The row that was at this key has another one since, and perhaps yet another: there it is locked. *io: as it is now; not found if it
 * is no more, or if somebody has it whom this statement does not wait for. */
static enum status follow(struct node *n, const struct rte *r, struct mvcc_item *io,
                          struct err *err)
{
    struct txn_locking how = locking_of(r, io->ts);
    size_t got, at_once = 0;
    enum status st = ST_OK;

    do {
        struct bytes key = arena_copy(n->row_mem, io->moved);

        if (!is_in_same_table(io))
            return err_set(
                err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                "row to be locked was moved to another partition by a concurrent update");
        at_once = io->ts == how.at ? at_once + 1 : 0;
        how.at = io->ts;
        *io = (struct mvcc_item){.key = key};
        TRY(say_locked(r, txn_lock_rows(n->run->o.txn, io, 1, &how, n->row_mem, &got, err), err));
    } while (has_gone_on(io, how.at) && at_once < MOVES_AT_ONCE);
    io->found = io->found && at_once < MOVES_AT_ONCE;
out:
    return st;
}

enum status lock_judge(struct node *n, const struct rte *r, tstamp moment, struct mvcc_item *io,
                       enum row_fate *out, struct err *err)
{
    enum txn_isolation level = txn_isolation_of(n->run->o.txn);
    bool changed = !io->found || io->ts > moment;
    enum status st = ST_OK;

    *out = ROW_GONE;
    if (has_gone_on(io, moment) && level == TXN_READ_COMMITTED)
        TRY(follow(n, r, io, err));
    else if (!io->found && r->wait == TXN_SKIPS && (io->moved.len == 0 || io->ts <= moment))
        return ST_OK; /* somebody else has it */
    else if (changed && level == TXN_REPEATABLE_READ)
        return overtaken(io, err);
    if (io->found && !(changed && r->by_ctid)) /* in PostgreSQL a new version has a new ctid */
        *out = changed ? ROW_CHANGED : ROW_SAME;
    if (io->found && changed && !r->only_locked)
        st = run_may_not_write(n->run, io->key);
out:
    return st;
}

enum status lock_row_seen_at(struct node *n, const struct rte *r, tstamp moment,
                             struct mvcc_item *io, struct err *err)
{
    struct txn_locking how = locking_of(r, moment);
    enum row_fate fate;
    size_t got;
    enum status st;

    TRY(txn_lock_rows(n->run->o.txn, io, 1, &how, n->row_mem, &got, err));
    TRY(lock_judge(n, r, moment, io, &fate, err));
    st = fate == ROW_GONE ? ST_NOTFOUND : ST_OK;
out:
    return st;
}

enum status lock_partner_keys(struct node *n, const struct rte *r, struct datum **out,
                              struct err *err)
{
    struct eval ev = node_eval(n);
    enum status st = ST_OK;

    *out = arena_alloc(n->row_mem, (r->n_partner_keys + 1) * sizeof **out);
    for (size_t i = 0; st == ST_OK && i < r->n_partner_keys; i++)
        st = bx_eval(r->partner_keys[i], &ev, &(*out)[i], err);
    return st;
}

enum status lock_keeps_partners(struct node *n, const struct rte *r, const struct datum *before,
                                bool *out, struct err *err)
{
    struct datum *now;
    enum status st = lock_partner_keys(n, r, &now, err);

    *out = st == ST_OK && rows_equal(before, now, r->n_partner_keys);
    return st;
}

enum status lock_note(struct node *n, struct bytes key, struct err *err)
{
    struct freed_keys *kept = run_kept(n->run);

    return kept == NULL ? ST_OK : freed_note(kept, n->run->o.txn, key, err);
}

/* FOR UPDATE locks the keys of its rows when the statement ends, but that of a single row at once,
 * which saves a request. */
static bool locks_key_with_row(const struct node *n)
{
    const struct plan *p = n->plan;

    return p->scan.rte->lock_keys && !p->scan.rte->deleted && p->scan.point &&
           n->scan.spans.n == 1 && p->scan.index->primary && p->n_filter == 0 &&
           p->scan.lock == TXN_LOCK_EXCLUSIVE && n->run->o.in_block &&
           txn_has_lock_terms(n->run->o.txn);
}

enum status lock_get_point(struct node *n, struct bytes key, enum txn_lock lock,
                           struct bytes *out_value, struct err *err)
{
    struct mvcc_item item = {.key = key};
    size_t got;
    enum status st;

    if (lock != TXN_LOCK_EXCLUSIVE || !locks_key_with_row(n))
        return txn_get(n->run->o.txn, key, lock, n->row_mem, out_value, &n->scan.point_ts, err);
    st = txn_get_many(n->run->o.txn, &item, 1, TXN_LOCK_ROW_AND_KEY, n->row_mem, &got, err);
    *out_value = item.value;
    n->scan.point_ts = item.ts;
    return st != ST_OK || item.found ? st : ST_NOTFOUND;
}

/* Whether the snapshot has a row that is not there. */
static enum status is_visible(struct node *n, struct bytes key, bool *out, struct err *err)
{
    struct bytes value;
    enum txn_lock lock = lock_for_search(n->run, n->plan->scan.rte);
    enum status st = txn_get(n->run->o.txn, key, lock, n->row_mem, &value, NULL, err);

    *out = st == ST_OK;
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Shows the newest version of the row that the snapshot has at `key`, and tests it. */
static enum status look_again(struct node *n, struct bytes key, const struct mvcc_item *newest,
                              bool *out_pass, struct err *err)
{
    const struct rte *r = n->plan->scan.rte;
    struct mvcc_item old = {.key = key};
    struct eval ev = node_eval(n);
    struct datum *keys = NULL;
    enum status st;

    if (r->n_partner_keys > 0 && txn_isolation_of(n->run->o.txn) == TXN_READ_COMMITTED) {
        st = txn_get(n->run->o.txn, key, TXN_LOCK_LOOSE, n->row_mem, &old.value, &old.ts, err);
        if (st != ST_OK)
            return st == ST_NOTFOUND ? ST_OK : st;
        TRY(lock_show(n, r, &old, err));
        TRY(lock_partner_keys(n, r, &keys, err));
    }
    TRY(lock_show(n, r, newest, err));
    TRY(bx_all_true(n->plan->scan.meant->items, n->plan->scan.meant->n, &ev, out_pass, err));
    if (*out_pass && keys != NULL)
        st = lock_keeps_partners(n, r, keys, out_pass, err);
out:
    return st;
}

static enum status take(struct node *n, const struct mvcc_item *locked, bool *out_pass,
                        struct err *err)
{
    const struct rte *r = n->plan->scan.rte;
    struct mvcc_item item = *locked;
    const struct bytes key = item.key;
    enum row_fate fate;
    bool visible = true;
    enum status st = ST_OK;

    *out_pass = false;
    if (is_direct(n)) {
        if (!item.found && r->wait != TXN_SKIPS)
            TRY(is_visible(n, item.key, &visible, err));
        if (!visible)
            return ST_OK;
    }
    TRY(lock_judge(n, key_update_rte(n, r, &n->scan.locked, locked), n->scan.moment, &item, &fate,
                   err));
    n->scan.row_key = item.key;
    if (fate == ROW_SAME) {
        TRY(scan_show(n, &item, err));
        *out_pass = true;
    } else if (fate == ROW_CHANGED) {
        TRY(look_again(n, key, &item, out_pass, err));
    }
out:
    return st;
}

enum status scan_next_locked(struct node *n, struct err *err)
{
    const struct mvcc_item *item;
    bool pass = false;
    enum status st = ST_OK;

    while (!pass) {
        item = lookups_next(&n->scan.locked);
        if (item == NULL) {
            TRY(gather(n, err));
            continue;
        }
        arena_reset(n->row_mem);
        TRY(run_check(n->run, err));
        TRY(take(n, item, &pass, err));
    }
    if (n->scan.wanted > 1)
        n->scan.wanted--;
out:
    return st;
}

static enum status next_with_lock(struct node *n, struct err *err)
{
    const struct rte *r = n->plan->scan.rte;
    enum status st;

    if (r->current_of != NULL)
        return current_of_next(n, err);
    if (locks_one_by_one(n->run, r))
        return n->plan->scan.late ? scan_read(n, err) : scan_next_locked(n, err);
    st = scan_read(n, err);
    return st == ST_OK && r->lock_keys && !r->deleted && !locks_key_with_row(n)
               ? lock_note(n, n->scan.row_key, err)
               : st;
}

enum status scan_next_locking(struct node *n, struct err *err)
{
    bool outdated = true;
    enum status st = ST_OK;

    if (!lock_skips_own_changes(n->run) || n->plan->scan.late)
        return next_with_lock(n, err);
    while (outdated) {
        TRY(next_with_lock(n, err));
        TRY(txn_wrote_since(n->run->o.txn, n->run->view_in_use, n->scan.row_key, &outdated, err));
    }
out:
    return st;
}

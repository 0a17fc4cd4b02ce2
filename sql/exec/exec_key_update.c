#include "sql/exec/exec_key_update.h"

#include "sql/bind/triggers.h"
#include "txn/gateway/row_locks.h"

/* The new value is unknown if it must not be computed twice, or if a trigger may replace it. */
static enum status changes_column(struct node *n, const struct rte *r, const struct bx *value,
                                  uint16_t column, bool *out, struct err *err)
{
    const struct bound_triggers *triggers = r->key_update->triggers;
    const struct datum *old = &n->frame->slots[r->slot + column];
    struct eval ev = node_eval(n);
    struct datum fresh;
    enum status st = ST_OK;

    *out = bx_contains(value, BX_EFFECTS) ||
           (triggers != NULL && (triggers->before_row & TRIGGER_UPDATE) != 0);
    if (*out)
        return ST_OK;
    TRY(bx_eval(value, &ev, &fresh, err));
    *out = old->null != fresh.null || (!old->null && datum_cmp(old, &fresh) != 0);
out:
    return st;
}

static enum status changes_key(struct node *n, const struct rte *r, struct bx *const *values,
                               bool *out, struct err *err)
{
    const struct table *t = r->key_update->table;
    enum status st = ST_OK;

    *out = values == NULL;
    for (const struct index *ix = t->indexes; !*out && ix < t->indexes + t->n_indexes; ix++) {
        for (size_t i = 0; !*out && i < ix->n_parts; i++) {
            uint16_t c = ix->parts[i].column;

            if (values[c] != NULL && index_is_plain_key(t, ix))
                TRY(changes_column(n, r, values[c], c, out, err));
        }
    }
out:
    return st;
}

/* Locks the sorted rows in their order, each in its own way. */
static enum status lock_each_way(struct node *n, const struct rte *r, struct lookups *l,
                                 struct err *err)
{
    struct rte way = *r;
    enum status st = ST_OK;

    for (size_t at = 0, end = 0; st == ST_OK && at < l->n; at = end) {
        struct lookups alike = {.mem = l->mem, .items = &l->items[at]};

        while (end < l->n && l->with_key[end] == l->with_key[at])
            end++;
        alike.n = end - at;
        way.lock_keys = l->with_key[at];
        st = lock_keys(n, &way, &alike, err);
    }
    return st;
}

enum status key_update_foresee(struct node *n, const struct rte *r, struct bx *const *values,
                               struct lookups *l, struct err *err)
{
    if (l->with_key == NULL)
        l->with_key = arena_alloc(l->mem, l->batch * sizeof *l->with_key);
    arena_reset(n->row_mem);
    return changes_key(n, r, values, &l->with_key[l->n - 1], err);
}

enum status key_update_lock_foreseen(struct node *n, const struct rte *r, struct lookups *l,
                                     struct err *err)
{
    const bool *as_added = l->with_key;

    lookups_sort(l);
    if (l->place != NULL) {
        l->with_key = arena_alloc(l->mem, l->n * sizeof *l->with_key);
        for (size_t i = 0; i < l->n; i++)
            l->with_key[l->place[i]] = as_added[i];
    }
    return lock_each_way(n, r, l, err);
}

/* The lock has brought the snapshot's version, unless the row has changed since. */
static enum status judge_locked(struct node *n, const struct rte *r, struct mvcc_item row,
                                bool *out, struct err *err)
{
    struct txn *t = n->run->o.txn;
    enum status st = ST_OK;

    *out = false;
    if (!row.found && row.moved.len == 0)
        return ST_OK;
    arena_reset(n->row_mem);
    if (!row.found || row.ts > txn_moment(t))
        TRY(txn_get(t, row.key, TXN_LOCK_LOOSE, n->row_mem, &row.value, &row.ts, err));
    TRY(lock_show(n, r, &row, err));
    TRY(changes_key(n, r, r->key_update->values, out, err));
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Adds the keys to the locks on the rows. *out_all is false if that would take a wait. */
static enum status try_keys(struct node *n, const struct lookups *l, bool *out_all, struct err *err)
{
    const struct txn_locking how = {.lock = TXN_LOCK_ROW_AND_KEY, .wait = TXN_SKIPS};
    struct lookups wanted = {.mem = l->mem, .items = arena_alloc(l->mem, l->n * sizeof *l->items)};
    enum status st;

    for (size_t i = 0; i < l->n; i++)
        if (l->with_key[i] && l->items[i].found)
            wanted.items[wanted.n++] = (struct mvcc_item){.key = l->items[i].key};
    st = lookups_lock(n, &wanted, &how, err);
    *out_all = true;
    for (size_t i = 0; i < wanted.n; i++)
        *out_all &= wanted.items[i].found;
    return st;
}

/* Reading the rows first would cost a message also where no key changes. So they are locked for an
 * ordinary update, under a savepoint that can release them before a wait for their keys (T37). */
enum status key_update_lock_unseen(struct node *n, const struct rte *r, struct lookups *l,
                                   struct err *err)
{
    struct txn *t = n->run->o.txn;
    size_t savepoint;
    bool has_all;
    enum status st;

    if (r->key_update == NULL || !txn_can_await(t))
        return lock_keys(n, r, l, err);
    savepoint = txn_savepoint(t);
    TRY(lock_keys(n, r, l, err));
    l->with_key = arena_zalloc(l->mem, l->n * sizeof *l->with_key);
    for (size_t i = 0; i < l->n; i++)
        TRY(judge_locked(n, r, l->items[i], &l->with_key[i], err));
    TRY(try_keys(n, l, &has_all, err));
    if (!has_all) {
        (void)txn_unlock_since(t, savepoint); /* a lock that stays does no harm */
        st = lock_each_way(n, r, l, err);
    }
out:
    txn_release(t, savepoint);
    return st;
}

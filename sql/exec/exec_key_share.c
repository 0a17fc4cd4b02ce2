/*
 * FOR KEY SHARE of rows to which others may refer: a row stays, and so do its unique keys, while its other columns may change. Nobody who does that is
 * waited for, and the snapshot's version is shown. Whoever changes a unique key locks the entry that he takes away, so it is locked here, shared. A
 * row whose entry is not that of the snapshot any more is locked as FOR SHARE has it.
 */
#include <stdlib.h>

#include "sql/catalog/row.h"
#include "sql/catalog/row_copy.h"
#include "sql/exec/exec_int.h"
#include "sql/exec/exec_write.h"

struct kept_entry {
    struct bytes key;
    struct mvcc_item *row;
};

static int by_key(const void *a, const void *b)
{
    return bytes_cmp(((const struct kept_entry *)a)->key, ((const struct kept_entry *)b)->key);
}

/* Those that the rows have in the index, by key. Where a part is NULL nobody refers to the row. */
static enum status entries_of(struct node *n, const struct table *t, const struct index *ix,
                              struct lookups *l, struct kept_entry *out, size_t *out_n,
                              struct err *err)
{
    struct datum *row = arena_zalloc(l->mem, t->n_columns * sizeof *row);
    bool *want = arena_zalloc(l->mem, t->n_columns + 1);
    struct buf *key = &n->run->o.pool->key;
    enum status st = ST_OK;

    for (uint16_t c = 0; c < t->n_columns; c++)
        want[c] = table_column_in_pk(t, c);
    for (size_t i = 0; i < ix->n_parts; i++)
        want[ix->parts[i].column] = true;
    *out_n = 0;
    for (size_t i = 0; i < l->n; i++) {
        struct mvcc_item *item = &l->items[i];

        if (!item->found)
            continue;
        TRY(row_decode(t, &t->indexes[0], item->key, item->value, want, row, l->mem, err));
        if (row_key_has_pk(ix, row))
            continue;
        buf_reset(key);
        TRY(row_key(key, t, ix, row, err));
        out[(*out_n)++] = (struct kept_entry){arena_copy(l->mem, buf_bytes(key)), item};
    }
    qsort(out, *out_n, sizeof *out, by_key);
out:
    return st;
}

/* Clears `found` in those of the locked entries that now belong to another row. */
static enum status forget_taken(struct node *n, const struct table *t, const struct index *ix,
                                const struct kept_entry *kept, struct mvcc_item *items,
                                size_t n_items, struct arena *mem, struct err *err)
{
    struct write_env w = {.txn = n->run->o.txn, .pool = n->run->o.pool, .mem = mem, .table = t};
    struct mvcc_item *newest = arena_alloc(mem, n_items * sizeof *newest);
    size_t n_locked = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < n_items; i++)
        if (items[i].found)
            newest[n_locked++] = (struct mvcc_item){.key = kept[i].key};
    for (size_t at = 0, got; at < n_locked; at += got)
        TRY(txn_get_many(w.txn, &newest[at], n_locked - at, TXN_LOCK_KEY_SHARE, mem, &got, err));
    for (size_t i = 0; i < n_items; i++) {
        struct bytes owner = {0};

        if (!items[i].found)
            continue;
        if (newest->found)
            TRY(write_row_key_of_entry(&w, ix, newest->key, newest->value, &owner, err));
        items[i].found = bytes_eq(owner, kept[i].row->key);
        newest++;
    }
out:
    return st;
}

/* Every update rewrites an entry that copies its row. So only the key of such an entry is locked,
 * as by the check of a foreign key, and its timestamp does not tell whether the key has changed. */
static enum status keep_entries(struct node *n, const struct rte *r, const struct index *ix,
                                struct lookups *l, struct err *err)
{
    const bool has_copies = index_copies_rows(r->table, ix);
    const struct txn_locking whole = {.lock = TXN_LOCK_SHARED, .wait = r->wait};
    const struct txn_locking key = {.lock = TXN_LOCK_KEY_SHARE, .wait = r->wait};
    const struct txn_locking *how = has_copies ? &key : &whole;
    struct kept_entry *kept = arena_alloc(l->mem, l->n * sizeof *kept);
    struct mvcc_item *items = arena_alloc(l->mem, l->n * sizeof *items);
    struct txn *t = n->run->o.txn;
    size_t n_kept, got;
    enum status st = ST_OK;

    TRY(entries_of(n, r->table, ix, l, kept, &n_kept, err));
    for (size_t i = 0; i < n_kept; i++)
        items[i] = (struct mvcc_item){.key = kept[i].key};
    for (size_t at = 0; at < n_kept; at += got)
        TRY(txn_lock_rows(t, &items[at], n_kept - at, how, l->mem, &got, err));
    if (has_copies)
        TRY(forget_taken(n, r->table, ix, kept, items, n_kept, l->mem, err));
    for (size_t i = 0; i < n_kept; i++) {
        if (items[i].found && (has_copies || items[i].ts <= txn_moment(t)))
            continue;
        TRY(txn_lock_rows(t, kept[i].row, 1, &whole, l->mem, &got, err));
    }
out:
    return st;
}

static enum status keep_all_entries(struct node *n, const struct rte *r, struct lookups *l,
                                    struct err *err)
{
    const struct table *t = r->table;
    enum status st = ST_OK;

    for (const struct index *ix = t->indexes; ix < t->indexes + t->n_indexes && l->n > 0; ix++)
        if (ix->unique && !ix->primary && index_is_plain_key(t, ix))
            TRY(keep_entries(n, r, ix, l, err));
out:
    return st;
}

static uint32_t table_of(const struct mvcc_item *row)
{
    struct rd key = rd_of(row->key);

    (void)key_get_id(&key); /* the database's */
    return (uint32_t)key_get_id(&key);
}

enum status lock_unique_keys(struct node *n, const struct rte *r, struct lookups *l,
                             struct err *err)
{
    enum status st = ST_OK;

    if (r->table->partitioning == NULL)
        return keep_all_entries(n, r, l, err);
    for (size_t at = 0, end = 0; at < l->n; at = end) { /* a partition's rows are adjacent */
        const uint32_t id = table_of(&l->items[at]);
        struct lookups part = {.mem = l->mem, .items = &l->items[at]};

        while (end < l->n && table_of(&l->items[end]) == id)
            end++;
        part.n = end - at;
        TRY(keep_all_entries(n, plan_partition_rte(r, id), &part, err));
    }
out:
    return st;
}

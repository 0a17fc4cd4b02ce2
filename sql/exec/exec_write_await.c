#include "sql/exec/exec_write_await.h"

#include <stdlib.h>

/* An UPDATE locks an entry only if it changes its key, so the entry's row is waited for too. */
enum status await_entry(struct write_env *w, const struct index *ix, struct bytes *out_value,
                        struct err *err)
{
    struct bytes key = buf_bytes(&w->pool->key), awaited = {0}, row_key, row;
    bool own;
    tstamp ts;
    enum status st;

    if (ix->primary)
        return txn_get_newest(w->txn, key, TXN_LOCK_IF_ABSENT, w->mem, out_value, err);
    key = arena_copy(w->mem, key);
    TRY(txn_wrote_since(w->txn, TXN_VIEW_EMPTY, key, &own, err));
    for (;; awaited = row_key) {
        TRY(txn_get_newest(w->txn, key, TXN_LOCK_IF_ABSENT, w->mem, out_value, err));
        TRY(write_row_key_of_entry(w, ix, key, *out_value, &row_key, err));
        if (own || bytes_eq(row_key, awaited))
            break;
        st = txn_get(w->txn, row_key, TXN_LOCK_AWAIT, w->mem, &row, &ts, err);
        if (st == ST_OK ? ts <= txn_moment(w->txn) : st != ST_NOTFOUND)
            break;
    }
out:
    buf_assign(&w->pool->key, key);
    return st;
}

static int by_row_key(const void *a, const void *b)
{
    return bytes_cmp(((const struct found_entry *)a)->row_key,
                     ((const struct found_entry *)b)->row_key);
}

/* Marks the entry and its duplicates for removal, by emptying their keys. */
static void forget_key(struct known_keys *known, struct mvcc_item *entry)
{
    const struct bytes key = entry->key;

    while (entry > known->items && bytes_eq(entry[-1].key, key))
        entry--;
    for (; entry < known->items + known->n && bytes_eq(entry->key, key); entry++)
        entry->key.len = 0;
}

enum status await_rows_behind(struct txn *t, struct found_entry *found, size_t n,
                              struct known_keys *known, struct err *err)
{
    struct mvcc_item rows[TXN_GETS_MAX];
    struct arena values;
    size_t n_kept = 0;
    enum status st = ST_OK;

    arena_init(&values, 0);
    qsort(found, n, sizeof *found, by_row_key);
    for (size_t at = 0, got; at < n; at += got) {
        size_t count = n - at < TXN_GETS_MAX ? n - at : TXN_GETS_MAX;

        for (size_t i = 0; i < count; i++)
            rows[i] = (struct mvcc_item){.key = found[at + i].row_key};
        arena_reset(&values);
        TRY(txn_get_many(t, rows, count, TXN_LOCK_AWAIT, &values, &got, err));
        for (size_t i = 0; i < got; i++)
            if (!rows[i].found || rows[i].ts > txn_moment(t))
                forget_key(known, found[at + i].entry);
    }
out:
    for (size_t i = 0; i < known->n; i++)
        if (known->items[i].key.len > 0)
            known->items[n_kept++] = known->items[i];
    known->n = n_kept;
    arena_fini(&values);
    return st;
}

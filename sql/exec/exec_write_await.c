#include "sql/exec/exec_write_await.h"

#include <stdlib.h>

#include "sql/bind/bind.h"
#include "sql/exec/exec_write_int.h"

enum { KEY_LOOKS_MAX = 4 };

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

bool awaits_row_of_key(const struct write_env *w, const struct index *ix)
{
    return w->known == NULL && index_is_plain_key(w->table, ix) && txn_can_await(w->txn);
}

static enum status has_key(struct write_env *w, const struct index *ix, const struct datum *row,
                           const struct write_conflict *c, bool *out, struct err *err)
{
    const struct table *t = w->table;
    struct datum *stored = arena_alloc(w->mem, t->n_columns * sizeof *stored);
    bool *want = arena_zalloc(w->mem, t->n_columns + 1);
    enum status st;

    for (size_t i = 0; i < ix->n_parts; i++)
        want[ix->parts[i].column] = true;
    st = row_decode(t, &t->indexes[0], c->row_key, c->row_value, want, stored, w->mem, err);
    *out = st == ST_OK && !parts_differ(ix, row, stored);
    return st;
}

/* A row that has lost the key meanwhile does not stay locked (T37). */
static enum status lock_if_has_key(struct write_env *w, const struct index *ix,
                                   const struct datum *row, struct write_conflict *io,
                                   struct err *err)
{
    size_t savepoint = txn_savepoint(w->txn);
    bool has = false;
    enum status st =
        txn_get_newest(w->txn, io->row_key, TXN_LOCK_EXCLUSIVE, w->mem, &io->row_value, err);

    TRY(st == ST_OK ? has_key(w, ix, row, io, &has, err) : st == ST_NOTFOUND ? ST_OK : st);
    if (has)
        io->index = ix;
    else
        (void)txn_unlock_since(w->txn, savepoint); /* a lock that stays does no harm */
out:
    txn_release(w->txn, savepoint);
    return st;
}

enum status await_row_of_key(struct write_env *w, const struct index *ix, const struct datum *row,
                             struct write_conflict *out, struct err *err)
{
    struct bytes key, value;
    enum status st;

    TRY(entry_key(w, &w->pool->key, ix, row, err));
    key = arena_copy(w->mem, buf_bytes(&w->pool->key));
    for (int look = 0; look < KEY_LOOKS_MAX && out->index == NULL; look++) {
        enum txn_lock lock = look == 0   ? TXN_LOCK_LOOSE
                             : look == 1 ? TXN_LOCK_NEW_KEY
                                         : TXN_LOCK_IF_ABSENT;

        st = txn_get_newest(w->txn, key, lock, w->mem, &value, err);
        if (st == ST_NOTFOUND && lock == TXN_LOCK_LOOSE)
            continue;
        TRY(st);
        TRY(write_row_key_of_entry(w, ix, key, value, &out->row_key, err));
        TRY(lock_if_has_key(w, ix, row, out, err));
    }
out:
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

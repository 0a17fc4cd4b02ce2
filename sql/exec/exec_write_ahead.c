/* Reads and locks the unique keys of many rows at once, before the rows are written. */
#include <stdlib.h>

#include "sql/exec/exec_write_await.h"
#include "sql/exec/exec_write_int.h"
#include "sql/limits.h"
#include "txn/gateway/bulk_reads.h"
#include "txn/gateway/prefetch.h"
#include "txn/gateway/row_locks.h"

static enum status get_all(struct write_env *w, struct mvcc_item *items, size_t n,
                           enum txn_lock lock, struct arena *mem, struct err *err)
{
    enum status st = ST_OK;

    if (w->bulk != NULL)
        return txn_get_all(w->txn, items, n, lock, w->bulk, mem, err);
    for (size_t at = 0, got; at < n; at += got) {
        size_t left = n - at;

        TRY(txn_get_many(w->txn, &items[at], left < TXN_GETS_MAX ? left : TXN_GETS_MAX, lock, mem,
                         &got, err));
        TRY(limit_memory(mem, err));
    }
out:
    return st;
}

/* The rows that have these keys in a secondary index, as far as the snapshot shows. */
static enum status lock_rows_behind(struct write_env *w, const struct index *ix,
                                    struct datum *const *rows, size_t n, struct arena *mem,
                                    struct err *err)
{
    struct mvcc_item *items = arena_alloc(mem, n * sizeof *items);
    size_t n_entries = 0, n_rows = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        if (!must_be_free(w, ix, rows[i]))
            continue;
        TRY(entry_key(w, &w->pool->key, ix, rows[i], err));
        items[n_entries++] = (struct mvcc_item){.key = arena_copy(mem, buf_bytes(&w->pool->key))};
    }
    qsort(items, n_entries, sizeof *items, items_by_key);
    TRY(get_all(w, items, n_entries, TXN_LOCK_LOOSE, mem, err));
    for (size_t i = 0; i < n_entries; i++) {
        struct bytes key;

        if (!items[i].found)
            continue;
        TRY(write_row_key_of_entry(w, ix, items[i].key, items[i].value, &key, err));
        items[n_rows++] = (struct mvcc_item){.key = key};
    }
    qsort(items, n_rows, sizeof *items, items_by_key);
    st = get_all(w, items, n_rows, TXN_LOCK_EXCLUSIVE, mem, err);
out:
    return st;
}

enum status write_lock_rows_first(struct write_env *w, struct datum *const *rows, size_t n,
                                  uint64_t arbiters, struct arena *mem, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 1; i < w->table->n_indexes && st == ST_OK; i++)
        if (w->table->indexes[i].unique && (arbiters == 0 || (arbiters >> i & 1) != 0) &&
            !awaits_row_of_key(w, &w->table->indexes[i]))
            st = lock_rows_behind(w, &w->table->indexes[i], rows, n, mem, err);
    return st;
}

/* Those that are there stay as they are. */
static enum status lock_missing(struct write_env *w, const struct known_keys *k, struct arena *mem,
                                struct err *err)
{
    struct mvcc_item *missing = arena_alloc(mem, k->n * sizeof *missing);
    size_t n = 0, at = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < k->n; i++)
        if (!k->items[i].found)
            missing[n++] = (struct mvcc_item){.key = k->items[i].key};
    TRY(get_all(w, missing, n, TXN_LOCK_EXCLUSIVE, mem, err));
    for (size_t i = 0; i < k->n; i++)
        if (!k->items[i].found)
            k->items[i] = missing[at++];
out:
    return st;
}

static enum status add_wanted_keys(struct write_env *w, const struct datum *old, size_t fresh,
                                   struct arena *mem, struct known_keys *io, struct err *err)
{
    const struct datum *row = old + fresh;
    enum status st = ST_OK;

    for (size_t i = 0; i < w->table->n_indexes; i++) {
        const struct index *ix = &w->table->indexes[i];

        if (!must_be_free(w, ix, row) || (fresh > 0 && !parts_differ(ix, old, row)))
            continue;
        TRY(entry_key(w, &w->pool->key, ix, row, err));
        io->items[io->n++] = (struct mvcc_item){.key = arena_copy(mem, buf_bytes(&w->pool->key))};
    }
out:
    return st;
}

/* Appends the row's conflicts in secondary indexes, as far as the batch has found them. */
static enum status add_found_entries(struct write_env *w, const struct datum *row,
                                     const struct known_keys *k, struct found_entry *found,
                                     size_t *io_n, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < w->table->n_indexes; i++) {
        const struct index *ix = &w->table->indexes[i];
        struct mvcc_item *e;

        if (!must_be_free(w, ix, row))
            continue;
        TRY(entry_key(w, &w->pool->key, ix, row, err));
        e = bsearch(&(struct mvcc_item){.key = buf_bytes(&w->pool->key)}, k->items, k->n, sizeof *e,
                    items_by_key);
        if (e->found && ix->primary)
            break;
        if (!e->found)
            continue;
        found[*io_n].entry = e;
        TRY(write_row_key_of_entry(w, ix, e->key, e->value, &found[(*io_n)++].row_key, err));
    }
out:
    return st;
}

/* Does for a batch what await_entry() does for one key. */
static enum status await_conflicts(struct write_env *w, struct datum *const *rows, size_t n,
                                   struct arena *mem, struct known_keys *io, struct err *err)
{
    struct write_env own = *w;
    struct found_entry *found;
    size_t n_found = 0;
    enum status st;

    TRY(get_all(w, io->items, io->n, TXN_LOCK_IF_ABSENT, mem, err));
    for (size_t i = 0; i < io->n; i++)
        n_found += io->items[i].found;
    if (n_found == 0 || (w->bulk != NULL && w->bulk->incomplete))
        return ST_OK;
    found = arena_alloc(mem, io->n * sizeof *found);
    own.mem = mem;
    n_found = 0;
    for (size_t i = 0; i < n; i++) {
        own.table = w->tables != NULL ? w->tables[i] : w->table;
        TRY(add_found_entries(&own, rows[i], io, found, &n_found, err));
    }
    st = await_rows_behind(w->txn, found, n_found, io, err);
out:
    return st;
}

enum status write_look_ahead(struct write_env *w, struct datum *const *rows, size_t n, size_t fresh,
                             struct arena *mem, struct known_keys *out, struct err *err)
{
    struct write_env own = *w;
    size_t n_keys = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++)
        n_keys += (w->tables != NULL ? w->tables[i] : w->table)->n_indexes;
    out->items = arena_alloc(mem, n_keys * sizeof *out->items);
    out->n = 0;
    for (size_t i = 0; i < n; i++) {
        own.table = w->tables != NULL ? w->tables[i] : w->table;
        TRY(add_wanted_keys(&own, rows[i], fresh, mem, out, err));
    }
    qsort(out->items, out->n, sizeof *out->items, items_by_key);
    /* T36: the row of a duplicate must not stay locked while the batch waits for another key. */
    if (new_key_lock(w) == TXN_LOCK_NEW_KEY && out->n > 1)
        return get_all(w, out->items, out->n, TXN_LOCK_IF_ABSENT, mem, err);
    if (w->conflict != CONFLICT_NOTHING)
        return get_all(w, out->items, out->n, new_key_lock(w), mem, err);
    if (txn_can_await(w->txn))
        return await_conflicts(w, rows, n, mem, out, err);
    TRY(get_all(w, out->items, out->n, TXN_LOCK_PLAIN, mem, err));
    st = lock_missing(w, out, mem, err);
out:
    return st;
}

/* The keys are asked for in the order of their indexes, and none after a duplicate. At the weak
 * levels a request waits only for its first key (T36), so the row waits where PostgreSQL's does. */
enum status write_know_keys(struct write_env *w, const struct datum *row, struct known_keys *out,
                            struct err *err)
{
    const enum txn_lock lock = txn_can_await(w->txn) ? TXN_LOCK_IF_ABSENT : TXN_LOCK_EXCLUSIVE;
    struct known_keys all = {0};
    size_t n_unique = 0, got;
    enum status st = ST_OK;

    *out = all;
    for (size_t i = 0; i < w->table->n_indexes; i++)
        n_unique += must_be_free(w, &w->table->indexes[i], row);
    if (n_unique < 2)
        return ST_OK;
    out->items = all.items = arena_alloc(w->mem, n_unique * sizeof *all.items);
    TRY(add_wanted_keys(w, row, 0, w->mem, &all, err));
    for (size_t i = 1; i < all.n; i++) {
        if (bytes_cmp(all.items[i - 1].key, all.items[i].key) > 0)
            return ST_OK;
    }
    for (bool is_free = true; is_free && out->n < all.n;) {
        TRY(txn_get_many(w->txn, &all.items[out->n], all.n - out->n, lock, w->mem, &got, err));
        for (; got > 0; got--)
            is_free &= !all.items[out->n++].found;
    }
out:
    return st;
}

void write_prefetch_keys(struct write_env *w, const struct datum *old, const struct datum *fresh)
{
    for (size_t i = 0; i < w->table->n_indexes; i++) {
        const struct index *ix = &w->table->indexes[i];
        struct err ignored; /* the write raises it */

        if (must_be_free(w, ix, fresh) &&
            (old == NULL || !index_takes(ix, old) || parts_differ(ix, old, fresh)) &&
            entry_key(w, &w->pool->key, ix, fresh, &ignored) == ST_OK)
            txn_prefetch_key(w->txn, buf_bytes(&w->pool->key), TXN_LOCK_EXCLUSIVE);
    }
}

void write_prefetch_entry(struct write_env *w, const struct index *ix, const struct datum *row)
{
    struct err ignored; /* the write raises it */

    if (index_takes(ix, row) && is_unique_for(ix, row) &&
        entry_key(w, &w->pool->key, ix, row, &ignored) == ST_OK)
        txn_prefetch_key(w->txn, buf_bytes(&w->pool->key), TXN_LOCK_EXCLUSIVE);
}

static enum status queue_conflict(struct write_env *w, const struct index *ix,
                                  const struct datum *row, struct err *err)
{
    const struct mvcc_item *entry;
    struct bytes row_key;
    enum status st = ST_OK;

    TRY(entry_key(w, &w->pool->key, ix, row, err));
    entry = bsearch(&(struct mvcc_item){.key = buf_bytes(&w->pool->key)}, w->known->items,
                    w->known->n, sizeof *entry, items_by_key);
    if (entry == NULL || !entry->found)
        return ST_OK;
    TRY(write_row_key_of_entry(w, ix, entry->key, entry->value, &row_key, err));
    txn_prefetch_key(w->txn, row_key, TXN_LOCK_EXCLUSIVE);
out:
    return st;
}

enum status write_prefetch_conflicts(struct write_env *w, struct datum *const *rows, size_t n,
                                     uint64_t arbiters, struct err *err)
{
    enum status st = ST_OK;

    txn_prefetch_begin(w->txn);
    for (size_t i = 1; i < w->table->n_indexes; i++) {
        const struct index *ix = &w->table->indexes[i];

        for (size_t k = 0; k < n && (arbiters == 0 || (arbiters >> i & 1) != 0); k++) {
            if (must_be_free(w, ix, rows[k]))
                TRY(queue_conflict(w, ix, rows[k], err));
        }
    }
    st = txn_prefetch_fetch(w->txn, NULL, err);
out:
    return st;
}

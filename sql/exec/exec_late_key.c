/*
 * UNIQUE and PRIMARY KEY that are DEFERRABLE: rows may share a key until the check, so the index has an entry for each of them. Whoever
 * has written one locks the bare key, under which nothing ever stands, and then counts the entries behind it: of two
 * transactions that want the same key one waits for the other.
 */
#include "base/check.h"
#include "sql/exec/exec_exclusion.h"
#include "sql/exec/exec_foreign_int.h"
#include "txn/gateway/prefetch.h"

const struct link *link_of_key(struct foreign *f, const struct table *t, const struct index *ix)
{
    struct link *l = f->links;

    while (l != NULL && l->key != ix)
        l = l->next;
    if (l != NULL && l->constraint == NULL)
        return l;
    l = arena_alloc(f->e.mem, sizeof *l);
    *l = (struct link){.id = ix->id,
                       .deferrable = true,
                       .deferred = ix->deferred,
                       .child = t,
                       .parent = t,
                       .key = ix,
                       .n = ix->n_parts,
                       .next = f->links};
    l->columns = l->parent_columns = arena_alloc(f->e.mem, l->n * sizeof *l->columns);
    for (size_t i = 0; i < l->n; i++)
        l->columns[i] = ix->parts[i].column;
    f->links = l;
    return l;
}

/* Returns the scan that counts the entries with the row's key. Its bounds are in the buffers. */
static struct txn_scan_options key_scan(const struct table *t, const struct index *ix,
                                        const struct datum *row, struct buf *start, struct buf *end)
{
    row_put_start(start, t, ix);
    for (size_t i = 0; i < ix->n_parts; i++)
        row_put_next(start, t, ix, i, &row[ix->parts[i].column]);
    buf_put(end, start->ptr, start->len);
    ASSERT(key_prefix_end(end));
    return (struct txn_scan_options){
        .start = buf_bytes(start), .end = buf_bytes(end), .lock = TXN_LOCK_SHARED, .limit = 2};
}

/* Returns a row that has the event's key, in row_mem. */
static struct datum *row_of(struct foreign *f, const struct event *e)
{
    const struct link *l = e->link;
    struct datum *row = arena_zalloc(f->e.row_mem, l->child->n_columns * sizeof *row);

    for (size_t i = 0; i < l->n; i++)
        row[l->columns[i]] = e->values[i];
    return row;
}

/* Returns whether the transaction has taken the key from its rows again, or undone the write. It
 * then adds no duplicate, and must not wait for others who pass through the same value. Temporary
 * tables and bulk loads are written past the buffer, so their keys are always checked. */
static bool is_given_up(struct foreign *f, const struct event *e)
{
    struct buf start = {0}, end = {0};
    struct txn_scan_options o = key_scan(e->link->child, e->link->key, row_of(f, e), &start, &end);
    struct txn_write *own = NULL;
    size_t n = 0;
    struct err ignored;
    bool given_up =
        !catalog_is_temp(e->link->child->id) && !txn_is_private(f->e.txn, o.start) &&
        txn_written(f->e.txn, o.start, o.end, f->e.row_mem, &own, &n, &ignored) == ST_OK;

    for (size_t i = 0; given_up && i < n; i++)
        given_up = own[i].deletes;
    buf_fini(&start);
    buf_fini(&end);
    return given_up;
}

void key_prefetch(struct foreign *f, const struct event *e)
{
    struct buf start = {0}, end = {0};
    struct txn_scan_options o;

    if (e->link->key->exclusion != NULL || is_given_up(f, e))
        return;
    o = key_scan(e->link->child, e->link->key, row_of(f, e), &start, &end);
    txn_prefetch_key(f->e.txn, o.start, TXN_LOCK_EXCLUSIVE); /* keys are fetched before spans */
    txn_prefetch_scan(f->e.txn, &o);
    buf_fini(&start);
    buf_fini(&end);
}

enum status key_is_shared(struct write_env *w, const struct index *ix, const struct datum *row,
                          bool *out, struct err *err)
{
    struct txn_scan *scan = NULL;
    struct buf start = {0}, end = {0};
    struct txn_scan_options o = key_scan(w->table, ix, row, &start, &end);
    struct bytes key, value;
    size_t n = 0;
    enum status st = ST_OK;

    *out = false;
    TRY(txn_lock_key(w->txn, o.start, TXN_LOCK_EXCLUSIVE, err));
    TRY(txn_scan_open(w->txn, &o, &scan, err));
    while (n < 2 && (st = txn_scan_next(scan, &key, &value, err)) == ST_OK)
        n++;
    *out = n == 2;
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status settle_key(struct foreign *f, const struct event *e, struct err *err)
{
    const struct link *l = e->link;
    struct write_env w = {.txn = f->e.txn,
                          .pool = f->e.pool,
                          .mem = f->e.row_mem,
                          .table = l->child,
                          .env = f->e.env};
    struct datum *row = row_of(f, e);
    bool shared;
    enum status st = ST_OK;

    if (l->key->exclusion != NULL)
        return exclusion_check(&w, l->key, row, EXCLUSION_WRITE, err);
    if (is_given_up(f, e))
        return ST_OK;
    TRY(key_is_shared(&w, l->key, row, &shared, err));
    if (shared)
        st = write_duplicate(&w, l->key, row, err);
out:
    return st;
}

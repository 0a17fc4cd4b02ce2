#include "sql/exec/exec_foreign_find.h"

#include <stdlib.h>

#include "base/check.h"
#include "sql/catalog/index_collations.h"
#include "sql/exec/exec_foreign_batch.h"
#include "sql/limits.h"
#include "txn/gateway/key_fence.h"
#include "txn/gateway/row_locks.h"

/* Spans */

/* Returns the position of a column in the foreign key, or l->n. */
static size_t key_position(const struct link *l, uint16_t column)
{
    size_t k = 0;

    while (k < l->n && l->columns[k] != column)
        k++;
    return k;
}

/* Counts the leading parts of the index that are columns of the foreign key, and are encoded as the
 * parent's columns are. */
static size_t usable_parts(const struct link *l, const struct index *ix)
{
    size_t n = 0;

    for (; n < ix->n_parts; n++) {
        size_t k = key_position(l, ix->parts[n].column);

        if (k == l->n || !same_key_code(l->child->columns[l->columns[k]].type,
                                        l->parent->columns[l->parent_columns[k]].type))
            break;
    }
    return n;
}

/* Without an index that begins with one of the columns the whole table is read. */
static const struct index *child_index(const struct link *l, size_t *out_parts)
{
    const struct index *best = &l->child->indexes[0];

    *out_parts = usable_parts(l, best);
    for (size_t i = 1; i < l->child->n_indexes; i++) {
        const struct index *ix = &l->child->indexes[i];
        bool usable = ix->state == INDEX_PUBLIC && !ix->partial && !index_is_stale(ix) &&
                      !index_merges_spellings(ix) && (!index_is_inverted(ix) || index_is_hash(ix));
        size_t n = usable ? usable_parts(l, ix) : 0;

        if (n > *out_parts) {
            best = ix;
            *out_parts = n;
        }
    }
    return best;
}

struct child_span child_span_of(struct foreign *f, const struct event *e, struct arena *mem)
{
    const struct link *l = e->link;
    uint64_t covered = 0;
    size_t n_parts;
    struct child_span span = {.index = child_index(l, &n_parts)};

    buf_reset(&f->key);
    row_put_start(&f->key, l->child, span.index);
    for (size_t i = 0; i < n_parts; i++) {
        size_t k = key_position(l, span.index->parts[i].column);

        row_put_next(&f->key, l->child, span.index, i, &e->values[k]);
        covered |= UINT64_C(1) << k;
    }
    span.exact = !index_is_hash(span.index) && (size_t)__builtin_popcountll(covered) == l->n;
    span.start = arena_copy(mem, buf_bytes(&f->key));
    ASSERT(key_prefix_end(&f->key));
    span.end = arena_copy(mem, buf_bytes(&f->key));
    return span;
}

/* Rows */

enum status referenced_key(struct foreign *f, const struct link *l, const struct datum *row,
                           const struct datum **out, struct err *err)
{
    struct datum *key = arena_alloc(f->e.row_mem, l->n * sizeof *key);
    enum status st = ST_OK;

    *out = NULL;
    for (size_t i = 0; i < l->n; i++) {
        const struct datum *v = &row[l->columns[i]];
        enum sql_type type = l->parent->columns[l->parent_columns[i]].type;

        if (v->null)
            return ST_OK;
        key[i] = *v;
        if (!same_key_code(v->type, type))
            TRY(cast_run(cast_find(v->type, type, CAST_IMPLICIT), f->e.env, v, f->e.row_mem,
                         &key[i], err));
        key[i].type = type;
    }
    *out = key;
out:
    return st;
}

int referenced_key_cmp(const struct link *l, const struct datum *a, const struct datum *b)
{
    int order = 0;

    for (size_t i = 0; order == 0 && i < l->n; i++)
        order = datum_cmp(&a[i], &b[i]);
    return order;
}

enum status child_decode(struct foreign *f, const struct link *l, const struct mvcc_item *item,
                         struct datum **out, struct err *err)
{
    const struct table *t = l->child;
    bool *all = arena_alloc(f->e.row_mem, t->n_columns);

    memset(all, true, t->n_columns);
    *out = arena_alloc(f->e.row_mem, t->n_columns * sizeof **out);
    return row_decode(t, &t->indexes[0], item->key, item->value, all, *out, f->e.row_mem, err);
}

static enum status get_rows(struct foreign *f, struct mvcc_item *items, size_t n,
                            enum txn_lock lock, struct err *err)
{
    enum status st = ST_OK;

    qsort(items, n, sizeof *items, items_by_key);
    for (size_t at = 0, got; at < n; at += got)
        TRY(txn_get_many(f->e.txn, &items[at], n - at, lock, f->e.row_mem, &got, err));
out:
    return st;
}

/* Reading a span */

/* Adds a row of a span that is not exact, unless it refers to nothing. */
static enum status add_row(struct child_reader *r, const struct mvcc_item *item, struct err *err)
{
    const struct link *l = r->link;
    const struct table *t = l->child;
    struct arena *mem = r->f->e.row_mem;
    struct datum *row = arena_alloc(mem, t->n_columns * sizeof *row);
    bool *want = arena_zalloc(mem, t->n_columns);
    const struct datum *key;
    enum status st = ST_OK;

    for (size_t i = 0; i < l->n; i++)
        want[l->columns[i]] = true;
    TRY(row_decode(t, &t->indexes[0], item->key, item->value, want, row, mem, err));
    TRY(referenced_key(r->f, l, row, &key, err));
    if (key != NULL)
        r->rows[r->n_rows++] =
            (struct candidate){arena_copy(mem, item->key), copy_row(key, l->n, mem)};
out:
    return st;
}

static enum status open_scan(struct child_reader *r, struct err *err)
{
    struct txn_scan_options o = {.start = r->span.start,
                                 .end = r->span.end,
                                 .lock = r->lock,
                                 .read_ahead = r->lock != TXN_LOCK_LOOSE};

    r->scanned = (struct scanned_index){r->link->child, r->span.index};
    row_keep_to_index(&o, &r->scanned);
    return txn_scan_open(r->f->e.txn, &o, &r->scan, err);
}

/* Reads the next entries. The rows that must be fetched to know their keys go to `unknown`. */
static enum status read_entries(struct child_reader *r, struct mvcc_item *unknown, size_t *io_n,
                                struct err *err)
{
    const struct foreign_env *e = &r->f->e;
    struct write_env w = {
        .txn = e->txn, .pool = e->pool, .mem = e->row_mem, .table = r->link->child, .env = e->env};
    const struct index *ix = r->span.index;
    enum status st = ST_OK;

    for (size_t i = 0; i < TXN_GETS_MAX; i++) {
        struct mvcc_item entry = {0};
        struct bytes row_key;

        TRY(txn_scan_next(r->scan, &entry.key, &entry.value, err));
        if (ix->primary && !r->span.exact) {
            TRY(add_row(r, &entry, err));
            continue;
        }
        if (ix->primary)
            row_key = arena_copy(w.mem, entry.key);
        else
            TRY(write_row_key_of_entry(&w, ix, entry.key, entry.value, &row_key, err));
        if (r->span.exact)
            r->rows[r->n_rows++] = (struct candidate){.row_key = row_key};
        else
            unknown[(*io_n)++] = (struct mvcc_item){.key = row_key};
    }
out:
    r->ended = st == ST_NOTFOUND;
    return r->ended ? ST_OK : st;
}

enum status child_reader_next(struct child_reader *r, struct err *err)
{
    struct txn *t = r->f->e.txn;
    const tstamp snapshot = txn_fence_read_at(t, r->ts != 0 ? r->ts : txn_moment(t));
    struct mvcc_item unknown[TXN_GETS_MAX];
    size_t n = 0;
    enum status st = ST_OK;

    arena_reset(r->f->e.row_mem);
    r->n_rows = 0;
    TRY(limit_time(r->f->e.env, err));
    if (r->scan == NULL)
        TRY(open_scan(r, err));
    TRY(read_entries(r, unknown, &n, err));
    TRY(get_rows(r->f, unknown, n, r->lock, err));
    for (size_t i = 0; i < n; i++) {
        if (unknown[i].found)
            TRY(add_row(r, &unknown[i], err));
    }
out:
    (void)txn_fence_read_at(t, snapshot); /* returns r->ts */
    return st;
}

void child_reader_close(struct child_reader *r)
{
    txn_scan_close(r->scan);
    r->scan = NULL;
}

/* Locking the children of one key */

struct search {
    struct foreign *f;
    const struct event *e;
    struct row_buffer *found; /* NULL: one child is enough, and its columns are not needed */
    size_t n_found;
    /* A row has changed since the snapshot. It may have another primary key now, which needs no
     * lock on the parent, so the search is repeated in a newer snapshot. */
    bool stale;
};

enum txn_lock child_lock(const struct event *e)
{
    bool deletes = event_action(e) == FK_CASCADE && e->fresh == NULL;

    return deletes && e->link->child->n_references > 0 ? TXN_LOCK_ROW_AND_KEY : TXN_LOCK_EXCLUSIVE;
}

/* Under REPEATABLE READ an action may change only rows that the transaction sees as they are. */
static enum status check_seen(const struct search *s, const struct mvcc_item *row, struct err *err)
{
    struct txn *t = s->f->e.txn;
    struct bytes then;
    enum status st;

    if (txn_isolation_of(t) != TXN_REPEATABLE_READ || row->ts <= txn_moment(t))
        return ST_OK;
    st = txn_get(t, row->key, TXN_LOCK_PLAIN, s->f->e.row_mem, &then, NULL, err);
    if (st == ST_NOTFOUND || (st == ST_OK && !bytes_eq(then, row->value)))
        return err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                       "could not serialize access due to concurrent update");
    return st;
}

static enum status take_row(struct search *s, const struct mvcc_item *item, struct err *err)
{
    const struct link *l = s->e->link;
    const struct datum *key = NULL;
    struct datum *row = NULL;
    enum status st = ST_OK;

    if (item->found) {
        TRY(child_decode(s->f, l, item, &row, err));
        TRY(referenced_key(s->f, l, row, &key, err));
    }
    if (key == NULL || referenced_key_cmp(l, key, s->e->values) != 0) {
        s->stale = true;
        return ST_OK;
    }
    s->n_found++;
    if (s->found != NULL) {
        TRY(check_seen(s, item, err));
        TRY(buffer_add(s->found, row, err));
    }
out:
    return st;
}

static enum status lock_rows(struct search *s, struct mvcc_item *items, size_t n, struct err *err)
{
    /* A child that is only looked for ends the statement, and so needs no lock. */
    enum txn_lock look = txn_can_await(s->f->e.txn) ? TXN_LOCK_AWAIT_DELETER : TXN_LOCK_SHARED;
    enum status st = ST_OK;

    TRY(get_rows(s->f, items, n, s->found != NULL ? child_lock(s->e) : look, err));
    for (size_t i = 0; i < n; i++)
        TRY(take_row(s, &items[i], err));
out:
    return st;
}

static bool must_repeat(const struct search *s, const struct child_reader *r)
{
    return s->stale && r->ts != 0 && txn_fence_is_behind(s->f->e.txn, r->ts);
}

/* Locks the rows of the reader that refer to the key, or as many as it takes to find one. */
static enum status lock_candidates(struct search *s, const struct child_reader *r, struct err *err)
{
    struct mvcc_item items[TXN_GETS_MAX];
    size_t n = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < r->n_rows; i++) {
        const struct candidate *c = &r->rows[i];

        if (c->key == NULL || referenced_key_cmp(r->link, c->key, s->e->values) == 0)
            items[n++] = (struct mvcc_item){.key = c->row_key};
    }
    if (s->found != NULL)
        return lock_rows(s, items, n, err);
    for (size_t i = 0; i < n && s->n_found == 0 && !must_repeat(s, r); i++)
        TRY(lock_rows(s, &items[i], 1, err));
out:
    return st;
}

static enum status search_once(struct search *s, struct child_reader *r, struct err *err)
{
    enum status st = ST_OK;

    r->ended = false;
    while (!r->ended && (s->found != NULL || (s->n_found == 0 && !must_repeat(s, r)))) {
        TRY(child_reader_next(r, err));
        TRY(lock_candidates(s, r, err));
    }
out:
    child_reader_close(r);
    return st;
}

static enum status restart(struct search *s, tstamp *io_ts, struct err *err)
{
    struct row_buffer *found = s->found;

    s->stale = false;
    s->n_found = 0;
    if (found != NULL) {
        buffer_clear(found);
        buffer_init_apart(found, s->f->e.spill, &s->f->found_mem, s->e->link->child->n_columns);
    }
    return txn_fence_advance(s->f->e.txn, io_ts, err);
}

/* Locks the rows that the batch has listed for the event. */
static enum status lock_listed(struct search *s, const struct child_list *list, struct err *err)
{
    struct mvcc_item items[CHILD_LIST_MAX];

    for (size_t i = 0; i < list->n; i++)
        items[i] = (struct mvcc_item){.key = list->row_keys[i]};
    return lock_rows(s, items, list->n, err);
}

static enum status search(struct search *s, struct err *err)
{
    struct foreign *f = s->f;
    const struct child_list *list = batch_take_children(f);
    struct child_reader r = {.f = f, .link = s->e->link, .ts = batch_ts(f)};
    enum status st = ST_OK;

    if (list != NULL) {
        TRY(lock_listed(s, list, err));
        if (!s->stale)
            return ST_OK;
    }
    r.span = child_span_of(f, s->e, &f->event_mem);
    r.lock = r.ts != 0 ? TXN_LOCK_LOOSE : s->found != NULL ? TXN_LOCK_EXCLUSIVE : TXN_LOCK_SHARED;
    do {
        if (s->stale)
            TRY(restart(s, &r.ts, err));
        TRY(search_once(s, &r, err));
    } while (must_repeat(s, &r));
    if (r.ts != 0)
        st = txn_fence_finish(f->e.txn, err);
out:
    return st;
}

enum status children_find(struct foreign *f, const struct event *e, struct row_buffer *out,
                          struct err *err)
{
    return search(&(struct search){.f = f, .e = e, .found = out}, err);
}

enum status children_exist(struct foreign *f, const struct event *e, bool *out, struct err *err)
{
    struct search s = {.f = f, .e = e};
    enum status st = search(&s, err);

    *out = s.n_found > 0;
    return st;
}

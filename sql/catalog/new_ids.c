#include "sql/catalog/new_ids.h"

#include "base/check.h"
#include "sql/catalog/row.h"
#include "txn/jobs/counter.h"

/*
 * A counter: table id -> as txn/jobs/counter.h has it. A note: the transaction's id, table id, index id -> format, and optionally a residency. What its key has before the table
 * id is the guard, under which nothing is ever written.
 */
enum { NOTE_FORMAT = 1 };

/* Counters. */

static void put_counter_key(struct buf *key, uint32_t table_id)
{
    catalog_system_prefix(key, CATALOG_TABLE_INDEX_IDS);
    key_put_id(key, table_id);
}

enum status new_ids_take(struct txn_space *s, const struct txn_patience *how, uint32_t table_id,
                         uint32_t least, uint32_t n, uint32_t *out_first, struct err *err)
{
    struct buf key = {0};
    uint64_t first;
    enum status st;

    put_counter_key(&key, table_id);
    st = counter_take_many(s, buf_bytes(&key), least, n, how, &first, err);
    if (st == ST_OK)
        *out_first = (uint32_t)first;
    buf_fini(&key);
    return st;
}

enum status new_ids_drop(struct txn *t, uint32_t table_id, struct err *err)
{
    struct buf key = {0};
    enum status st;

    put_counter_key(&key, table_id);
    st = txn_delete(t, buf_bytes(&key), err);
    buf_fini(&key);
    return st;
}

/* Notes. */

void new_ids_own(struct txn *t, uint32_t table_id, uint32_t index_id)
{
    static const uint8_t value[] = {NOTE_FORMAT};
    struct txn_id id = txn_id_of(t);
    struct buf start = {0}, end = {0}, note = {0};
    size_t guard_len;

    row_put_prefix(&start, table_id, index_id);
    row_put_prefix(&end, table_id, index_id);
    ASSERT(key_prefix_end(&end));
    catalog_system_prefix(&note, CATALOG_TABLE_AHEAD);
    key_put_int(&note, id.start, KEY_ASC);
    key_put_int(&note, id.gateway, KEY_ASC);
    key_put_int(&note, id.counter, KEY_ASC);
    guard_len = note.len;
    key_put_id(&note, table_id);
    key_put_id(&note, index_id);
    txn_make_private(t, &(struct txn_private){.start = buf_bytes(&start),
                                              .end = buf_bytes(&end),
                                              .note = buf_bytes(&note),
                                              .value = bytes_of(value, sizeof value),
                                              .guard = bytes_of(note.ptr, guard_len)});
    buf_fini(&start);
    buf_fini(&end);
    buf_fini(&note);
}

void new_ids_set_residency(struct txn *t, struct bytes start, struct bytes residency)
{
    struct buf value = {0};

    buf_put_u8(&value, NOTE_FORMAT);
    buf_put(&value, residency.ptr, residency.len);
    txn_set_private_note(t, start, buf_bytes(&value));
    buf_fini(&value);
}

static enum status read_note(struct bytes key, struct bytes value, struct ahead_note *out,
                             struct err *err)
{
    struct rd r = rd_of(key);

    for (int i = 0; i < 3; i++)
        (void)key_get_id(&r);
    for (int i = 0; i < 3; i++)
        (void)key_get_int(&r, KEY_ASC);
    out->key = key;
    out->guard = bytes_of(key.ptr, key.len - rd_left(&r));
    out->table_id = (uint32_t)key_get_id(&r);
    out->index_id = (uint32_t)key_get_id(&r);
    if (r.bad || out->index_id == 0 || value.len == 0 || value.ptr[0] != NOTE_FORMAT)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "the record of a bulk-load span is damaged or has an unknown format");
    out->residency = bytes_of(value.ptr + 1, value.len - 1);
    return ST_OK;
}

static void put_bounds(struct buf *start, struct buf *end, const struct ahead_query *q)
{
    if (q->guard.len > 0)
        buf_assign(end, q->guard);
    else
        catalog_system_prefix(end, CATALOG_TABLE_AHEAD);
    buf_assign(start, q->after.len > 0 ? q->after : buf_bytes(end));
    if (q->after.len > 0)
        ASSERT(key_prefix_end(start));
    ASSERT(key_prefix_end(end));
}

enum status new_ids_notes(struct txn *t, const struct ahead_query *q, struct arena *mem,
                          struct ahead_note **out, size_t *out_n, struct err *err)
{
    struct txn_scan_options o = {.lock = q->lock, .limit = q->n_max};
    struct ahead_note *notes = arena_alloc(mem, q->n_max * sizeof *notes);
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    size_t n = 0;
    enum status st;

    put_bounds(&start, &end, q);
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    TRY(txn_scan_open(t, &o, &scan, err));
    while (n < q->n_max && (st = txn_scan_next(scan, &key, &value, err)) == ST_OK)
        TRY(read_note(arena_copy(mem, key), arena_copy(mem, value), &notes[n++], err));
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    *out = notes;
    *out_n = n;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

/* The layout row holds its format and `old_end`. A settled span is a row whose key has the start
 * and whose value is the end. Settled spans neither overlap nor touch. */
#include "storage/mvcc/mvcc_layout.h"

#include "storage/mvcc/mvcc_int.h"

enum { LAYOUT_FORMAT = 1 };

/* Finds a bound above all stored user keys. It is the end of the last table, so that it keeps no
 * row's key after that row is erased. */
static enum status find_old_end(struct engine_cursor *c, struct buf *out, struct err *err)
{
    struct mvcc_version v;
    enum status st;

    TRY(engine_seek_before(c, bytes_of(NULL, 0), err));
    if (engine_key(c).ptr[0] == 0x00)
        return ST_OK;
    TRY(mvcc_version(c, &v, err));
    buf_assign(out, mvcc_table_prefix(v.key));
    if (out->len == 0 || !key_prefix_end(out))
        mvcc_after(out, v.key);
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status load_layout(struct bytes row, struct buf *out_old_end, struct err *err)
{
    if (row.len == 0 || row.ptr[0] != LAYOUT_FORMAT)
        return err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                       "the store's record of its row layout is damaged");
    buf_assign(out_old_end, bytes_of(row.ptr + 1, row.len - 1));
    return ST_OK;
}

/* The row is committed before the first head, so a checkpoint that has a head has the row. */
static enum status load_or_create(struct engine *e, struct buf *out_old_end, struct err *err)
{
    struct engine_cursor *c = NULL;
    struct engine_txn *x = NULL;
    struct buf key = {0}, row = {0};
    enum status st;

    buf_reset(out_old_end);
    mvcc_region_key(&key, MVCC_REGION_LAYOUT, bytes_of(NULL, 0));
    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    st = engine_find(c, buf_bytes(&key), err);
    if (st != ST_NOTFOUND) {
        st = st == ST_OK ? load_layout(engine_value(c), out_old_end, err) : st;
        goto out;
    }
    TRY(find_old_end(c, out_old_end, err));
    buf_put_u8(&row, LAYOUT_FORMAT);
    buf_put(&row, out_old_end->ptr, out_old_end->len);
    TRY(engine_begin(e, &x, err));
    TRY(engine_put(x, ENGINE_DATA, buf_bytes(&key), buf_bytes(&row), err));
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
out:
    engine_abort(x);
    engine_cursor_close(c);
    buf_fini(&key);
    buf_fini(&row);
    return st;
}

enum status mvcc_enable_heads(struct engine *e, struct err *err)
{
    enum status st = ST_OK;

    pthread_rwlock_wrlock(&e->layout.lock);
    if (!mvcc_has_heads(e))
        st = load_or_create(e, &e->layout.old_end, err);
    if (st == ST_OK)
        atomic_store(&e->layout.has_heads, true);
    pthread_rwlock_unlock(&e->layout.lock);
    return st;
}

bool mvcc_has_heads(struct engine *e)
{
    return atomic_load(&e->layout.has_heads);
}

/* Completes a move of the cursor. ST_NOTFOUND: it has not reached a settled span. */
static enum status read_settled(struct engine_cursor *c, enum status moved, struct arena *mem,
                                struct key_span *out)
{
    if (moved != ST_OK)
        return moved;
    if (!mvcc_in_region(engine_key(c), MVCC_REGION_SETTLED))
        return ST_NOTFOUND;
    out->start =
        arena_copy(mem, bytes_of(c->key.ptr + MVCC_REGION_LEN, c->key.len - MVCC_REGION_LEN));
    out->end = arena_copy(mem, engine_value(c));
    return ST_OK;
}

enum status mvcc_find_unsettled(struct engine_cursor *c, struct key_span span, struct arena *mem,
                                struct mvcc_unsettled *out, struct err *err)
{
    struct bytes old_end, joined_start = span.start;
    struct key_span before = {0}, next = {0};
    struct buf key = {0};
    enum status st;

    if (!mvcc_has_heads(c->e)) {
        *out = (struct mvcc_unsettled){.span = span};
        return key_span_is_empty(span) ? ST_NOTFOUND : ST_OK;
    }
    old_end = buf_bytes(&c->e->layout.old_end);
    if (bytes_cmp(span.start, old_end) >= 0)
        return ST_NOTFOUND;
    mvcc_region_key(&key, MVCC_REGION_SETTLED, span.start);
    buf_put_u8(&key, 0x00);
    st = read_settled(c, engine_seek_before(c, buf_bytes(&key), err), mem, &before);
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    st = read_settled(c, engine_seek(c, buf_bytes(&key), err), mem, &next);
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    if (bytes_cmp(before.end, span.start) >= 0) {
        joined_start = before.start;
        span.start = before.end;
    }
    span.end = key_end_min(key_end_min(span.end, old_end), next.start);
    *out = (struct mvcc_unsettled){span, joined_start, next.start, next.end};
    st = key_span_is_empty(span) ? ST_NOTFOUND : ST_OK;
out:
    buf_fini(&key);
    return st;
}

enum status mvcc_settle(struct engine_txn *x, const struct mvcc_unsettled *part, struct bytes end,
                        struct err *err)
{
    struct buf key = {0};
    enum status st;

    ASSERT(part->joined_start.len > 0 && bytes_cmp(part->span.start, end) < 0);
    if (bytes_eq(end, part->next_start)) {
        mvcc_region_key(&key, MVCC_REGION_SETTLED, end);
        TRY(engine_delete(x, ENGINE_DATA, buf_bytes(&key), err));
        end = part->next_end;
    }
    mvcc_region_key(&key, MVCC_REGION_SETTLED, part->joined_start);
    st = engine_put(x, ENGINE_DATA, buf_bytes(&key), end, err);
out:
    buf_fini(&key);
    return st;
}

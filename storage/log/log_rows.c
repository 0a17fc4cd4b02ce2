#include "storage/log/log_rows.h"

#include "base/check.h"

bool log_rows_next(struct rd *r, struct row_write *out)
{
    size_t key_len, value_len;

    if (rd_left(r) == 0)
        return false;
    *out = (struct row_write){0};
    key_len = rd_u8(r);
    if (key_len == 0) {
        out->group = rd_u64(r);
        out->from = rd_u64(r);
        out->to = rd_u64(r);
        return !r->bad;
    }
    value_len = rd_u32(r);
    out->key = rd_raw(r, key_len);
    out->value = rd_raw(r, value_len);
    if (out->key.len >= GROUP_KEY_LEN)
        out->group = be64_get(out->key.ptr + 1);
    if (out->key.len == ENTRY_KEY_LEN)
        out->from = out->to = be64_get(out->key.ptr + GROUP_KEY_LEN);
    return !r->bad;
}

void log_rows_add(struct buf *rows, struct bytes key, struct bytes value)
{
    ASSERT(key.len > 0 && key.len <= ENTRY_KEY_LEN);
    buf_put_u8(rows, (uint8_t)key.len);
    buf_put_u32(rows, (uint32_t)value.len);
    buf_put(rows, key.ptr, key.len);
    buf_put(rows, value.ptr, value.len);
}

enum status log_table_get(struct engine *e, const struct row_key *key, struct buf *out,
                          struct err *err)
{
    struct engine_cursor *c = NULL;
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_LOG, &c, err));
    TRY(engine_seek(c, key_bytes(key), err));
    if (!bytes_eq(engine_key(c), key_bytes(key))) {
        st = ST_NOTFOUND;
        goto out;
    }
    buf_assign(out, engine_value(c));
out:
    engine_cursor_close(c);
    return st;
}

enum status log_table_put(struct engine *e, const struct row_key *key, struct bytes value,
                          enum engine_sync sync, struct err *err)
{
    struct engine_txn *x = NULL;
    enum status st;

    TRY(engine_begin(e, &x, err));
    TRY(engine_put(x, ENGINE_LOG, key_bytes(key), value, err));
    st = engine_commit(x, sync, err);
    x = NULL;
out:
    engine_abort(x);
    return st;
}

static enum status apply(struct engine_txn *x, const struct row_write *w, struct err *err)
{
    enum status st = ST_OK;

    if (w->key.len > 0)
        return engine_put(x, ENGINE_LOG, w->key, w->value, err);
    for (slot_no slot = w->from; slot <= w->to; slot++) {
        struct row_key key = entry_key(w->group, slot);

        TRY(engine_delete(x, ENGINE_LOG, key_bytes(&key), err));
    }
out:
    return st;
}

enum status log_table_write(struct engine *e, struct bytes rows, struct err *err)
{
    struct engine_txn *x = NULL;
    struct rd r = rd_of(rows);
    struct row_write w;
    enum status st;

    TRY(engine_begin(e, &x, err));
    while (log_rows_next(&r, &w))
        TRY(apply(x, &w, err));
    ASSERT(!r.bad); /* this process has built it */
    st = engine_commit(x, ENGINE_SYNC, err);
    x = NULL;
out:
    engine_abort(x);
    return st;
}

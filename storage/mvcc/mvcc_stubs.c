/* An entry's key is the region, the row's key, 0x00 and the value's id. Its value is the stub. */
#include "storage/mvcc/mvcc_stubs.h"

#include "storage/engine/engine_edit.h"
#include "storage/mvcc/mvcc_int.h"

enum { ID_SUFFIX = 1 + sizeof(uint64_t) };

static void put_entry(struct buf *entry, struct buf *value, struct bytes key,
                      struct large_stub stub)
{
    mvcc_region_key(entry, MVCC_REGION_STUBS, key);
    buf_put_u8(entry, 0x00);
    be64_put(buf_extend(entry, sizeof stub.id), stub.id);
    large_put_stub(value, stub);
}

enum status mvcc_list_stub(struct engine_editor *ed, struct bytes key, struct large_stub stub,
                           struct err *err)
{
    struct buf entry = {0}, value = {0};
    enum status st;

    put_entry(&entry, &value, key, stub);
    st = engine_edit_put(ed->c, buf_bytes(&entry), buf_bytes(&value), err);
    buf_fini(&entry);
    buf_fini(&value);
    return st;
}

/* Returns ST_NOTFOUND unless the entry exists and has at least this length. */
static enum status find_covering(struct engine *e, struct bytes entry, size_t len, struct err *err)
{
    struct engine_cursor *c = NULL;
    enum status st;

    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    TRY(engine_find(c, entry, err));
    if (large_kind_of(engine_value(c)) != LARGE_STUB || large_get_stub(engine_value(c)).len < len)
        st = ST_NOTFOUND;
out:
    engine_cursor_close(c);
    return st;
}

enum status mvcc_list_piece(struct engine *e, struct bytes key, struct bytes value, struct err *err)
{
    const struct large_stub stub = large_stub_through(key, value);
    struct buf entry = {0}, listed = {0};
    struct engine_txn *x = NULL;
    enum status st;

    if (stub.len == 0)
        return ST_OK;
    put_entry(&entry, &listed, large_owner_of(key), stub);
    st = find_covering(e, buf_bytes(&entry), stub.len, err);
    if (st != ST_NOTFOUND)
        goto out;
    TRY(engine_begin(e, &x, err));
    TRY(engine_put(x, ENGINE_DATA, buf_bytes(&entry), buf_bytes(&listed), err));
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
out:
    engine_abort(x);
    buf_fini(&entry);
    buf_fini(&listed);
    return st;
}

enum status mvcc_next_stub(struct engine *e, struct replaced_stub *io, struct err *err)
{
    struct engine_cursor *c = NULL;
    enum status st;

    if (io->entry.len == 0)
        mvcc_region_key(&io->entry, MVCC_REGION_STUBS, bytes_of(NULL, 0));
    else
        buf_put_u8(&io->entry, 0x00);
    TRY(engine_cursor_open(e, ENGINE_DATA, &c, err));
    TRY(engine_seek(c, buf_bytes(&io->entry), err));
    if (!mvcc_in_region(engine_key(c), MVCC_REGION_STUBS))
        TRY(ST_NOTFOUND);
    if (engine_key(c).len <= MVCC_REGION_LEN + ID_SUFFIX ||
        large_kind_of(engine_value(c)) != LARGE_STUB)
        TRY(err_set(err, ST_FATAL, SQLSTATE_DATA_CORRUPTED,
                    "the store's list of replaced large values is damaged"));
    buf_assign(&io->entry, engine_key(c));
    io->key =
        bytes_of(io->entry.ptr + MVCC_REGION_LEN, io->entry.len - MVCC_REGION_LEN - ID_SUFFIX);
    io->stub = large_get_stub(engine_value(c));
out:
    engine_cursor_close(c);
    return st;
}

enum status mvcc_unlist_stub(struct engine *e, const struct replaced_stub *s, struct err *err)
{
    struct engine_txn *x = NULL;
    enum status st;

    TRY(engine_begin(e, &x, err));
    TRY(engine_delete(x, ENGINE_DATA, buf_bytes(&s->entry), err));
    st = engine_commit(x, ENGINE_NOSYNC, err);
    x = NULL;
out:
    engine_abort(x);
    return st;
}

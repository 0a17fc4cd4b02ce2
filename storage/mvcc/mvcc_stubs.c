/* An entry's key is the region, the row's key, 0x00 and the value's id. Its value is the stub. */
#include "storage/mvcc/mvcc_stubs.h"

#include "storage/engine/engine_edit.h"
#include "storage/mvcc/mvcc_int.h"

enum { ID_SUFFIX = 1 + sizeof(uint64_t) };

enum status mvcc_list_stub(struct engine_editor *ed, struct bytes key, struct large_stub stub,
                           struct err *err)
{
    struct buf entry = {0}, value = {0};
    enum status st;

    mvcc_region_key(&entry, MVCC_REGION_STUBS, key);
    buf_put_u8(&entry, 0x00);
    be64_put(buf_extend(&entry, sizeof stub.id), stub.id);
    large_put_stub(&value, stub);
    st = engine_edit_put(ed->c, buf_bytes(&entry), buf_bytes(&value), err);
    buf_fini(&entry);
    buf_fini(&value);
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

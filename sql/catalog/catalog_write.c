/* What a schema change writes: descriptors, the history that is kept, and dropped keys. */
#include "base/check.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/snapshot.h"

enum status catalog_put_table(struct txn *t, const struct table *table, struct err *err)
{
    struct object o = object_of_table(table);

    return catalog_put_object(t, &o, err);
}

enum status catalog_put_object(struct txn *t, const struct object *o, struct err *err)
{
    struct buf key = {0}, value = {0};
    enum status st;

    catalog_object_key(&key, o->id);
    object_encode(&value, o);
    st = txn_put(t, buf_bytes(&key), buf_bytes(&value), err);
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

enum status catalog_delete(struct txn *t, uint32_t id, struct err *err)
{
    struct buf key = {0};
    enum status st;

    catalog_object_key(&key, id);
    st = txn_delete(t, buf_bytes(&key), err);
    buf_fini(&key);
    return st;
}

/* Ids of a database, from the first one to the last. */
static enum status keep_ids(struct txn *t, uint32_t database, uint32_t first, uint32_t last,
                            int64_t ns, struct err *err)
{
    struct buf start = {0}, end = {0};
    enum status st;

    key_put_id(&start, database);
    key_put_id(&start, first);
    key_put_id(&end, database);
    key_put_id(&end, last);
    ASSERT(key_prefix_end(&end));
    st = txn_keep_history(t, buf_bytes(&start), buf_bytes(&end), ns, err);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status catalog_keep(struct txn *t, uint32_t table_id, int64_t history_ns, struct err *err)
{
    enum status st;

    TRY(keep_ids(t, CATALOG_USER_DATABASE, table_id, table_id == 0 ? UINT32_MAX : table_id,
                 history_ns, err));
    TRY(keep_ids(t, CATALOG_DATABASE, CATALOG_TABLE_OBJECTS, CATALOG_TABLE_META, TXN_KEEP_LONGEST,
                 err));
out:
    return st;
}

enum status catalog_forget(struct txn *t, uint32_t table_id, uint32_t index_id, struct err *err)
{
    struct buf start = {0}, end = {0};
    enum status st;

    key_put_id(&start, catalog_is_temp(table_id) ? CATALOG_LOCAL_DATABASE : CATALOG_USER_DATABASE);
    key_put_id(&start, table_id);
    if (index_id != 0)
        key_put_id(&start, index_id);
    buf_put(&end, start.ptr, start.len);
    ASSERT(key_prefix_end(&end));
    st = (catalog_is_temp(table_id) ? txn_clear_local : txn_forget_range)(t, buf_bytes(&start),
                                                                          buf_bytes(&end), err);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status catalog_forget_old(struct txn *t, enum txn_lock lock, struct err *err)
{
    struct txn_scan_options opts = {.lock = lock, .limit = 1};
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    struct rd r;
    int64_t table_id, index_id;
    enum status st;

    catalog_system_prefix(&start, CATALOG_TABLE_GARBAGE);
    catalog_system_prefix(&end, CATALOG_TABLE_GARBAGE);
    ASSERT(key_prefix_end(&end));
    opts.start = buf_bytes(&start);
    opts.end = buf_bytes(&end);
    TRY(txn_scan_open(t, &opts, &scan, err));
    TRY(txn_scan_next(scan, &key, &value, err));
    if (lock == TXN_LOCK_NONE)
        goto out;
    r = rd_of(bytes_of(key.ptr + start.len, key.len - start.len));
    table_id = key_get_int(&r, KEY_ASC);
    index_id = key_get_int(&r, KEY_ASC);
    buf_assign(&start, key); /* the scan's, until the next call */
    TRY(catalog_forget(t, (uint32_t)table_id, (uint32_t)index_id, err));
    TRY(txn_delete(t, buf_bytes(&start), err));
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

#include "sql/catalog/oversized.h"

#include "sql/catalog/row.h"
#include "txn/admin/version.h"

/* The mark is an empty row that follows the table's counter of index ids. Returns false if the
 * table cannot have one. Rows from before FEATURE_LARGE_VALUES are far below today's limit. */
static bool put_key(struct buf *key, const struct txn *t, uint32_t table_id)
{
    catalog_system_prefix(key, CATALOG_TABLE_INDEX_IDS);
    key_put_id(key, table_id);
    key_put_id(key, 0);
    return !catalog_is_temp(table_id) && version_allows(txn_version(t), FEATURE_LARGE_VALUES);
}

enum status oversized_mark(struct txn *t, uint32_t table_id, struct err *err)
{
    struct buf key = {0};
    enum status st =
        put_key(&key, t, table_id) ? txn_put(t, buf_bytes(&key), bytes_str(""), err) : ST_OK;

    buf_fini(&key);
    return st;
}

enum status oversized_is_marked(struct txn *t, uint32_t table_id, struct arena *mem, bool *out,
                                struct err *err)
{
    struct buf key = {0};
    struct bytes value;
    enum status st = put_key(&key, t, table_id)
                         ? txn_get(t, buf_bytes(&key), TXN_LOCK_SHARED, mem, &value, NULL, err)
                         : ST_NOTFOUND;

    buf_fini(&key);
    *out = st == ST_OK;
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status oversized_is_marking(struct txn *t, uint32_t table_id, struct arena *mem, bool *out,
                                 struct err *err)
{
    struct buf key = {0};
    struct txn_write *writes;
    size_t n = 0;
    enum status st = ST_OK;

    if (put_key(&key, t, table_id)) {
        buf_put_u8(&key, 0); /* this is the next key */
        TRY(txn_written(t, bytes_of(key.ptr, key.len - 1), buf_bytes(&key), mem, &writes, &n, err));
    }
    *out = n > 0 && !writes[0].deletes;
out:
    buf_fini(&key);
    return st;
}

enum status oversized_forget(struct txn *t, uint32_t table_id, struct err *err)
{
    struct buf key = {0};
    enum status st = put_key(&key, t, table_id) ? txn_delete(t, buf_bytes(&key), err) : ST_OK;

    buf_fini(&key);
    return st;
}

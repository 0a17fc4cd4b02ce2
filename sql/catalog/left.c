#include "sql/catalog/left.h"

#include <string.h>

#include "base/check.h"
#include "sql/catalog/catalog.h"

enum { LEFT_FORMAT = 1 };

enum status left_put(struct txn *t, struct bytes start, struct bytes end, struct err *err)
{
    struct buf key = {0}, value = {0};
    enum status st;

    catalog_system_prefix(&key, CATALOG_TABLE_LEFT);
    buf_put(&key, start.ptr, start.len);
    buf_put_u8(&value, LEFT_FORMAT);
    buf_put(&value, end.ptr, end.len);
    st = txn_put(t, buf_bytes(&key), buf_bytes(&value), err);
    buf_fini(&key);
    buf_fini(&value);
    return st;
}

enum status left_delete(struct txn *t, struct bytes start, struct err *err)
{
    struct buf key = {0};
    enum status st;

    catalog_system_prefix(&key, CATALOG_TABLE_LEFT);
    buf_put(&key, start.ptr, start.len);
    st = txn_delete(t, buf_bytes(&key), err);
    buf_fini(&key);
    return st;
}

static struct left_range *grow(struct left_range *items, size_t n, struct arena *mem)
{
    struct left_range *grown;

    if (n > 0 && (n & (n - 1)) != 0) /* there is room up to the next power of two */
        return items;
    grown = arena_alloc(mem, (n == 0 ? 1 : 2 * n) * sizeof *grown);
    if (n > 0)
        memcpy(grown, items, n * sizeof *grown);
    return grown;
}

enum status left_list(struct txn *t, struct arena *mem, struct left_range **out, size_t *out_n,
                      struct err *err)
{
    struct txn_scan_options o = {.lock = TXN_LOCK_NONE};
    struct buf start = {0}, end = {0};
    struct left_range *items = NULL;
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    size_t n = 0;
    enum status st = ST_OK;

    catalog_system_prefix(&start, CATALOG_TABLE_LEFT);
    catalog_system_prefix(&end, CATALOG_TABLE_LEFT);
    ASSERT(key_prefix_end(&end));
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    TRY(txn_scan_open(t, &o, &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        if (value.len < 2 || value.ptr[0] != LEFT_FORMAT) {
            st = err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                         "a note of a dropped table is damaged or of an unknown format");
            goto out;
        }
        items = grow(items, n, mem);
        items[n++] =
            (struct left_range){arena_copy(mem, bytes_of(key.ptr + start.len, key.len - start.len)),
                                arena_copy(mem, bytes_of(value.ptr + 1, value.len - 1))};
    }
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    *out = items;
    *out_n = n;
out:
    txn_scan_close(scan);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

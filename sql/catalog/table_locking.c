#include "sql/catalog/table_locking.h"

#include "base/check.h"
#include "sql/catalog/partition.h"
#include "sql/catalog/row.h"
#include "txn/gateway/row_locks.h"

void table_locks_add(struct table_lock_list *l, struct table_lock lock)
{
    for (size_t i = l->n; i-- > 0;)
        if (table_lock_covers(l->items[i], lock))
            return;
    *ARRAY_PUSH(l) = lock;
}

void table_locks_add_tree(struct table_lock_list *l, const struct catalog *c,
                          struct table_lock lock)
{
    const struct table *t = catalog_table_by_id(c, lock.table);

    table_locks_add(l, lock);
    for (size_t i = 0; t != NULL && t->partitioning != NULL && i < t->partitioning->n; i++)
        table_locks_add_tree(l, c, (struct table_lock){t->partitioning->items[i].table, lock.mode});
}

static bool reject_row(void *arg, struct bytes key, struct bytes value)
{
    (void)arg, (void)key, (void)value;
    return false;
}

static bool skip_range(void *arg, struct bytes key, struct buf *out_start, struct buf *out_end)
{
    const struct txn_scan_options *range = arg;

    (void)key;
    buf_put(out_start, range->start.ptr, range->start.len);
    buf_put(out_end, range->end.ptr, range->end.len);
    return true;
}

/* The scan wants none of the keys. */
static enum status lock_range(struct txn *txn, struct bytes prefix, enum txn_lock lock,
                              bool admits_lockers, struct err *err)
{
    struct txn_scan_options range = {.start = prefix,
                                     .lock = lock,
                                     .filter = reject_row,
                                     .skip = skip_range,
                                     .read_ahead = true};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    struct buf end = {0};
    enum status st;

    buf_put(&end, prefix.ptr, prefix.len);
    ASSERT(key_prefix_end(&end));
    range.end = buf_bytes(&end);
    range.filter_arg = &range;
    st = txn_scan_open(txn, &range, &scan, err);
    if (st == ST_OK && admits_lockers)
        txn_scan_admit_lockers(scan);
    while (st == ST_OK)
        st = txn_scan_next(scan, &key, &value, err);
    txn_scan_close(scan);
    buf_fini(&end);
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status table_lock_prefix(struct txn *txn, struct bytes prefix, enum txn_lock lock,
                              struct err *err)
{
    return lock_range(txn, prefix, lock, false, err);
}

enum status table_lock_rows(struct txn *txn, const struct table *t, enum txn_lock lock,
                            struct err *err)
{
    struct buf prefix = {0};
    enum status st;

    row_put_start(&prefix, t, &t->indexes[0]);
    st = lock_range(txn, buf_bytes(&prefix), lock, lock == TXN_LOCK_SHARED, err);
    buf_fini(&prefix);
    return st;
}

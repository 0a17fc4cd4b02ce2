/* txn_get_written() in a memspace, which collects nothing: a test sets the horizon. */
#include "tests/unit/sql/memspace.h"
#include "txn/gateway/bulk_reads.h"

struct memspace_written memspace_written;

enum status txn_get_written(struct txn *t, struct mvcc_item *items, size_t n, tstamp since,
                            enum txn_written_locks locks, struct arena *mem, struct err *err)
{
    (void)locks;
    memspace_written.n_calls++;
    if (since < memspace_written.horizon) {
        memspace_written.n_refused++;
        return err_set(err, ST_REJECT, SQLSTATE_SNAPSHOT_TOO_OLD,
                       "the read timestamp is older than the retained history");
    }
    for (struct mvcc_item *item = items; item < items + n; item++) {
        enum status st =
            txn_get(t, item->key, MEMSPACE_WITH_TOMBSTONES, mem, &item->value, &item->ts, err);

        if (st != ST_OK && st != ST_NOTFOUND)
            return st;
        item->found = st == ST_OK;
    }
    return ST_OK;
}

#include "sql/ddl/index_refill.h"

#include "base/array.h"
#include "sql/catalog/row.h"
#include "sql/ddl/ddl_chunk.h"
#include "sql/ddl/index_settings.h"

enum { ENTRIES_MAX = 100000, ENTRIES_BYTES_MAX = 32 * 1024 * 1024 };

static enum status delete_entries(struct txn *txn, const struct table *t, const struct index *ix,
                                  struct arena *mem, struct err *err)
{
    struct txn_scan_options o = {.lock = TXN_LOCK_SHARED};
    struct scanned_index scanned = {t, ix};
    struct buf start = {0}, end = {0};
    struct txn_scan *scan = NULL;
    struct {
        ARRAY_OF(struct bytes)
    } keys = {0};
    struct bytes key, value;
    size_t n_bytes = 0;
    enum status st;

    row_put_range(&start, &end, t, ix);
    row_keep_to_index(&o, &scanned);
    o.start = buf_bytes(&start);
    o.end = buf_bytes(&end);
    TRY(txn_scan_open(txn, &o, &scan, err));
    while ((st = txn_scan_next(scan, &key, &value, err)) == ST_OK) {
        n_bytes += key.len + value.len;
        if (keys.n == ENTRIES_MAX || n_bytes > ENTRIES_BYTES_MAX)
            TRY(err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                        "index \"%s\" is too large to be rebuilt in place", ix->name));
        *ARRAY_PUSH(&keys) = arena_copy(mem, key);
    }
    TRY(st == ST_NOTFOUND ? ST_OK : st);
    txn_scan_close(scan);
    scan = NULL;
    for (size_t i = 0; i < keys.n; i++)
        TRY(txn_delete(txn, keys.items[i], err));
out:
    txn_scan_close(scan);
    ARRAY_FINI(&keys);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status index_refill(const struct refill_options *o, const struct table *t,
                         const struct index *ix, struct err *err)
{
    struct buf start = {0}, end = {0};
    struct arena mem, row_mem;
    struct chunk k = {.mem = &row_mem,
                      .txn = o->txn,
                      .catalog = o->catalog,
                      .database = o->database,
                      .guests = o->guests,
                      .lender = o->lender,
                      .limits = {.cancel = o->cancel}};
    enum status st;

    arena_init(&mem, 0);
    arena_init(&row_mem, 0);
    TRY(delete_entries(o->txn, t, ix, &mem, err));
    TRY(chunk_init(&k, t, ix, NULL, index_settings_of(o->catalog, t, ix, &mem), &mem, err));
    k.bytes_max = SIZE_MAX;
    row_put_range(&start, &end, t, &t->indexes[0]);
    TRY(chunk_fill_rows(&k, buf_bytes(&start), buf_bytes(&end), SIZE_MAX, err));
out:
    chunk_fini(&k);
    arena_fini(&row_mem);
    arena_fini(&mem);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

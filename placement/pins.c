#include "placement/pins.h"

#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/check.h"
#include "base/keycodec.h"
#include "base/system_tables.h"

enum {
    ROW_FORMAT = 1,
    /* Of either border, in the key of a row. The row has them whole. */
    BORDER_BYTES = 256
};

static void put_table(struct buf *out, uint32_t table)
{
    key_put_id(out, SYSTEM_DATABASE);
    key_put_id(out, table);
}

static void put_border(struct buf *out, struct bytes border)
{
    buf_put_bytes(out, bytes_of(border.ptr, border.len < BORDER_BYTES ? border.len : BORDER_BYTES));
}

/* Both borders are in the key, so that nothing has to be read, and a narrower pin does not replace a wider one. */
enum status pins_add(struct txn *t, struct key_span range, struct err *err)
{
    struct buf key = {0}, row = {0};
    enum status st;

    put_table(&key, TABLE_PINS);
    put_border(&key, range.start);
    put_border(&key, range.end);
    buf_put_u8(&row, ROW_FORMAT);
    key_span_put(&row, range);
    txn_frees_room(t); /* replicas may be moved because a disk is full */
    st = txn_put(t, buf_bytes(&key), buf_bytes(&row), err);
    buf_fini(&key);
    buf_fini(&row);
    return st;
}

static enum status scan_open(struct txn *t, enum txn_lock lock, struct txn_scan **out,
                             struct err *err)
{
    struct buf start = {0}, end = {0};
    enum status st;

    put_table(&start, TABLE_PINS);
    put_table(&end, TABLE_PINS + 1);
    st = txn_scan_open(t,
                       &(struct txn_scan_options){
                           .start = buf_bytes(&start), .end = buf_bytes(&end), .lock = lock},
                       out, err);
    buf_fini(&start);
    buf_fini(&end);
    return st;
}

enum status pins_clear(struct txn *t, struct err *err)
{
    struct txn_scan *scan = NULL;
    struct bytes key, row;
    enum status st;

    TRY(scan_open(t, TXN_LOCK_EXCLUSIVE, &scan, err));
    while ((st = txn_scan_next(scan, &key, &row, err)) == ST_OK)
        TRY(txn_delete(t, key, err));
    st = st == ST_NOTFOUND ? ST_OK : st;
out:
    txn_scan_close(scan);
    return st;
}

static enum status read_row(struct bytes row, struct arena *mem, struct key_span *out,
                            struct err *err)
{
    struct rd r = rd_of(arena_copy(mem, row));
    uint8_t format = rd_u8(&r);

    *out = key_span_read(&r);
    if (r.bad || format != ROW_FORMAT)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "a manual placement record is damaged or has an unknown format");
    return ST_OK;
}

enum status pins_list(struct txn *t, struct arena *mem, struct key_span **out, size_t *out_n,
                      struct err *err)
{
    struct txn_scan *scan = NULL;
    struct key_span *all = NULL;
    struct bytes key, row;
    size_t n = 0, cap = 0;
    enum status st;

    TRY(scan_open(t, TXN_LOCK_NONE, &scan, err));
    while ((st = txn_scan_next(scan, &key, &row, err)) == ST_OK) {
        all = array_reserve(all, &cap, n + 1, sizeof *all);
        TRY(read_row(row, mem, &all[n++], err));
    }
    if (st != ST_NOTFOUND)
        goto out;
    st = ST_OK;
    *out_n = key_spans_unite(all, n);
    *out = arena_alloc(mem, (*out_n + 1) * sizeof **out);
    if (n > 0)
        memcpy(*out, all, *out_n * sizeof **out);
out:
    txn_scan_close(scan);
    free(all);
    return st;
}

#include "txn/gateway/amend.h"

#include "txn/gateway/large.h"
#include "txn/space_int.h"

enum { SLICE_BYTES = 64 * 1024, SLICE_ROWS = 256 };

struct amendment {
    struct txn *t;
    struct key_span span;
    txn_amend_fn *fn;
    void *arg;
    struct buf value;
};

static enum status amend(struct amendment *a, struct record_write w, struct err *err)
{
    buf_reset(&a->value);
    if (w.tombstone || !a->fn(a->arg, w.key, w.value, &a->value))
        return ST_OK;
    w.value = buf_bytes(&a->value);
    return txn_buffer(a->t, &w, err);
}

/* All rows of a bulk-load span are own writes, but most have left the buffer. */
static enum status amend_private(struct amendment *a, struct err *err)
{
    const struct txn_scan_options o = {
        .start = a->span.start, .end = a->span.end, .newest = true, .lock = TXN_LOCK_PLAIN};
    struct txn_scan *scan = NULL;
    struct record_write w = {0};
    enum status st = txn_scan_open(a->t, &o, &scan, err);

    while (st == ST_OK && (st = txn_scan_next(scan, &w.key, &w.value, err)) == ST_OK)
        st = amend(a, w, err);
    txn_scan_close(scan);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status amend_buffered(struct amendment *a, struct err *err)
{
    struct buf from = {0};
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    buf_assign(&from, a->span.start);
    for (bool more = a->t->has_writes; more; arena_reset(&mem)) {
        struct record_write *rows;
        size_t n, i;

        TRY(wbuf_slice(&a->t->writes, buf_bytes(&from), SLICE_BYTES, SLICE_ROWS, &mem, &rows, &n,
                       err));
        for (i = 0; i < n && bytes_cmp(rows[i].key, a->span.end) < 0; i++) {
            if (large_is_own_piece(a->t, rows[i].key))
                continue;
            TRY(large_join_own(a->t, rows[i].key, &rows[i].value, &mem, err));
            TRY(amend(a, rows[i], err));
        }
        more = n > 0 && i == n;
        if (more) {
            buf_assign(&from, rows[n - 1].key);
            buf_put_u8(&from, 0);
        }
    }
out:
    buf_fini(&from);
    arena_fini(&mem);
    return st;
}

enum status txn_amend(struct txn *t, struct key_span span, txn_amend_fn *fn, void *arg,
                      struct err *err)
{
    struct amendment a = {t, span, fn, arg, {0}};
    const bool had_slack = t->has_slack;
    enum status st;

    t->has_slack = true;
    st = txn_is_private(t, span.start) ? amend_private(&a, err) : amend_buffered(&a, err);
    t->has_slack = had_slack;
    buf_fini(&a.value);
    return st;
}

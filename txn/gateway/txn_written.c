/* Lists the writes of a transaction in a span. */
#include "storage/mvcc/mvcc_changes.h"
#include "txn/gateway/large.h"
#include "txn/space_int.h"

enum status txn_written(struct txn *t, struct bytes start, struct bytes end, struct arena *mem,
                        struct txn_write **out, size_t *out_n, struct err *err)
{
    enum { SLICE = 64 };
    struct buf from = {0}, all = {0};
    enum status st = ST_OK;
    bool more = t->has_writes;

    buf_assign(&from, start);
    for (size_t want = 2; more; want = SLICE) { /* many spans hold one write */
        struct record_write *rows;
        size_t n, i;

        TRY(wbuf_slice(&t->writes, buf_bytes(&from), 64 * 1024, want, mem, &rows, &n, err));
        for (i = 0; i < n && bytes_cmp(rows[i].key, end) < 0; i++) {
            struct txn_write w = {rows[i].key, rows[i].value, rows[i].tombstone};

            if (mvcc_note_is_step(rows[i].moved) || large_is_own_piece(t, w.key))
                continue;
            TRY(large_join_own(t, w.key, &w.value, mem, err));
            buf_put(&all, &w, sizeof w);
        }
        more = n > 0 && i == n;
        if (more) {
            buf_assign(&from, rows[n - 1].key);
            buf_put_u8(&from, 0);
        }
    }
    *out_n = all.len / sizeof **out;
    *out = arena_alloc(mem, all.len + 1);
    if (all.len > 0)
        memcpy(*out, all.ptr, all.len);
out:
    buf_fini(&from);
    buf_fini(&all);
    return st;
}

#include "txn/admin/dropped_spans.h"

enum status dropped_spans_read(struct txn *t, struct arena *mem, struct dropped_spans *out,
                               struct err *err)
{
    for (size_t n_max = 64;; n_max *= 4) {
        enum status st = txn_forgotten(t, TXN_LOCK_NONE, n_max, mem, &out->items, &out->n, err);

        if (st != ST_OK || out->n < n_max)
            return st;
    }
}

bool dropped_spans_next(const struct dropped_spans *spans, struct bytes start, struct bytes *io_end)
{
    bool is_live = true;

    for (size_t i = 0; i < spans->n; i++) {
        const struct txn_note *span = &spans->items[i];
        bool has_begun = bytes_cmp(span->start, start) <= 0;
        struct bytes boundary = has_begun ? span->end : span->start;

        if (bytes_cmp(boundary, start) <= 0)
            continue;
        is_live &= !has_begun;
        if (io_end->len == 0 || bytes_cmp(boundary, *io_end) < 0)
            *io_end = boundary;
    }
    return is_live;
}

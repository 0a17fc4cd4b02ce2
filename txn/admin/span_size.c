#include "txn/admin/span_size.h"

#include "storage/tablet/span_share.h"
#include "txn/admin/admin.h"
#include "txn/space_int.h"

/* Counts the current rows, and stops above max_bytes. */
static enum status count_rows(struct txn_space *s, const struct txn_scan_options *span,
                              const struct txn_patience *how, uint64_t max_bytes, uint64_t *out,
                              struct err *err)
{
    struct txn_options opts = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how->deadline_mono_ns, .cancel = how->cancel};
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    struct txn *t = NULL;
    enum status st;

    *out = 0;
    TRY(txn_begin(s, &opts, &t, err));
    txn_in_background(t);
    TRY(txn_scan_open(t, span, &scan, err));
    while (*out <= max_bytes && (st = txn_scan_next(scan, &key, &value, err)) == ST_OK)
        *out += key.len + value.len;
out:
    txn_scan_close(scan);
    txn_free(t);
    return st == ST_NOTFOUND ? ST_OK : st;
}

/* Returns the fraction of the tablet's bytes that lie in the span; negative if it is unknown. */
static double share_of(struct txn_space *s, const struct txn_tablet *tablet,
                       const struct txn_scan_options *span)
{
    struct group *g = store_group(s->o.store, tablet->group);

    if (!tablet->measured)
        return -1;
    if (bytes_eq(span->start, tablet->start) && bytes_eq(span->end, tablet->end))
        return 1;
    if (g == NULL || !group_is_member(g))
        return -1;
    return tablet_span_share(group_tablet(g), span->start, span->end);
}

static enum status add_tablet(struct txn_space *s, const struct txn_tablet *tablet,
                              const struct txn_scan_options *span, const struct txn_patience *how,
                              uint64_t *io_bytes, struct err *err)
{
    double share = share_of(s, tablet, span);
    uint64_t estimate = share < 0 ? 0 : (uint64_t)(share * (double)tablet->bytes), counted = 0;
    /* A whole large tablet is only checked for being empty. */
    bool is_large = share >= 1 && estimate > SPAN_SIZE_EXACT_BYTES;
    uint64_t max_bytes = share < 0 ? UINT64_MAX : is_large ? 0 : SPAN_SIZE_EXACT_BYTES;
    enum status st = count_rows(s, span, how, max_bytes, &counted, err);

    if (st == ST_OK && counted > max_bytes && estimate > counted)
        counted = estimate;
    else if (st == ST_OK && counted > max_bytes) /* the estimate lags behind recent writes */
        st = count_rows(s, span, how, UINT64_MAX, &counted, err);
    if (st == ST_OK)
        *io_bytes += counted;
    return st;
}

enum status txn_span_size(struct txn_space *s, struct bytes start, struct bytes end,
                          const struct txn_patience *how, uint64_t *io_bytes, struct err *err)
{
    struct txn_scan_options span = {.end = start};
    struct txn_tablet tablet;
    struct arena mem;
    enum status st = ST_OK;

    arena_init(&mem, 0);
    while (bytes_cmp(span.end, end) < 0) {
        span.start = span.end;
        TRY(txn_tablet_at(s, span.start, how, &mem, &tablet, err));
        span.end = tablet.end.len > 0 && bytes_cmp(tablet.end, end) < 0 ? tablet.end : end;
        TRY(add_tablet(s, &tablet, &span, how, io_bytes, err));
    }
out:
    arena_fini(&mem);
    return st;
}

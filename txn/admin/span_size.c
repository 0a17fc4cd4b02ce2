#include "txn/admin/span_size.h"

#include "base/clock.h"
#include "storage/tablet/span_share.h"
#include "txn/admin/admin.h"
#include "txn/admin/distance.h"
#include "txn/space_int.h"

enum { SNAPSHOT_MS = 500, SNAPSHOT_ROUND_TRIPS = 8 }; /* how long one snapshot is used */

struct measurement {
    struct txn_space *space;
    const struct txn_patience *how;
    struct txn *snapshot; /* owned; NULL before the first span */
    int64_t renew_mono;
    struct txn_tablet tablet; /* the last one looked up, in mem; group 0: none */
    struct arena mem;
};

/* A snapshot is renewed now and then, because a table's history may be short. */
static enum status renew_snapshot(struct measurement *m, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY,
                               .deadline_mono_ns = m->how->deadline_mono_ns,
                               .cancel = m->how->cancel};
    enum status st = ST_OK;

    if (m->snapshot != NULL && space_mono(m->space) < m->renew_mono)
        return ST_OK;
    txn_free(m->snapshot);
    m->snapshot = NULL;
    TRY(txn_begin(m->space, &opts, &m->snapshot, err));
    txn_in_background(m->snapshot);
    m->renew_mono = space_mono(m->space) + SNAPSHOT_MS * (int64_t)NS_PER_MS +
                    SNAPSHOT_ROUND_TRIPS * txn_farthest_rtt_ns(m->space);
out:
    return st;
}

/* Counts the current rows, and stops above max_bytes. */
static enum status count_rows(struct measurement *m, const struct txn_scan_options *span,
                              uint64_t max_bytes, uint64_t *out, struct err *err)
{
    struct txn_scan *scan = NULL;
    struct bytes key, value;
    enum status st;

    *out = 0;
    TRY(renew_snapshot(m, err));
    TRY(txn_scan_open(m->snapshot, span, &scan, err));
    while (*out <= max_bytes && (st = txn_scan_next(scan, &key, &value, err)) == ST_OK)
        *out += key.len + value.len;
out:
    txn_scan_close(scan);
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

static enum status add_tablet(struct measurement *m, const struct txn_scan_options *span,
                              uint64_t *io_bytes, struct err *err)
{
    const struct txn_tablet *tablet = &m->tablet;
    double share = share_of(m->space, tablet, span);
    uint64_t estimate = share < 0 ? 0 : (uint64_t)(share * (double)tablet->bytes), counted = 0;
    /* A whole large tablet is only checked for being empty. */
    bool is_large = share >= 1 && estimate > SPAN_SIZE_EXACT_BYTES;
    uint64_t max_bytes = share < 0 ? UINT64_MAX : is_large ? 0 : SPAN_SIZE_EXACT_BYTES;
    enum status st = count_rows(m, span, max_bytes, &counted, err);

    if (st == ST_OK && counted > max_bytes && estimate > counted)
        counted = estimate;
    else if (st == ST_OK && counted > max_bytes) /* the estimate lags behind recent writes */
        st = count_rows(m, span, UINT64_MAX, &counted, err);
    if (st == ST_OK)
        *io_bytes += counted;
    return st;
}

static enum status find_tablet(struct measurement *m, struct bytes key, struct err *err)
{
    const struct txn_tablet *t = &m->tablet;

    if (t->group != 0 && key_span_contains(KEY_SPAN_OF(t), key))
        return ST_OK;
    return txn_tablet_at(m->space, key, m->how, &m->mem, &m->tablet, err);
}

enum status txn_span_size(struct txn_space *s, const struct key_span *spans, size_t n,
                          const struct txn_patience *how, uint64_t *io_bytes, struct err *err)
{
    struct measurement m = {.space = s, .how = how};
    enum status st = ST_OK;

    arena_init(&m.mem, 0);
    for (const struct key_span *whole = spans; whole < spans + n; whole++) {
        struct txn_scan_options part = {.end = whole->start};

        for (bool more = !key_span_is_empty(*whole); more;
             more = key_end_below(part.end, whole->end)) {
            part.start = part.end;
            TRY(find_tablet(&m, part.start, err));
            part.end = key_end_min(m.tablet.end, whole->end);
            TRY(add_tablet(&m, &part, io_bytes, err));
        }
    }
out:
    txn_free(m.snapshot);
    arena_fini(&m.mem);
    return st;
}

#include "txn/rpc/request_batch.h"

#include "txn/gateway/collector.h"
#include "txn/range/leader_int.h"

enum { SCANS_VERSIONS_MAX = 4 * REQUEST_SIFT_ROWS }; /* examined for one answer */

static bool has_room(const struct answer *a, uint64_t versions_before)
{
    return a->row_bytes < REQUEST_SLICE_BYTES && a->n_rows < REQUEST_SIFT_ROWS &&
           a->seen.n_versions - versions_before < SCANS_VERSIONS_MAX;
}

enum status request_run_scans(struct leader *l, struct request *rq, struct answer *a,
                              struct leader_wait *w, struct err *err)
{
    const uint64_t versions_before = a->seen.n_versions;
    struct collector c;
    struct leader_scan scan = {
        .limit = rq->limit, .max_rows = rq->max_rows, .row = collector_row, .arg = &c};
    enum status st = ST_OK;

    collector_open(&c, rq, a);
    for (size_t i = 0; i < rq->n_spans; i++) {
        struct bytes resume;
        bool done;

        scan.start = rq->spans[i].start;
        scan.end = rq->spans[i].end;
        if (i > 0 && !(range_holds(leader_range(l), scan.start) && has_room(a, versions_before)))
            break;
        if (rq->mode == 0)
            st = leader_scan_at(l, &scan, rq->t, w, a->mem, &done, &resume, &a->seen, err);
        else
            st = leader_locked_scan(l, &rq->ref, &scan, (enum lock_mode)rq->mode, w, a->mem, &done,
                                    &resume, &a->seen, err);
        if (st != ST_OK || w->parked)
            break;
        answer_add(a, bytes_of(NULL, 0), 0, done ? bytes_of(NULL, 0) : resume);
    }
    collector_close(&c);
    a->done = true;
    return st;
}

enum status request_run_lock_keys(struct leader *l, struct request *rq, struct answer *a,
                                  struct leader_wait *w, struct err *err)
{
    struct buf point = {0};
    size_t n = 0;
    enum status st = ST_OK;

    for (; n < rq->n_items && range_holds(leader_range(l), rq->items[n].key); n++) {
        buf_assign(&point, rq->items[n].key);
        buf_put_u8(&point, 0x00); /* see leader_locking.keys */
        TRY(leader_lock(l, &rq->ref, buf_bytes(&point), bytes_of(NULL, 0), LOCK_EXCLUSIVE, w, err));
        if (w->parked)
            goto out;
    }
    if (n == 0) {
        st = leader_moved(l, w, err);
        goto out;
    }
    leader_lock_mu(l);
    a->ts = l->ts.used;
    leader_unlock_mu(l);
    a->n_got = n;
    st = leader_stands(l, &rq->ref, err);
out:
    buf_fini(&point);
    return st;
}

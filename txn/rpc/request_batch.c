#include "txn/rpc/request_batch.h"

#include "base/mutant.h"
#include "txn/gateway/collector.h"
#include "txn/range/leader_int.h"

enum { SCANS_VERSIONS_MAX = 4 * REQUEST_SIFT_ROWS }; /* examined for one answer */
enum { SPAN_KEYS_MIN = 64 };                         /* fewer keys are locked one by one */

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

/* One lock on their span is far cheaper than one for each key. It is never waited for, because
 * other transactions may hold keys between them for long. *out_n is 0 if nothing was locked. */
static enum status try_lock_span(struct leader *l, struct request *rq, struct leader_wait *w,
                                 size_t *out_n, struct err *err)
{
    struct bytes start = rq->items[0].key;
    struct buf end = {0};
    struct ltxn *x;
    size_t n = 0;
    enum status st;

    *out_n = 0;
    while (n < rq->n_items && range_holds(leader_range(l), rq->items[n].key))
        n++;
    if (n < SPAN_KEYS_MIN || rq->mode == REQUEST_WRITTEN_KEYS)
        return ST_OK;
    buf_assign(&end, rq->items[n - 1].key);
    buf_put_u8(&end, 0);
    leader_begin(w);
    leader_lock_mu(l);
    st = leader_find_locked(l, &rq->ref, &x, err);
    if (st == ST_OK && lock_is_free(l->locks, &x->owner, start, buf_bytes(&end), LOCK_EXCLUSIVE)) {
        x->blind = false;
        st = leader_acquire_locked(l, x, start, buf_bytes(&end), LOCK_EXCLUSIVE, w, err);
        *out_n = n;
    }
    leader_unlock_mu(l);
    buf_fini(&end);
    return st;
}

/* The key is locked, and has just been read as missing. */
static enum status find_tombstone(struct leader *l, struct mvcc_item *io, struct arena *mem,
                                  struct err *err)
{
    struct mvcc_read seen = {0};
    enum status st =
        mvcc_get(l->o.engine, io->key, TSTAMP_MAX, mem, &io->value, &io->ts, &seen, err);

    if (st != ST_NOTFOUND)
        return st;
    *io = (struct mvcc_item){.key = io->key, .found = seen.newest != 0, .ts = seen.newest};
    return ST_OK;
}

enum status request_run_written(struct leader *l, struct request *rq, struct answer *a,
                                struct leader_wait *w, struct err *err)
{
    const struct leader_locking how = {.mode = LOCK_EXCLUSIVE};
    size_t n_locked;
    enum status st;

    TRY(try_lock_span(l, rq, w, &n_locked, err));
    if (n_locked == 0)
        TRY(leader_locked_gets(l, &rq->ref, rq->items, rq->n_items, how, w, a->mem, &a->n_got,
                               &a->seen, err));
    else if (!w->parked)
        TRY(leader_newest_of(l, rq->items, n_locked, w, a->mem, &a->n_got, &a->seen, err));
    if (w->parked)
        goto out;
    for (size_t i = 0; a->seen.newest != 0 && i < a->n_got; i++) /* V4 */
        if (!rq->items[i].found && !MUTATED(written_keys_lack_tombstones))
            TRY(find_tombstone(l, &rq->items[i], a->mem, err));
    /* M9: after the reads, because the horizon rises before a tombstone goes. */
    if (!MUTATED(written_keys_ignore_horizon))
        TRY(leader_check_items(l, rq->t, rq->items, a->n_got, err));
    st = leader_stands(l, &rq->ref, err);
out:
    return st;
}

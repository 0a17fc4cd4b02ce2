#include <stdlib.h>

#include "base/admission.h"
#include "base/check.h"
#include "txn/gateway/collector.h"
#include "txn/gateway/idle_tablets.h"
#include "txn/gateway/large.h"
#include "txn/gateway/ordered_fan_out.h"
#include "txn/gateway/private.h"
#include "txn/gateway/read_ahead.h"
#include "txn/gateway/remote_slices.h"
#include "txn/gateway/row_locks.h"
#include "txn/gateway/txn_fan_out.h"
#include "txn/key_slack.h"
#include "txn/space_int.h"

enum { HOPS_MIN = 2 }; /* slices in a row that end at another node's tablet, before a fan-out */
enum { WAKE_GROWTH = 16 };

/* Above every key: a key begins with the code of an id, which is never all ones. */
static const uint8_t ALL_ONES[] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};

struct txn_scan {
    struct txn *owner;
    /* Reads the committed rows: the owner; in a private range a read-only transaction that the scan owns, NULL before the first slice. */
    struct txn *t;
    enum txn_lock lock;
    int mode;         /* of the slice: whoever has begun without locks may have to take them */
    uint8_t promises; /* enum lock_promise */
    bool reverse;
    bool (*filter)(void *arg, struct bytes key, struct bytes value);
    void *filter_arg;
    mvcc_skip_fn *skip;
    struct bytes (*filter_packed)(void *arg);  /* NULL once a leader does not know it */
    struct bytes (*reducer_packed)(void *arg); /* NULL once no more summaries are asked for */
    bool may_read_ahead;
    bool is_long;     /* its first slice has not answered it */
    bool is_costly;   /* a tablet took more than one slice, or a message */
    bool may_fan_out; /* it has not decided yet */
    bool may_hop;     /* a run of small tablets may start a fan-out */
    bool reads_all;   /* the caller does not expect to stop early */
    unsigned n_hops;  /* the last slices that have ended where another node's tablet begins */
    size_t n_woken;   /* tablets, when it last met an idle one on this node */
    struct read_ahead ahead;
    struct remote_slices *remote; /* owned, or NULL */
    uint64_t limit;               /* of a skip scan: what is left of it, at least 1 */
    uint32_t slice_rows;
    /* Committed rows, a slice at a time. */
    struct buf start, end; /* what is not fetched yet */
    struct arena mem;      /* of the slice */
    struct op op;
    size_t next_row;
    bool done; /* no slice is left */
    /* Own writes, as they were when the scan was opened. */
    bool overlaid;
    struct wbuf *writes;
    uint64_t held;           /* what wbuf_scan_begin returned */
    bool has_own, own_taken; /* own.row comes next; it was handed out, and the one behind it does */
    struct wbuf_reader own;
    struct buf low, high; /* the whole range */
    struct arena large;   /* the last row, if that is a large value */
};

static struct bytes upper(const struct buf *end)
{
    return end->len == 0 ? bytes_of(ALL_ONES, sizeof ALL_ONES) : buf_bytes(end);
}

/* st: how the reader came to its row. Own writes outside the range do not count. */
static enum status clip_own(struct txn_scan *sc, enum status st)
{
    struct bytes key = sc->own.row.key;

    sc->own_taken = false;
    sc->has_own = st == ST_OK && (sc->reverse ? bytes_cmp(key, buf_bytes(&sc->low)) >= 0
                                              : bytes_cmp(key, upper(&sc->high)) < 0);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status first_own(struct txn_scan *sc, uint64_t seq, struct err *err)
{
    struct bytes from = sc->reverse ? upper(&sc->high) : buf_bytes(&sc->low);

    sc->own.limit = buf_bytes(sc->reverse ? &sc->low : &sc->high);
    return clip_own(sc, wbuf_read_from(sc->writes, &sc->own, from, sc->reverse, seq, err));
}

static enum status next_own(struct txn_scan *sc, struct err *err)
{
    return clip_own(sc, wbuf_read_next(sc->writes, &sc->own, err));
}

/* The own writes that the scan sees, as they are now or as the view in use has them. */
static enum status overlay(struct txn_scan *sc, bool local, bool newest, struct err *err)
{
    const struct txn *t = sc->owner;
    uint64_t seq;

    sc->writes = local ? &t->local->w : &sc->owner->writes;
    sc->held = seq = wbuf_scan_begin(sc->writes);
    sc->overlaid = true;
    if (t->view != 0 && !newest)
        seq = local ? local_seen(t->local, t->local_view) : t->view - 1;
    return first_own(sc, seq, err);
}

/* T28. A summary would count rows that own writes hide, and hide keys that an attempt after a failure is to lock (txn_take_wanted). */
static void allow_parallel(struct txn_scan *sc, const struct txn_scan_options *o)
{
    const struct txn *t = sc->owner;
    bool wants_keys = t->mode == TXN_READ_WRITE && t->isolation == TXN_SERIALIZABLE &&
                      t->lockless && t->wants != NULL && t->wants->n > 0;

    sc->may_hop = sc->t == t && o->start.len > 0 && o->end.len > 0;
    if (sc->t != t || o->reverse || o->limit != 0)
        return;
    sc->reads_all = o->read_ahead;
    sc->may_read_ahead = o->read_ahead && o->end.len > 0 && t->s->lane_pool != NULL;
    /* T23: the nearest replicas serve a read of the past, not the leaders. */
    sc->may_fan_out = o->read_ahead && o->end.len > 0 && !t->past;
    sc->reducer_packed = sc->has_own || wants_keys ? NULL : o->reducer_packed;
}

enum status txn_scan_open(struct txn *t, const struct txn_scan_options *o, struct txn_scan **out,
                          struct err *err)
{
    bool local = local_has(t->local, o->start);
    struct txn_scan *sc = NULL;
    enum status st;

    TRY(txn_usable(t, err));
    if (o->start.len > TXN_KEY_WITH_SLACK_MAX + MVCC_SUFFIX ||
        o->end.len > TXN_KEY_WITH_SLACK_MAX + MVCC_SUFFIX) {
        st = err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                     "a scan bound exceeds the limit of %d bytes", TXN_KEY_MAX);
        goto out;
    }
    sc = xcalloc(1, sizeof *sc);
    sc->owner = t;
    sc->t = txn_is_private(t, o->start) ? NULL : t;
    sc->lock = o->lock;
    sc->reverse = o->reverse;
    sc->filter = o->filter;
    sc->filter_arg = o->filter_arg;
    sc->skip = o->skip;
    sc->filter_packed = o->filter_packed;
    sc->limit = o->limit;
    sc->slice_rows =
        o->limit > 0 && o->limit < REQUEST_SLICE_ROWS ? (uint32_t)o->limit : REQUEST_SLICE_ROWS;
    sc->done = o->end.len > 0 && bytes_cmp(o->start, o->end) >= 0;
    arena_init(&sc->mem, 0);
    arena_init(&sc->large, 0);
    buf_put(&sc->start, o->start.ptr, o->start.len);
    buf_put(&sc->end, o->end.ptr, o->end.len);
    buf_put(&sc->low, o->start.ptr, o->start.len);
    buf_put(&sc->high, o->end.ptr, o->end.len);
    if ((local || t->has_writes) && !sc->done)
        TRY(overlay(sc, local, o->newest, err));
    sc->done |= local; /* there is nothing below them */
    allow_parallel(sc, o);
    *out = sc;
out:
    if (st != ST_OK)
        txn_scan_close(sc);
    return st;
}

tstamp txn_scan_row_ts(const struct txn_scan *sc)
{
    ASSERT(sc->own_taken || sc->next_row > 0);
    return sc->own_taken ? 0 : sc->op.a.rows[sc->next_row - 1].ts;
}

size_t txn_scan_bytes(const struct txn_scan *sc)
{
    return sizeof *sc + arena_capacity(&sc->mem) + arena_capacity(&sc->large) +
           sc->op.a.cap_rows * sizeof *sc->op.a.rows + sc->ahead.n_lanes * READ_AHEAD_BYTES +
           remote_slices_bytes(sc->remote);
}

static void drop_read_ahead(struct txn_scan *sc)
{
    read_ahead_fini(&sc->ahead);
    remote_slices_close(sc->remote);
    sc->remote = NULL;
    sc->may_fan_out = false;
}

void txn_scan_stop_read_ahead(struct txn_scan *sc)
{
    drop_read_ahead(sc);
    sc->may_read_ahead = sc->may_hop = false;
    sc->n_hops = 0;
}

void txn_scan_close(struct txn_scan *sc)
{
    if (sc == NULL)
        return;
    if (sc->overlaid)
        wbuf_scan_end(sc->writes, sc->held);
    if (sc->t != sc->owner)
        txn_free(sc->t);
    drop_read_ahead(sc);
    wbuf_reader_fini(&sc->own);
    answer_fini(&sc->op.a);
    arena_fini(&sc->mem);
    arena_fini(&sc->large);
    buf_fini(&sc->start);
    buf_fini(&sc->end);
    buf_fini(&sc->low);
    buf_fini(&sc->high);
    free(sc);
}

/* Slices. */

/* As far as its tablet goes. ST_RETRY: it takes a request. */
static enum status slice_from_replica(struct txn_scan *sc, struct group *g, struct bytes from,
                                      struct collector *c, struct err *err)
{
    struct txn *t = sc->t;
    uint64_t epoch = tablet_epoch(group_tablet(g));
    struct bytes start = from, end = buf_bytes(&sc->end);
    bool some = range_cut(tablet_range(group_tablet(g)), &start, &end);
    struct mvcc_slice slice = {.start = start,
                               .end = end,
                               .reverse = sc->reverse,
                               .t = t->read_ts,
                               .max_rows = collector_max_rows(c),
                               .max_ns = txn_slice_ns(t->s->o.hand),
                               .row = collector_row,
                               .arg = c,
                               .skip = collector_skip(c)};
    struct answer *a = &sc->op.a;
    enum status st;

    if (!some) { /* its border has moved since it was found: look again */
        a->done = false;
        a->resume = arena_copy(&sc->mem, sc->reverse ? buf_bytes(&sc->end) : from);
        return ST_OK;
    }
    TRY(tablet_expose(group_tablet(g), t->read_ts, sc->reverse, &slice.start, &slice.end, &sc->mem,
                      err));
    start = slice.start;
    end = slice.end;
    TRY(mvcc_scan(t->s->engine, &slice, &sc->mem, &a->done, &a->resume, &t->seen, err));
    if (!txn_replica_read_is_valid(t, g, epoch, start, end))
        return ST_RETRY;
    if (a->done &&
        !bytes_eq(sc->reverse ? start : end, buf_bytes(sc->reverse ? &sc->start : &sc->end))) {
        a->done = false;
        a->resume = sc->reverse ? start : end;
    }
out:
    return st;
}

/* No engine cursor is open here, so the pin of admit_and_fetch() can be lifted. */
static void check_between_slices(const struct txn_scan *sc)
{
    if (sc->t->s->admission == NULL)
        return;
    admission_unpin();
    admission_check();
    admission_pin();
}

/* A summary goes on over slices as long as the same replica can be read: a merge may have brought keys that it has not got so far. */
static enum status read_replica(struct txn_scan *sc, struct group *g, struct err *err)
{
    struct answer *a = &sc->op.a;
    struct bytes from = buf_bytes(&sc->start);
    struct collector c;
    enum status st;

    txn_tell_meter(sc->t, group_number(g), 0);
    collector_open(&c, &sc->op.rq, a);
    while ((st = slice_from_replica(sc, g, from, &c, err)) == ST_OK &&
           collector_goes_on(&c, tablet_range(group_tablet(g)))) {
        check_between_slices(sc);
        if (space_applied_at(sc->t->s, a->resume, buf_bytes(&sc->end), false, sc->t->read_ts) != g)
            break;
        from = a->resume;
    }
    collector_close(&c);
    return st;
}

void txn_scan_admit_lockers(struct txn_scan *sc)
{
    ASSERT(sc->lock == TXN_LOCK_SHARED);
    if (sc->owner->mode == TXN_READ_WRITE && sc->t == sc->owner && txn_has_lock_terms(sc->owner))
        sc->promises = LOCK_ADMITS_LOCKERS;
}

/* The answer's rows keep their room from slice to slice. */
static void begin_slice(struct txn_scan *sc)
{
    struct answer kept = sc->op.a;

    arena_reset(&sc->mem);
    sc->mode = txn_lock_mode(sc->t, sc->lock);
    txn_op_init(sc->t, &sc->op, REQUEST_SCAN, sc->mode);
    sc->op.rq.ref.terms.promises = sc->promises;
    sc->op.a = (struct answer){.mem = &sc->mem, .rows = kept.rows, .cap_rows = kept.cap_rows};
    sc->next_row = 0;
}

/* As far as the slice has come. */
static enum status note_slice(struct txn_scan *sc, struct err *err)
{
    const struct answer *a = &sc->op.a;
    struct bytes start = buf_bytes(&sc->start), end = upper(&sc->end);

    if (!a->done && sc->reverse)
        start = a->resume;
    else if (!a->done)
        end = a->resume;
    return sc->mode != 0 || (sc->lock == TXN_LOCK_LOOSE && !sc->t->records_reads) ||
                   bytes_eq(start, end)
               ? ST_OK
               : txn_note_read(sc->t, (struct key_span){start, end}, sc->lock, err);
}

/* Rows of a slice that was read without locks. */
static enum status take_wanted(struct txn_scan *sc, struct err *err)
{
    const struct answer *a = &sc->op.a;
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && sc->mode == 0 && i < a->n_rows; i++)
        if (a->rows[i].key.len > 0)
            st = txn_take_wanted(sc->t, a->rows[i].key, sc->lock, err);
    return st;
}

static void fill_request(struct txn_scan *sc)
{
    struct request *rq = &sc->op.rq;

    rq->start = buf_bytes(&sc->start);
    rq->end = buf_bytes(&sc->end);
    rq->reverse = sc->reverse;
    rq->limit = sc->limit;
    rq->max_rows = sc->slice_rows;
    rq->filter = sc->filter;
    rq->filter_arg = sc->filter_arg;
    rq->skip = sc->skip;
    rq->filter_packed = sc->filter_packed;
    rq->reducers = sc->t->s->o.reducers;
    if (sc->is_long && sc->reducer_packed != NULL)
        rq->reducer = sc->reducer_packed(sc->filter_arg);
    if (sc->is_long)
        request_widen_scan(rq);
}

static void open_fan_out(struct txn_scan *sc)
{
    const struct key_span rest = {buf_bytes(&sc->start), buf_bytes(&sc->end)};
    struct admission_claim claim;

    sc->remote = remote_slices_open(sc->t, rest, sc->reads_all ? REMOTE_ALL : REMOTE_GROWING);
    if (sc->remote != NULL && sc->t->s->admission != NULL && !admission_claim_helper(&claim))
        drop_read_ahead(sc); /* throttled work stays on its own thread */
    sc->is_long |= sc->remote != NULL;
    sc->n_hops += sc->n_hops == HOPS_MIN; /* this run gets no second fan-out */
}

/* An aggregate asks all nodes from its first slice on. A scan for rows waits until that has not
 * answered it, and leaves large tablets to the lanes if they can read a replica here. */
static void consider_fan_out(struct txn_scan *sc)
{
    struct key_span rest = {buf_bytes(&sc->start), buf_bytes(&sc->end)};
    struct route route;

    if (sc->reducer_packed == NULL && !sc->is_long)
        return;
    sc->may_fan_out = false;
    if (sc->reducer_packed == NULL) {
        route = routes_find(&sc->t->s->routes, rest.start, false, &sc->mem);
        if (route.here && !bytes_eq(route.range.start, rest.start))
            return;
    }
    open_fan_out(sc);
}

static bool has_read_ahead(struct txn_scan *sc, const struct read_ahead_scan *rest)
{
    bool has_lanes = sc->may_read_ahead && sc->is_costly && sc->mode == 0;

    if (has_lanes && read_ahead_take(&sc->ahead, sc->t, rest->start, &sc->op.a))
        return true;
    if (has_lanes)
        read_ahead_extend(&sc->ahead, sc->t, rest);
    return sc->remote != NULL && remote_slices_take(sc->remote, rest, &sc->op.a);
}

static struct read_ahead_scan rest_of(const struct txn_scan *sc)
{
    const struct request *rq = &sc->op.rq;

    return (struct read_ahead_scan){.start = rq->start,
                                    .end = rq->end,
                                    .reducer = rq->reducer,
                                    .filter_packed = rq->filter_packed,
                                    .filter_arg = rq->filter_arg,
                                    .skips = rq->skip != NULL,
                                    .only_here = sc->remote != NULL};
}

/* True: a lane or another node has read the slice. Its rows are filtered here as those from another node are. */
static bool take_read_ahead(struct txn_scan *sc)
{
    const struct request *rq = &sc->op.rq;
    const struct read_ahead_scan rest = rest_of(sc);
    struct answer *a = &sc->op.a;
    size_t kept = 0;

    if (!has_read_ahead(sc, &rest))
        return false;
    a->done = bytes_eq(a->resume, sc->reverse ? rq->start : rq->end);
    for (size_t i = 0; i < a->n_rows; i++) {
        const struct request_row *row = &a->rows[i];

        if (row->key.len == 0 || large_passes(sc->filter, sc->filter_arg, row->key, row->value))
            a->rows[kept++] = *row;
    }
    a->n_rows = kept;
    return true;
}

/* A scan that may stop early must not lock what it would not have read. A schema change cannot
 * release locks, but it has excluded the writers of its table, so their order does not matter. */
static enum status lock_ahead(struct txn_scan *sc, struct err *err)
{
    const struct read_ahead_scan rest = rest_of(sc);

    if (!sc->reads_all || !txn_may_fan_out_in_order(sc->t, sc->t->schema ? 0 : sc->mode))
        return ST_OK;
    return remote_slices_lock(sc->t, &rest, &sc->op.rq, &sc->remote, err);
}

static enum status read_slice(struct txn_scan *sc, struct err *err)
{
    struct request *rq = &sc->op.rq;
    struct group *g = NULL;
    enum status st = ST_OK;

    begin_slice(sc);
    if (sc->remote != NULL && !remote_slices_are_useful(sc->remote, sc->mode))
        drop_read_ahead(sc);
    if (sc->may_fan_out && sc->mode == 0)
        consider_fan_out(sc);
    else if (sc->mode == 0 && sc->remote == NULL && sc->n_hops == HOPS_MIN && !sc->reverse)
        open_fan_out(sc);
    fill_request(sc);
    if (sc->mode != 0 && sc->remote == NULL) {
        drop_read_ahead(sc); /* what was read without locks is of no use any more */
        TRY(txn_validate(sc->t, err));
        if (sc->n_hops >= HOPS_MIN)
            TRY(lock_ahead(sc, err));
    } else if (sc->reverse && sc->remote == NULL && sc->n_hops >= HOPS_MIN) {
        const struct read_ahead_scan rest = rest_of(sc);

        sc->remote = remote_slices_read_back(sc->t, &rest, sc->n_hops);
    }
    if ((sc->remote != NULL || sc->is_costly) && take_read_ahead(sc))
        return ST_OK;
    if (sc->mode == 0)
        g = space_applied_at(sc->t->s, rq->start, rq->end, sc->reverse, sc->t->read_ts);
    if (sc->mode == 0 && g == NULL)
        g = txn_replica_of(sc->t, rq->start, rq->end, sc->reverse);
    st = g != NULL ? read_replica(sc, g, err) : ST_RETRY;
    if (st == ST_RETRY) {
        sc->op.a.n_rows = sc->op.a.row_bytes = 0;
        st = txn_op_run(sc->t, &sc->op, err);
    }
    TRY(st);
    sc->filter_packed = rq->filter_packed;
    if (sc->is_long && rq->reducer.len == 0)
        sc->reducer_packed = NULL;
out:
    return st;
}

/* Threads are worth it where tablets are large or far: not for a few rows in each of several that lie here. */
static void note_cost(struct txn_scan *sc)
{
    const struct answer *a = &sc->op.a;
    struct group *g;

    sc->is_long = true;
    if (!sc->may_read_ahead || sc->is_costly)
        return;
    g = store_group_at(sc->t->s->o.store, buf_bytes(&sc->start));
    sc->is_costly =
        sc->op.n_calls > 0 || g == NULL || range_holds(tablet_range(group_tablet(g)), a->resume);
}

/* While a forward fan-out lasts, the run of small tablets neither grows nor ends. */
static void count_hop(struct txn_scan *sc)
{
    const struct bytes next = sc->op.a.resume;
    struct route route;

    if (!sc->may_hop || (sc->remote != NULL && !sc->reverse))
        return;
    route = routes_find(&sc->t->s->routes, next, sc->reverse, &sc->mem);
    if (route.group == 0)
        sc->n_hops++;
    else if (bytes_eq(sc->reverse ? route.range.end : route.range.start, next))
        sc->n_hops += txn_is_remote(sc->t, route.range.start, sc->mode);
    else
        sc->n_hops = 0;
}

/* A scan that may stop early wakes more tablets each time. */
static void wake_ahead(struct txn_scan *sc)
{
    const struct key_span rest = {buf_bytes(&sc->start), buf_bytes(&sc->end)};
    size_t n = sc->n_woken == 0 ? WAKE_GROWTH : WAKE_GROWTH * sc->n_woken;

    if (sc->reads_all || n > FAN_OUT_WINDOW)
        n = FAN_OUT_WINDOW;
    if (sc->may_hop && sc->remote == NULL && !sc->t->past &&
        wake_tablets_of_span(sc->t->s, rest, sc->reverse, n))
        sc->n_woken = n;
}

static enum status fetch(struct txn_scan *sc, struct err *err)
{
    struct answer *a = &sc->op.a;
    enum status st;

    if (sc->t != sc->owner) {
        st = private_scan_reader(sc->owner, private_find(sc->owner, buf_bytes(&sc->low)),
                                 sc->own.seq, &sc->t, err);
        sc->done = st == ST_NOTFOUND;
        if (sc->done)
            return ST_OK;
        TRY(st);
    }
    TRY(read_slice(sc, err));
    TRY(take_wanted(sc, err));
    if (sc->mode != txn_lock_mode(sc->t, sc->lock))
        TRY(read_slice(sc, err)); /* now under locks */
    TRY(note_slice(sc, err));
    sc->done = a->done;
    if (!a->done) {
        struct buf *bound = sc->reverse ? &sc->end : &sc->start;

        note_cost(sc);
        count_hop(sc);
        buf_assign(bound, a->resume);
        wake_ahead(sc);
    }
    if (sc->skip != NULL && sc->limit != 0)
        sc->limit = sc->limit > a->n_rows ? sc->limit - a->n_rows : 1;
    /* It wanted more than it said: larger slices cost less. */
    sc->slice_rows =
        sc->slice_rows * 2 < REQUEST_SLICE_ROWS ? sc->slice_rows * 2 : REQUEST_SLICE_ROWS;
out:
    if (st != ST_OK)
        a->n_rows = 0;
    return st;
}

/* The first slice of a statement's scan is free. A filter runs with an engine cursor open, so the
 * thread must not queue while it reads (A2). */
static enum status admit_and_fetch(struct txn_scan *sc, struct err *err)
{
    struct txn *t = sc->owner;
    struct admission_ticket background;
    enum status st;

    if (t->s->admission == NULL)
        return fetch(sc, err);
    if (t->background)
        admission_enter(&background, t->s->admission,
                        (struct admission_claim){.tenant = ADMISSION_BACKGROUND,
                                                 .is_helper = true,
                                                 .holds_locks = txn_has_locks(t),
                                                 .cancel = t->cancel});
    else if (sc->is_long)
        admission_check();
    admission_pin();
    st = fetch(sc, err);
    admission_unpin();
    if (t->background)
        admission_end(&background);
    return st;
}

enum status txn_scan_slice(struct txn_scan *sc, const struct answer **out, struct err *err)
{
    ASSERT(!sc->done);
    sc->is_long = true; /* it is a part of one that is */
    *out = &sc->op.a;
    return admit_and_fetch(sc, err);
}

/* Merging. */

/* The committed row that comes next; NULL: none is left. */
static enum status peek_row(struct txn_scan *sc, struct request_row **out, struct err *err)
{
    enum status st = ST_OK;

    while (sc->next_row == sc->op.a.n_rows && !sc->done)
        TRY(admit_and_fetch(sc, err));
    *out = sc->next_row < sc->op.a.n_rows ? &sc->op.a.rows[sc->next_row] : NULL;
out:
    return st;
}

/* <0: the row comes first; 0: the own write hides it; >0: the own write comes first. */
static int which(const struct txn_scan *sc, const struct request_row *row)
{
    int c;

    if (row == NULL || !sc->has_own)
        return row == NULL ? 1 : -1;
    c = bytes_cmp(row->key, sc->own.row.key);
    return sc->reverse ? -c : c;
}

/* False: it is a deletion, or the filter does not want it. */
static bool take_own(struct txn_scan *sc, struct bytes *out_key, struct bytes *out_value)
{
    const struct record_write *own = &sc->own.row;

    sc->own_taken = true;
    if (own->tombstone || !large_passes(sc->filter, sc->filter_arg, own->key, own->value))
        return false;
    *out_key = own->key;
    *out_value = own->value;
    return true;
}

static inline enum status next_stored(struct txn_scan *sc, struct bytes *out_key,
                                      struct bytes *out_value, struct err *err)
{
    struct request_row *row;
    enum status st;

    for (;;) {
        int c;

        TRY(txn_usable(sc->owner, err));
        if (sc->own_taken)
            TRY(next_own(sc, err));
        TRY(peek_row(sc, &row, err));
        if (row == NULL && !sc->has_own)
            return ST_NOTFOUND;
        c = which(sc, row);
        if (c <= 0)
            sc->next_row++;
        if (c < 0) {
            *out_key = row->key;
            *out_value = row->value;
            return ST_OK;
        }
        if (take_own(sc, out_key, out_value))
            return ST_OK;
    }
out:
    return st;
}

/* The pieces are read with the own writes that the scan sees. */
static enum status join(struct txn_scan *sc, struct mvcc_item *io, struct err *err)
{
    struct txn *t = sc->owner;
    const uint64_t view = t->local_view, own = sc->overlaid ? sc->own.seq + 1 : TXN_VIEW_EMPTY;
    enum status st;

    arena_reset(&sc->large);
    txn_view_use(t, local_has(t->local, io->key) ? own << LOCAL_VIEW_SHIFT | TXN_VIEW_EMPTY : own);
    st = large_join(t, io, sc->mode == 0 ? TXN_LOCK_LOOSE : TXN_LOCK_SHARED, &sc->large, err);
    txn_view_use(t, view);
    return st;
}

/* Goes on from a stub or a piece, to the next row that the caller is to see. */
static __attribute__((noinline)) enum status next_whole(struct txn_scan *sc, struct bytes *io_key,
                                                        struct bytes *io_value, struct err *err)
{
    enum status st = ST_OK;

    while (!sc->owner->reads_as_stored && io_key->len > 0 &&
           large_kind_of(*io_value) != LARGE_NONE) {
        if (large_kind_of(*io_value) == LARGE_STUB) {
            struct mvcc_item row = {.key = *io_key, .value = *io_value};

            TRY(join(sc, &row, err));
            *io_value = row.value;
            if (sc->filter == NULL || sc->filter(sc->filter_arg, row.key, row.value))
                break;
        }
        TRY(next_stored(sc, io_key, io_value, err));
    }
out:
    return st;
}

enum status txn_scan_next(struct txn_scan *sc, struct bytes *out_key, struct bytes *out_value,
                          struct err *err)
{
    enum status st = next_stored(sc, out_key, out_value, err);

    return st == ST_OK && large_kind_of(*out_value) != LARGE_NONE
               ? next_whole(sc, out_key, out_value, err)
               : st;
}

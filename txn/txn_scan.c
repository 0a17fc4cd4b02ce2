#include <stdlib.h>

#include "base/check.h"
#include "txn/private.h"
#include "txn/space_int.h"

/* Above every key: a key begins with the code of an id, which is never all ones. */
static const uint8_t ALL_ONES[] = {0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};

struct txn_scan {
    struct txn *owner;
    /* Reads the committed rows: the owner; in a private range a read-only transaction that the scan owns, NULL before the first slice. */
    struct txn *t;
    enum txn_lock lock;
    int mode; /* of the slice: whoever has begun without locks may have to take them */
    bool reverse;
    bool (*filter)(void *arg, struct bytes key, struct bytes value);
    void *filter_arg;
    struct bytes (*filter_packed)(void *arg); /* NULL once a leader does not know it */
    uint64_t limit;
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

    return clip_own(sc, wbuf_read_from(sc->writes, &sc->own, from, sc->reverse, seq, err));
}

static enum status next_own(struct txn_scan *sc, struct err *err)
{
    return clip_own(sc, wbuf_read_next(sc->writes, &sc->own, err));
}

/* The own writes that the scan sees, as they are now or as the view in use has them. */
static enum status overlay(struct txn_scan *sc, bool local, struct err *err)
{
    const struct txn *t = sc->owner;
    uint64_t seq;

    sc->writes = local ? &t->local->w : &sc->owner->writes;
    sc->held = seq = wbuf_scan_begin(sc->writes);
    sc->overlaid = true;
    if (t->view != 0)
        seq = local ? local_seen(t->local, t->local_view) : t->view - 1;
    return first_own(sc, seq, err);
}

enum status txn_scan_open(struct txn *t, const struct txn_scan_options *o, struct txn_scan **out,
                          struct err *err)
{
    bool local = local_has(t->local, o->start);
    struct txn_scan *sc = NULL;
    enum status st;

    TRY(txn_usable(t, err));
    if (o->start.len > TXN_KEY_MAX + MVCC_SUFFIX || o->end.len > TXN_KEY_MAX + MVCC_SUFFIX) {
        st = err_set(err, ST_REJECT, SQLSTATE_PROGRAM_LIMIT_EXCEEDED,
                     "a bound of the scan exceeds the limit of %d bytes", TXN_KEY_MAX);
        goto out;
    }
    sc = xcalloc(1, sizeof *sc);
    sc->owner = t;
    sc->t = txn_is_private(t, o->start) ? NULL : t;
    sc->lock = o->lock;
    sc->reverse = o->reverse;
    sc->filter = o->filter;
    sc->filter_arg = o->filter_arg;
    sc->filter_packed = o->filter_packed;
    sc->limit = o->limit;
    sc->slice_rows =
        o->limit > 0 && o->limit < REQUEST_SLICE_ROWS ? (uint32_t)o->limit : REQUEST_SLICE_ROWS;
    sc->done = o->end.len > 0 && bytes_cmp(o->start, o->end) >= 0;
    arena_init(&sc->mem, 0);
    buf_put(&sc->start, o->start.ptr, o->start.len);
    buf_put(&sc->end, o->end.ptr, o->end.len);
    buf_put(&sc->low, o->start.ptr, o->start.len);
    buf_put(&sc->high, o->end.ptr, o->end.len);
    if ((local || t->has_writes) && !sc->done)
        TRY(overlay(sc, local, err));
    sc->done |= local; /* there is nothing below them */
    *out = sc;
out:
    if (st != ST_OK)
        txn_scan_close(sc);
    return st;
}

void txn_scan_close(struct txn_scan *sc)
{
    if (sc == NULL)
        return;
    if (sc->overlaid)
        wbuf_scan_end(sc->writes, sc->held);
    if (sc->t != sc->owner)
        txn_free(sc->t);
    wbuf_reader_fini(&sc->own);
    answer_fini(&sc->op.a);
    arena_fini(&sc->mem);
    buf_fini(&sc->start);
    buf_fini(&sc->end);
    buf_fini(&sc->low);
    buf_fini(&sc->high);
    free(sc);
}

/* Slices. */

static bool take_replica_row(void *arg, struct bytes key, tstamp ts, struct bytes value)
{
    struct txn_scan *sc = arg;

    if (sc->filter == NULL || sc->filter(sc->filter_arg, key, value))
        answer_add(&sc->op.a, key, ts, value);
    return sc->op.a.row_bytes < REQUEST_SLICE_BYTES;
}

/* As far as its tablet goes. */
static enum status slice_from_replica(struct txn_scan *sc, struct group *g, struct err *err)
{
    struct txn *t = sc->t;
    struct bytes start = buf_bytes(&sc->start), end = buf_bytes(&sc->end);
    bool some = range_cut(tablet_range(group_tablet(g)), &start, &end);
    struct mvcc_slice slice = {.start = start,
                               .end = end,
                               .reverse = sc->reverse,
                               .t = t->read_ts,
                               .max_rows = sc->slice_rows,
                               .max_ns = txn_slice_ns(t->s->o.hand),
                               .row = take_replica_row,
                               .arg = sc};
    struct answer *a = &sc->op.a;
    enum status st;

    if (!some) { /* its border has moved since it was found: look again */
        a->done = false;
        a->resume = arena_copy(&sc->mem, buf_bytes(sc->reverse ? &sc->end : &sc->start));
        return ST_OK;
    }
    TRY(tablet_expose(group_tablet(g), t->read_ts, sc->reverse, &slice.start, &slice.end, &sc->mem,
                      err));
    start = slice.start;
    end = slice.end;
    TRY(mvcc_scan(t->s->engine, &slice, &sc->mem, &a->done, &a->resume, &t->seen, err));
    TRY(txn_check_history(t, g, start, end, err));
    if (a->done &&
        !bytes_eq(sc->reverse ? start : end, buf_bytes(sc->reverse ? &sc->start : &sc->end))) {
        a->done = false;
        a->resume = sc->reverse ? start : end;
    }
out:
    return st;
}

/* The answer's rows keep their room from slice to slice. */
static void begin_slice(struct txn_scan *sc)
{
    struct answer kept = sc->op.a;

    arena_reset(&sc->mem);
    sc->mode = txn_lock_mode(sc->t, sc->lock);
    txn_op_init(sc->t, &sc->op, REQUEST_SCAN, sc->mode);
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
    return sc->mode != 0 || sc->lock == TXN_LOCK_LOOSE || bytes_eq(start, end)
               ? ST_OK
               : txn_note_read(sc->t, start, end, err);
}

/* Rows of a slice that was read without locks. */
static enum status take_wanted(struct txn_scan *sc, struct err *err)
{
    const struct answer *a = &sc->op.a;
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && sc->mode == 0 && i < a->n_rows; i++)
        st = txn_take_wanted(sc->t, a->rows[i].key, sc->lock, err);
    return st;
}

static enum status read_slice(struct txn_scan *sc, struct err *err)
{
    struct request *rq = &sc->op.rq;
    struct group *g = NULL;
    enum status st;

    begin_slice(sc);
    if (sc->mode != 0)
        TRY(txn_validate(sc->t, err));
    if (sc->mode == 0)
        g = space_applied_at(sc->t->s, buf_bytes(&sc->start), buf_bytes(&sc->end), sc->reverse,
                             sc->t->read_ts);
    if (sc->mode == 0 && g == NULL)
        g = txn_replica_of(sc->t, buf_bytes(&sc->start), buf_bytes(&sc->end), sc->reverse);
    if (g != NULL) {
        txn_tell_meter(sc->t, group_number(g), 0);
        TRY(slice_from_replica(sc, g, err));
    } else {
        rq->start = buf_bytes(&sc->start);
        rq->end = buf_bytes(&sc->end);
        rq->reverse = sc->reverse;
        rq->limit = sc->limit;
        rq->max_rows = sc->slice_rows;
        rq->filter = sc->filter;
        rq->filter_arg = sc->filter_arg;
        rq->filter_packed = sc->filter_packed;
        TRY(txn_op_run(sc->t, &sc->op, err));
        sc->filter_packed = rq->filter_packed;
    }
out:
    return st;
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

        buf_assign(bound, a->resume);
    }
    /* It wanted more than it said: larger slices cost less. */
    sc->slice_rows =
        sc->slice_rows * 2 < REQUEST_SLICE_ROWS ? sc->slice_rows * 2 : REQUEST_SLICE_ROWS;
out:
    if (st != ST_OK)
        a->n_rows = 0;
    return st;
}

/* Merging. */

/* The committed row that comes next; NULL: none is left. */
static enum status peek_row(struct txn_scan *sc, struct request_row **out, struct err *err)
{
    enum status st = ST_OK;

    while (sc->next_row == sc->op.a.n_rows && !sc->done)
        TRY(fetch(sc, err));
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
    if (own->tombstone || (sc->filter != NULL && !sc->filter(sc->filter_arg, own->key, own->value)))
        return false;
    *out_key = own->key;
    *out_value = own->value;
    return true;
}

enum status txn_scan_next(struct txn_scan *sc, struct bytes *out_key, struct bytes *out_value,
                          struct err *err)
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

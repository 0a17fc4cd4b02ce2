#include "txn/gateway/remote_slices.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/heap.h"
#include "base/mutant.h"
#include "txn/gateway/ordered_fan_out.h"
#include "txn/gateway/txn_fan_out.h"
#include "txn/rpc/route_fetch.h"

/* Before the first answer their size is unknown. A message's reply is bounded (batch_reply.h), so
 * few nodes can be asked for more. */
enum { FIRST_WINDOW = 256, FEW_NODES = 4, FEW_NODES_WINDOW = 1024 };
/* A scan that may stop early reads ahead at most so many slices for each one that it has used. */
enum { GROWTH = 8 };

/* Its bytes follow: the keys, then each row's key, timestamp and value. */
struct slice {
    struct key_span keys;
    struct bytes rows;
    struct mvcc_read seen;
    group_id tablet;
    unsigned n_calls;
    size_t size;
};

struct remote_slices {
    struct txn *t;
    tstamp ts;
    int mode;
    bool is_backward, reads_all;
    struct fan_out *fan_out;            /* owned; NULL if all slices were read at once */
    const struct read_ahead_scan *scan; /* during remote_slices_take() */
    struct heap slices;                 /* owned, in the order of the scan */
    size_t bytes;                       /* of those */
    size_t mean_bytes;                  /* of recent slices; 0 before the first */
    size_t ahead_max;                   /* slices in flight or buffered */
    bool prefers_replicas;
};

static bool starts_lower(const void *a, const void *b, void *arg)
{
    (void)arg;
    return bytes_cmp(((const struct slice *)a)->keys.start, ((const struct slice *)b)->keys.start) <
           0;
}

static bool starts_higher(const void *a, const void *b, void *arg)
{
    return starts_lower(b, a, arg);
}

static struct bytes own_filter(void *arg)
{
    return *(const struct bytes *)arg;
}

static void init_scan(struct remote_slices *r, struct key_span keys, int mode, struct async_op *a)
{
    struct request *rq = &a->op.rq;
    struct bytes *filter;

    txn_op_init(r->t, &a->op, REQUEST_SCAN, mode);
    rq->start = keys.start;
    rq->end = keys.end;
    rq->max_rows = REQUEST_SLICE_ROWS;
    rq->reducers = r->t->s->o.reducers;
    rq->reducer = arena_copy(&a->mem, r->scan->reducer);
    if (r->scan->filter_packed != NULL) {
        filter = arena_alloc(&a->mem, sizeof *filter);
        *filter = arena_copy(&a->mem, r->scan->filter_packed(r->scan->filter_arg));
        rq->filter_packed = own_filter;
        rq->filter_arg = filter;
    }
}

static bool prepare_scan(void *arg, struct key_span keys, struct async_op *a)
{
    struct remote_slices *r = arg;

    if (!txn_is_remote(r->t, keys.start, 0))
        return false;
    init_scan(r, keys, 0, a);
    if (r->reads_all && r->mean_bytes != 0) /* as for the later slices of the scan itself */
        request_widen_scan(&a->op.rq);
    a->op.hands_back = true; /* otherwise a scan that stands still would go on receiving rows */
    txn_limit_past_read(r->t, &a->op);
    return true;
}

static struct slice *slice_new(struct key_span keys, const struct op *op)
{
    struct buf b = {0};
    struct slice *s;
    struct rd r;

    key_span_put(&b, keys);
    for (size_t i = 0; i < op->a.n_rows; i++) {
        buf_put_bytes(&b, op->a.rows[i].key);
        buf_put_u64(&b, (uint64_t)op->a.rows[i].ts);
        buf_put_bytes(&b, op->a.rows[i].value);
    }
    s = xmalloc(sizeof *s + b.len);
    memcpy(s + 1, b.ptr, b.len);
    r = rd_of(bytes_of(s + 1, b.len));
    *s = (struct slice){.keys = key_span_read(&r),
                        .seen = op->a.seen,
                        .tablet = op->rq.group,
                        .n_calls = op->n_calls,
                        .size = sizeof *s + b.len};
    s->rows = rd_raw(&r, rd_left(&r));
    buf_fini(&b);
    return s;
}

/* A request that has failed counts as covered. The scan meets the error itself, if it lasts. */
static enum status take_slice(void *arg, const struct op *op, struct key_span *io_covered,
                              struct err *err)
{
    struct remote_slices *r = arg;
    struct slice *s;

    (void)err;
    if (op->st != ST_OK)
        return ST_OK;
    if (!op->a.done) {
        struct route route = routes_find(&op->s->routes, op->a.resume, false, NULL);

        io_covered->end = op->a.resume;
        r->prefers_replicas |=
            r->scan->reducer.len == 0 && route.here && route.group == op->rq.group;
    }
    s = slice_new(*io_covered, op);
    heap_push(&r->slices, s);
    r->bytes += s->size;
    r->mean_bytes = r->mean_bytes == 0 ? s->size : (7 * r->mean_bytes + s->size) / 8;
    metric_add(op->s->m_lanes, op->a.done);
    return ST_OK;
}

static struct remote_slices *remote_slices_new(struct txn *t)
{
    struct remote_slices *r = xcalloc(1, sizeof *r);

    r->t = t;
    r->ts = t->read_ts;
    r->slices.less = starts_lower;
    return r;
}

struct remote_slices *remote_slices_open(struct txn *t, struct key_span keys,
                                         enum remote_extent extent)
{
    struct remote_slices *r;

    if (!txn_is_scattered(t, keys, 0, 2, NULL, NULL))
        return NULL;
    r = remote_slices_new(t);
    r->reads_all = extent == REMOTE_ALL;
    r->ahead_max = r->reads_all ? SIZE_MAX / 2 : GROWTH;
    r->fan_out = fan_out_open(
        t->s, keys, &(struct fan_out_work){.arg = r, .prepare = prepare_scan, .take = take_slice});
    return r;
}

struct locking {
    struct remote_slices *r;
    const struct request *like;
    struct buf highest; /* start of a request; those below it continue a tablet */
    size_t n_left;      /* further tablets */
    struct {
        ARRAY_OF(struct slice *)
    } slices; /* owned */
};

static bool prepare_locked(void *arg, struct key_span keys, struct async_op *a)
{
    struct locking *l = arg;
    bool is_further = bytes_cmp(keys.start, buf_bytes(&l->highest)) > 0;

    if (l->r->bytes >= REMOTE_SLICES_BYTES || (is_further && l->n_left == 0))
        return false;
    if (is_further) {
        buf_assign(&l->highest, keys.start);
        l->n_left--;
    }
    init_scan(l->r, keys, l->like->mode, a);
    a->op.rq.ref.terms.promises = l->like->ref.terms.promises;
    return true;
}

static void take_locked(void *arg, const struct op *op, struct key_span *io_covered)
{
    struct locking *l = arg;
    struct slice *s;

    if (!op->a.done)
        io_covered->end = op->a.resume;
    *ARRAY_PUSH(&l->slices) = s = slice_new(*io_covered, op);
    l->r->bytes += s->size;
}

enum status remote_slices_lock(struct txn *t, const struct read_ahead_scan *scan,
                               const struct request *like, struct remote_slices **out,
                               struct err *err)
{
    struct locking l = {.r = remote_slices_new(t), .like = like, .n_left = FIRST_WINDOW};
    const struct ordered_work work = {&l, like->mode, NULL, prepare_locked, take_locked};
    struct buf end = {0};
    enum status st;

    l.r->mode = like->mode;
    l.r->scan = scan;
    st = ordered_fan_out(t, (struct key_span){scan->start, scan->end}, &work, &end, err);
    l.r->scan = NULL;
    for (size_t i = 0; i < l.slices.n; i++) {
        struct slice *s = l.slices.items[i];

        if (st == ST_OK &&
            (key_before_end(s->keys.start, buf_bytes(&end)) || MUTATED(unlocked_slice_used))) {
            heap_push(&l.r->slices, s);
        } else {
            l.r->bytes -= s->size;
            free(s);
        }
    }
    ARRAY_FINI(&l.slices);
    buf_fini(&l.highest);
    buf_fini(&end);
    *out = l.r;
    return st;
}

/* Returns the keys of the last n tablets of a span, or of as many as are known. Routes are fetched
 * only forward, so the far end of a long span may stay unknown. */
static struct key_span last_tablets(struct txn *t, struct key_span keys, size_t n,
                                    struct arena *mem)
{
    const struct txn_patience how = {t->deadline_mono_ns, t->cancel};
    struct bytes start = keys.end;

    for (; n > 0 && bytes_cmp(start, keys.start) > 0; n--) {
        struct route route = routes_find(&t->s->routes, start, true, mem);

        if (route.group == 0) {
            (void)route_fetch_find(t->s, (struct key_span){keys.start, start}, 0, &how, mem);
            route = routes_find(&t->s->routes, start, true, mem);
        }
        if (route.group == 0 || bytes_cmp(route.range.start, start) >= 0)
            break;
        start = route.range.start;
    }
    return key_span_intersect(keys, (struct key_span){start, keys.end});
}

static bool prepare_backward(void *arg, struct key_span keys, struct async_op *a)
{
    const struct remote_slices *r = arg;

    if (r->bytes >= REMOTE_SLICES_BYTES || !prepare_scan(arg, keys, a))
        return false;
    a->op.rq.reverse = true;
    txn_limit_optional_read(&a->op); /* the scan may stop before this tablet */
    return true;
}

/* What an answer leaves is for the scan to read, so every piece counts as covered. */
static enum status take_backward(void *arg, const struct op *op, struct key_span *io_covered,
                                 struct err *err)
{
    const struct key_span keys = {op->a.done ? io_covered->start : op->a.resume, io_covered->end};
    struct remote_slices *r = arg;
    struct slice *s;

    (void)err;
    if (op->st != ST_OK || key_span_is_empty(keys))
        return ST_OK;
    s = slice_new(keys, op);
    heap_push(&r->slices, s);
    r->bytes += s->size;
    return ST_OK;
}

struct remote_slices *remote_slices_read_back(struct txn *t, const struct read_ahead_scan *scan,
                                              size_t n_passed)
{
    const struct txn_patience how = {t->deadline_mono_ns, t->cancel};
    const size_t n = GROWTH * n_passed < FIRST_WINDOW ? GROWTH * n_passed : FIRST_WINDOW;
    struct remote_slices *r = remote_slices_new(t);
    const struct fan_out_work work = {.arg = r, .prepare = prepare_backward, .take = take_backward};
    struct key_span keys;
    struct arena mem;

    arena_init(&mem, 0);
    r->is_backward = true;
    r->slices.less = starts_higher;
    r->scan = scan;
    keys = last_tablets(t, (struct key_span){scan->start, scan->end}, n, &mem);
    if (!key_span_is_empty(keys))
        (void)!fan_out_run(t->s, keys, &work, &how, NULL); /* the scan's own request fails too */
    r->scan = NULL;
    arena_fini(&mem);
    return r;
}

/* Returns how many answers of the recent size the buffer has room for. */
static size_t room_of(const struct remote_slices *r)
{
    node_id nodes[STORE_NODES_MAX];
    size_t window;

    if (r->bytes >= REMOTE_SLICES_BYTES || r->prefers_replicas)
        return 0;
    if (r->mean_bytes == 0)
        return store_node_ids(r->t->s->o.store, nodes) <= FEW_NODES ? FEW_NODES_WINDOW
                                                                    : FIRST_WINDOW;
    window = (REMOTE_SLICES_BYTES - r->bytes) / r->mean_bytes + 1;
    return window < FAN_OUT_WINDOW ? window : FAN_OUT_WINDOW;
}

static size_t window_of(const struct remote_slices *r)
{
    size_t room = room_of(r), wanted = r->ahead_max > r->slices.n ? r->ahead_max - r->slices.n : 0;

    return room < wanted ? room : wanted;
}

static void drop_first(struct remote_slices *r)
{
    struct slice *s = heap_pop(&r->slices);

    r->bytes -= s->size;
    free(s);
}

/* The scan passes the start of a slice where a boundary was only a hint, or is gone. A summary
 * cannot be cut, so such a slice is dropped whole. */
static const struct slice *slice_at(struct remote_slices *r, struct bytes start)
{
    const struct slice *s;

    while ((s = heap_top(&r->slices)) != NULL && bytes_cmp(s->keys.start, start) < 0) {
        if (MUTATED(passed_slice_counts) && key_before_end(start, s->keys.end))
            return s;
        drop_first(r);
    }
    return s != NULL && bytes_eq(s->keys.start, start) ? s : NULL;
}

static const struct slice *slice_below(struct remote_slices *r, struct bytes end)
{
    const struct slice *s;

    while ((s = heap_top(&r->slices)) != NULL && bytes_cmp(s->keys.end, end) > 0)
        drop_first(r);
    return s != NULL && bytes_eq(s->keys.end, end) ? s : NULL;
}

static void unpack(struct remote_slices *r, const struct slice *s, struct answer *out)
{
    for (struct rd rows = rd_of(s->rows); rd_left(&rows) > 0;) {
        struct bytes key = rd_bytes(&rows);
        tstamp ts = (tstamp)rd_u64(&rows);

        answer_add(out, key, ts, rd_bytes(&rows));
    }
    out->resume = arena_copy(out->mem, r->is_backward ? s->keys.start : s->keys.end);
    if (r->mode != 0)
        return;              /* the transaction has taken the answer with its locks */
    txn_saw(r->t, &s->seen); /* T10 */
    txn_tell_meter(r->t, s->tablet, s->n_calls);
}

static const struct slice *await_slice(struct remote_slices *r, const struct read_ahead_scan *scan)
{
    const struct txn_patience how = {r->t->deadline_mono_ns, r->t->cancel};
    const struct slice *s = NULL;
    size_t window;

    ASSERT(r->ts == r->t->read_ts);
    r->scan = scan;
    r->ahead_max += GROWTH;
    fan_out_skip_to(r->fan_out, scan->start);
    do { /* after an error the scan's own request fails too */
        window = window_of(r);
        if (fan_out_step(r->fan_out, window, &how, NULL) != ST_OK)
            break;
        s = slice_at(r, scan->start);
    } while (s == NULL && fan_out_awaits(r->fan_out, scan->start) &&
             fan_out_wait(r->fan_out, &how, NULL) == ST_OK);
    r->scan = NULL;
    return s;
}

bool remote_slices_take(struct remote_slices *r, const struct read_ahead_scan *scan,
                        struct answer *out)
{
    const struct slice *s = r->fan_out != NULL ? await_slice(r, scan)
                            : r->is_backward   ? slice_below(r, scan->end)
                                               : slice_at(r, scan->start);

    if (s == NULL)
        return false;
    unpack(r, s, out);
    drop_first(r);
    return true;
}

bool remote_slices_are_useful(const struct remote_slices *r, int mode)
{
    if (mode != r->mode || (mode == 0 && r->ts != r->t->read_ts))
        return false;
    return r->fan_out != NULL ? !r->prefers_replicas : r->slices.n > 0;
}

size_t remote_slices_bytes(const struct remote_slices *r)
{
    return r == NULL ? 0 : r->bytes;
}

void remote_slices_close(struct remote_slices *r)
{
    if (r == NULL)
        return;
    fan_out_close(r->fan_out);
    while (r->slices.n > 0)
        drop_first(r);
    heap_fini(&r->slices);
    free(r);
}

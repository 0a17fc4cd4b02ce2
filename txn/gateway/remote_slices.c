#include "txn/gateway/remote_slices.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/heap.h"
#include "base/mutant.h"
#include "txn/gateway/txn_fan_out.h"

/* Before the first answer their size is unknown. A message's reply is bounded (batch_reply.h), so
 * few nodes can be asked for more. */
enum { FIRST_WINDOW = 256, FEW_NODES = 4, FEW_NODES_WINDOW = 1024 };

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
    struct fan_out *fan_out;            /* owned */
    const struct read_ahead_scan *scan; /* during remote_slices_take() */
    struct heap slices;                 /* owned, by start */
    size_t bytes;                       /* of those */
    size_t mean_bytes;                  /* of recent slices; 0 before the first */
    bool prefers_replicas;
};

static bool starts_lower(const void *a, const void *b, void *arg)
{
    (void)arg;
    return bytes_cmp(((const struct slice *)a)->keys.start, ((const struct slice *)b)->keys.start) <
           0;
}

static struct bytes own_filter(void *arg)
{
    return *(const struct bytes *)arg;
}

static bool prepare_scan(void *arg, struct key_span keys, struct async_op *a)
{
    struct remote_slices *r = arg;
    struct request *rq = &a->op.rq;
    struct bytes *filter;

    if (!txn_is_remote(r->t, keys.start, 0))
        return false;
    txn_op_init(r->t, &a->op, REQUEST_SCAN, 0);
    a->op.hands_back = true; /* otherwise a scan that stands still would go on receiving rows */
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

struct remote_slices *remote_slices_open(struct txn *t, struct key_span keys)
{
    struct remote_slices *r;

    if (!txn_is_scattered(t, keys, 0, 2, NULL, NULL))
        return NULL;
    r = xcalloc(1, sizeof *r);
    r->t = t;
    r->ts = t->read_ts;
    r->slices.less = starts_lower;
    r->fan_out = fan_out_open(
        t->s, keys, &(struct fan_out_work){.arg = r, .prepare = prepare_scan, .take = take_slice});
    return r;
}

/* Returns how many answers of the recent size the buffer has room for. */
static size_t window_of(const struct remote_slices *r)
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

static void unpack(struct remote_slices *r, const struct slice *s, struct answer *out)
{
    for (struct rd rows = rd_of(s->rows); rd_left(&rows) > 0;) {
        struct bytes key = rd_bytes(&rows);
        tstamp ts = (tstamp)rd_u64(&rows);

        answer_add(out, key, ts, rd_bytes(&rows));
    }
    out->resume = arena_copy(out->mem, s->keys.end);
    txn_saw(r->t, &s->seen); /* T10 */
    txn_tell_meter(r->t, s->tablet, s->n_calls);
}

bool remote_slices_take(struct remote_slices *r, const struct read_ahead_scan *scan,
                        struct answer *out)
{
    const struct txn_patience how = {r->t->deadline_mono_ns, r->t->cancel};
    const struct slice *s = NULL;
    size_t window;

    ASSERT(r->ts == r->t->read_ts);
    r->scan = scan;
    fan_out_skip_to(r->fan_out, scan->start);
    do { /* after an error the scan's own request fails too */
        window = window_of(r);
        if (fan_out_step(r->fan_out, window, &how, NULL) != ST_OK)
            break;
        s = slice_at(r, scan->start);
    } while (s == NULL && fan_out_awaits(r->fan_out, scan->start) &&
             fan_out_wait(r->fan_out, &how, NULL) == ST_OK);
    r->scan = NULL;
    if (s == NULL)
        return false;
    unpack(r, s, out);
    drop_first(r);
    return true;
}

bool remote_slices_are_useful(const struct remote_slices *r)
{
    return r->ts == r->t->read_ts && !r->prefers_replicas;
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

/*
 * Two statements that lock the same keys in order queue behind each other. If both took whatever is
 * free and then waited for the rest, they would deadlock. So the locks of a fan-out get a savepoint
 * number of their own (T37), and those beyond the first refusal are released before the session
 * waits. A lock that the transaction had before keeps its lower number, and stays.
 */
#include "txn/gateway/scattered_gets.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/gateway/ordered_fan_out.h"
#include "txn/gateway/prefetch_cache.h"
#include "txn/gateway/txn_fan_out.h"

enum {
    KEY_BYTES_MAX = 4 * 1024 * 1024,   /* in one request */
    VALUE_BYTES_MAX = 4 * 1024 * 1024, /* after which gets_run_scattered() requests no more */
    /* A refusal costs milliseconds, so in a local network a few tablets are locked in order. */
    NEAR_TABLETS_MIN = 4,
    PAST_TABLETS_MIN = 8 /* T23: fewer are read at their nearest replicas, not at the leaders */
};

struct keys {
    const struct mvcc_item *items;
    size_t n;
    const bool *answered; /* NULL: none is */
};

struct gets {
    struct keys wanted; /* first, for skip_to_key(); n falls to the first refusal in key order */
    struct txn *t;
    const struct op *like;
    struct txn_bulk *how;
    bool *answered;
    tstamp asked;
    struct visits visits;
};

size_t gets_per_request(const struct txn *t, const struct mvcc_item *items, size_t n)
{
    size_t most = txn_may_pipeline(t) ? TXN_BULK_KEYS_MAX : TXN_GETS_MAX, count = 0, bytes = 0;

    while (count < n && count < most && bytes < KEY_BYTES_MAX)
        bytes += items[count++].key.len;
    return count;
}

/* Returns the index of the first item that is not below the key. */
static size_t lower_bound(const struct mvcc_item *items, size_t n, struct bytes key)
{
    size_t low = 0, high = n;

    while (low < high) {
        size_t middle = low + (high - low) / 2;

        if (bytes_cmp(items[middle].key, key) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* An answer may end between two items with the same key. */
static size_t first_open(const struct keys *k, struct bytes from)
{
    size_t i = lower_bound(k->items, k->n, from);

    while (i < k->n && k->answered != NULL && k->answered[i])
        i++;
    return i;
}

static bool skip_to_key(void *arg, struct key_span *io_keys)
{
    const struct keys *k = arg;
    size_t i = first_open(k, io_keys->start);

    if (i < k->n)
        io_keys->start = k->items[i].key;
    return i < k->n;
}

bool gets_are_scattered(struct txn *t, const struct mvcc_item *items, size_t n, int mode,
                        enum txn_lock_order order)
{
    bool in_order = mode != 0 && order == TXN_KEY_ORDER;
    bool is_near = t->s->o.hand == NULL && txn_batch_scale(t) == 1;
    bool is_past = mode == 0 && t->past;
    size_t least = is_past ? PAST_TABLETS_MIN : in_order && is_near ? NEAR_TABLETS_MIN : 2;
    struct keys k = {items, n, NULL};
    struct buf end = {0};
    bool is_scattered;

    if (n < 2 || (order == TXN_KEY_ORDER && !txn_is_remote(t, items[0].key, mode)))
        return false;
    if (is_past && (order != TXN_KEY_ORDER || !txn_may_fan_out_in_order(t, 0)))
        return false;
    if (order == TXN_KEY_ORDER && t->has_large_values)
        return false;
    if (in_order && !txn_may_fan_out_in_order(t, mode))
        return false;
    buf_assign(&end, items[n - 1].key);
    buf_put_u8(&end, 0);
    is_scattered = txn_is_scattered(t, (struct key_span){items[0].key, buf_bytes(&end)}, mode,
                                    least, skip_to_key, &k);
    buf_fini(&end);
    return is_scattered;
}

/* The request gets its own copy of the items, because another thread fills them in. */
static bool prepare_gets(void *arg, struct key_span keys, struct async_op *a)
{
    struct gets *g = arg;
    const struct request *like = &g->like->rq;
    size_t first = first_open(&g->wanted, keys.start);
    size_t end =
        keys.end.len == 0 ? like->n_items : lower_bound(like->items, like->n_items, keys.end);
    struct request *rq = &a->op.rq;

    ASSERT(first < end);
    if (g->how->value_bytes_left == 0)
        return false;
    op_init(&a->op, g->t->s, REQUEST_GETS, &a->mem);
    *rq = *like;
    rq->n_items = gets_per_request(g->t, &like->items[first], end - first);
    rq->items = arena_zalloc(&a->mem, rq->n_items * sizeof *rq->items);
    for (size_t i = 0; i < rq->n_items; i++)
        rq->items[i].key = like->items[first + i].key;
    if (g->visits.savepoint != 0)
        rq->ref.terms.savepoint = g->visits.savepoint;
    if (rq->mode != 0)
        txn_prepare_no_wait(g->t, &a->op);
    else
        txn_limit_past_read(g->t, &a->op);
    return true;
}

static void copy_answer(struct gets *g, const struct op *op, size_t first)
{
    struct arena *mem = g->like->a.mem;

    for (size_t i = 0; i < op->a.n_got; i++) {
        struct mvcc_item *item = &g->like->rq.items[first + i];
        const struct mvcc_item *got = &op->rq.items[i];

        ASSERT(!g->answered[first + i]); /* T44: answers do not overlap */
        item->found = got->found;
        item->ts = got->ts;
        item->value = got->found ? arena_copy(mem, got->value) : bytes_of(NULL, 0);
        item->moved = got->moved.len > 0 ? arena_copy(mem, got->moved) : bytes_of(NULL, 0);
        g->answered[first + i] = true;
    }
    txn_bulk_charge(g->how, op->rq.items, op->a.n_got);
}

static enum status take_gets(void *arg, const struct op *op, struct key_span *io_covered,
                             struct err *err)
{
    struct gets *g = arg;
    const struct keys all = {g->like->rq.items, g->like->rq.n_items, g->answered};
    size_t first = first_open(&all, io_covered->start), next = first + op->a.n_got;
    bool locks = op->rq.mode != 0;

    if (g->visits.savepoint != 0)
        *ARRAY_PUSH(&g->visits) = (struct visit){op->rq.group, all.items[first].key};
    if (!txn_take_answer(g->t, op, g->asked)) {
        if (g->visits.savepoint != 0 && first < g->wanted.n)
            g->wanted.n = first;
        return locks || g->t->past ? ST_OK : op_result(op, err);
    }
    copy_answer(g, op, first);
    if (next < all.n)
        io_covered->end = key_end_min(io_covered->end, all.items[next].key);
    return !locks && g->how->value_bytes_left == 0 ? ST_NOTFOUND : ST_OK;
}

/* Drops the answers after the first missing one, and releases their locks. */
static void keep_prefix(struct gets *g)
{
    size_t n_items = g->like->rq.n_items, prefix = 0;
    bool dropped_any = false;

    while (prefix < n_items && g->answered[prefix])
        prefix++;
    if (prefix == n_items)
        return;
    for (size_t i = prefix; i < n_items; i++) {
        dropped_any |= g->answered[i];
        g->answered[i] = g->like->rq.items[i].found = false;
    }
    /* Otherwise every call would fetch the dropped values again, into the caller's memory. */
    g->t->has_large_values |= dropped_any && g->how->value_bytes_left == 0;
    if (g->visits.savepoint != 0 || g->t->past)
        txn_note_refusal(g->t);
    if (!MUTATED(locks_beyond_refusal_kept))
        (void)visits_release_after(g->t, &g->visits, g->like->rq.items[prefix].key);
}

enum status gets_fan_out(struct txn *t, const struct op *like, struct txn_bulk *io_how,
                         bool *out_answered, struct err *err)
{
    const struct txn_patience how = {t->deadline_mono_ns, t->cancel};
    const struct request *rq = &like->rq;
    struct gets g = {.wanted = {rq->items, rq->n_items, out_answered},
                     .t = t,
                     .like = like,
                     .how = io_how,
                     .answered = out_answered,
                     .asked = tt_now(t->s->o.tt).earliest};
    const struct fan_out_work work = {.arg = &g,
                                      .narrow = skip_to_key,
                                      .prepare = prepare_gets,
                                      .take = take_gets,
                                      .takes_all = true};
    enum status st;

    ASSERT(rq->kind == REQUEST_GETS);
    if (rq->mode != 0 && io_how->order == TXN_KEY_ORDER)
        g.visits.savepoint = ++t->n_savepoints;
    st = fan_out_run(t->s, (struct key_span){.start = rq->items[0].key}, &work, &how, err);
    if (t->lost_locks)
        st = txn_fail_lost_locks(t, err);
    else if (st == ST_NOTFOUND)
        st = ST_OK;
    if (st == ST_OK && io_how->order == TXN_KEY_ORDER)
        keep_prefix(&g);
    ARRAY_FINI(&g.visits);
    return st;
}

enum status gets_run_scattered(struct txn *t, struct op *op, struct err *err)
{
    struct txn_bulk how = {.order = TXN_KEY_ORDER, .value_bytes_left = VALUE_BYTES_MAX};
    struct mvcc_item *items = op->rq.items;
    size_t n = op->rq.n_items, got = 0;
    bool *answered;
    enum status st;

    if (t->prefetch != NULL && prefetch_answer(t, &op->rq, &op->a, &st))
        return st;
    answered = xcalloc(n, sizeof *answered);
    TRY(gets_fan_out(t, op, &how, answered, err));
    while (got < n && answered[got])
        got++;
    op->a.n_got = 0;
    if (got == 0 || (got < n && how.value_bytes_left > 0)) { /* now it may wait */
        op->rq.items = &items[got];
        op->rq.n_items = gets_per_request(t, op->rq.items, n - got);
        if (op->rq.mode != 0)
            op->rq.ref.terms.savepoint = txn_lock_savepoint(t);
        TRY(txn_op_run(t, op, err));
    }
    op->a.n_got += got;
out:
    free(answered);
    return st;
}

/* Key fences (T30) */

struct fence {
    struct keys wanted; /* first, for skip_to_key() */
    struct txn *t;
    bool *answered;
    tstamp ts;
};

static bool prepare_fence(void *arg, struct key_span keys, struct async_op *a)
{
    const struct fence *f = arg;
    const struct keys *k = &f->wanted;
    size_t first = first_open(k, keys.start);
    size_t end = keys.end.len == 0 ? k->n : lower_bound(k->items, k->n, keys.end);
    struct request *rq = &a->op.rq;

    ASSERT(first < end);
    txn_op_init(f->t, &a->op, REQUEST_LOCK_KEYS, LOCK_EXCLUSIVE);
    rq->n_items = end - first < TXN_GETS_MAX ? end - first : TXN_GETS_MAX;
    rq->items = arena_alloc(&a->mem, rq->n_items * sizeof *rq->items);
    memcpy(rq->items, &k->items[first], rq->n_items * sizeof *rq->items);
    return true;
}

static void take_fence(void *arg, const struct op *op, struct key_span *io_covered)
{
    struct fence *f = arg;
    size_t next = first_open(&f->wanted, io_covered->start);

    for (size_t i = 0; i < op->a.n_got; i++)
        f->answered[next++] = true;
    if (next < f->wanted.n)
        io_covered->end = key_end_min(io_covered->end, f->wanted.items[next].key);
    f->ts = op->a.ts > f->ts ? op->a.ts : f->ts;
}

enum status fence_fan_out(struct txn *t, const struct mvcc_item *keys, size_t n, size_t *out_n,
                          tstamp *out_ts, struct err *err)
{
    bool *answered = xcalloc(n, sizeof *answered);
    struct fence f = {{keys, n, answered}, t, answered, 0};
    const struct ordered_work work = {&f, LOCK_EXCLUSIVE, skip_to_key, prepare_fence, take_fence};
    struct buf end = {0};
    enum status st = ordered_fan_out(t, (struct key_span){.start = keys[0].key}, &work, &end, err);

    *out_n = first_open(&f.wanted, keys[0].key);
    *out_ts = f.ts;
    buf_fini(&end);
    free(answered);
    return st;
}

#include "txn/gateway/bulk_reads.h"

#include <stdlib.h>

#include "base/check.h"
#include "txn/gateway/large.h"
#include "txn/gateway/scattered_gets.h"

enum { NS_PER_SCALE = NS_PER_MS / 2 };

struct bulk {
    struct txn *t;
    struct mvcc_item *items;
    size_t n;
    bool *answered; /* owned; one per item */
    int mode;
    tstamp since; /* of REQUEST_WRITTEN */
    struct txn_bulk *how;
    struct arena *mem;
};

size_t txn_batch_scale(const struct txn *t)
{
    int64_t scale = atomic_load(&t->s->farthest_rtt_ns) / NS_PER_SCALE;

    if (scale < 1)
        return 1;
    return scale < TXN_BATCH_SCALE_MAX ? (size_t)scale : TXN_BATCH_SCALE_MAX;
}

void txn_bulk_charge(struct txn_bulk *how, const struct mvcc_item *items, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        size_t len = items[i].found ? items[i].value.len : 0;

        how->value_bytes_left -= len < how->value_bytes_left ? len : how->value_bytes_left;
    }
}

/* To be asked while items remain. */
static bool gives_up(struct txn_bulk *how)
{
    how->incomplete |= how->value_bytes_left == 0;
    return how->incomplete;
}

static enum status get_in_small_batches(const struct bulk *b, enum txn_lock lock, struct err *err)
{
    enum status st = ST_OK;

    for (size_t at = 0, got; at < b->n && !gives_up(b->how); at += got) {
        size_t n = b->n - at < TXN_GETS_MAX ? b->n - at : TXN_GETS_MAX;

        TRY(txn_get_many(b->t, &b->items[at], n, lock, b->mem, &got, err));
        txn_bulk_charge(b->how, &b->items[at], got);
    }
out:
    return st;
}

/* Returns how many items from `at` on go into one request. */
static size_t plan_request(const struct bulk *b, size_t at)
{
    struct route where;
    struct arena mem;
    size_t n = 1;

    arena_init(&mem, 0);
    where = routes_find(&b->t->s->routes, b->items[at].key, false, &mem);
    while (at + n < b->n && n < TXN_BULK_KEYS_MAX && !b->answered[at + n] &&
           (where.group == 0 || range_holds(&where.range, b->items[at + n].key)))
        n++;
    arena_fini(&mem);
    return gets_per_request(b->t, &b->items[at], n);
}

static void init_request(const struct bulk *b, size_t at, size_t n, struct op *op)
{
    txn_op_init(b->t, op, REQUEST_GETS, b->mode);
    op->rq.items = &b->items[at];
    op->rq.n_items = n;
    if (b->mode >= REQUEST_WRITTEN)
        op->rq.t = b->since;
}

static void note_answered(const struct bulk *b, const struct op *op)
{
    memset(&b->answered[op->rq.items - b->items], true, op->a.n_got);
    txn_bulk_charge(b->how, op->rq.items, op->a.n_got);
}

/* What this leaves unanswered, for whatever reason, is left to get_in_order(). */
static enum status get_at_once(const struct bulk *b, struct err *err)
{
    struct op like;

    if (gives_up(b->how) || !gets_are_scattered(b->t, b->items, b->n, b->mode, b->how->order))
        return ST_OK;
    init_request(b, 0, b->n, &like);
    like.a.mem = b->mem;
    return gets_fan_out(b->t, &like, b->how, b->answered, err);
}

static enum status get_in_order(const struct bulk *b, struct err *err)
{
    enum status st = ST_OK;

    for (size_t at = 0; at < b->n && st == ST_OK; at++) {
        struct op op;

        if (b->answered[at])
            continue;
        if (gives_up(b->how))
            break;
        init_request(b, at, plan_request(b, at), &op);
        op.a.mem = b->mem;
        st = txn_op_run(b->t, &op, err);
        if (st == ST_OK)
            note_answered(b, &op);
        op_fini(&op);
    }
    return st;
}

static enum status overlay_own_writes(const struct bulk *b, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; i < b->n && b->t->has_writes; i++) {
        struct mvcc_item *item = &b->items[i];
        const struct wbuf_value *own;

        TRY(txn_own_value(b->t, item->key, &own, err));
        if (own == NULL)
            continue;
        if (gives_up(b->how))
            break;
        *item = (struct mvcc_item){.key = item->key, .found = !own->tombstone};
        if (item->found)
            item->value = arena_copy(b->mem, own->value);
        txn_bulk_charge(b->how, item, 1);
    }
out:
    return st;
}

/* Only locking reads of keys that are stored in tablets go in bulk. */
static bool goes_in_bulk(const struct bulk *b)
{
    if (b->mode == 0 || !txn_may_pipeline(b->t))
        return false;
    for (size_t i = 0; i < b->n; i++)
        if (local_has(b->t->local, b->items[i].key) || txn_is_private(b->t, b->items[i].key))
            return false;
    return true;
}

static enum status join_large_values(struct bulk *b, enum txn_lock lock, struct err *err)
{
    enum status st = ST_OK;

    for (size_t i = 0; st == ST_OK && i < b->n; i++) {
        struct mvcc_item *item = &b->items[i];

        if (!item->found || large_kind_of(item->value) != LARGE_STUB || b->t->reads_as_stored)
            continue;
        b->how->incomplete |= large_get_stub(item->value).len > b->how->value_bytes_left;
        item->found = !b->how->incomplete;
        if (!item->found)
            continue;
        b->how->value_bytes_left -= large_get_stub(item->value).len;
        st = large_join(b->t, item, lock, b->mem, err);
    }
    return st;
}

enum status txn_get_all(struct txn *t, struct mvcc_item *items, size_t n, enum txn_lock lock,
                        struct txn_bulk *io_how, struct arena *mem, struct err *err)
{
    struct bulk b = {.t = t, .items = items, .n = n, .how = io_how, .mem = mem};
    enum status st;

    b.mode = txn_lock_mode(t, lock);
    for (size_t i = 0; i < n; i++)
        items[i].found = false;
    if (n == 0 || !goes_in_bulk(&b))
        return get_in_small_batches(&b, lock, err);
    TRY(txn_usable(t, err));
    for (size_t i = 0; i < n; i++) {
        ASSERT(i == 0 || bytes_cmp(items[i - 1].key, items[i].key) <= 0);
        TRY(txn_check_key(t->s, items[i].key, err));
        TRY(txn_take_wanted(t, items[i].key, lock, err));
        if (lock == TXN_LOCK_EXCLUSIVE || lock == TXN_LOCK_ROW_AND_KEY || lock == TXN_LOCK_NEW_KEY)
            txn_want(t, items[i].key);
    }
    TRY(txn_validate(t, err));
    b.answered = xcalloc(n, sizeof *b.answered);
    TRY(get_at_once(&b, err));
    TRY(get_in_order(&b, err));
    TRY(overlay_own_writes(&b, err));
    TRY(join_large_values(&b, lock, err));
out:
    if (t->lost_locks && st != ST_ABORT)
        st = txn_fail_lost_locks(t, err);
    free(b.answered);
    return st;
}

enum status txn_get_written(struct txn *t, struct mvcc_item *items, size_t n, tstamp since,
                            enum txn_written_locks locks, struct arena *mem, struct err *err)
{
    struct txn_bulk how = {.order = TXN_KEY_ORDER, .value_bytes_left = SIZE_MAX};
    struct bulk b = {.t = t,
                     .items = items,
                     .n = n,
                     .mode = locks == TXN_WRITTEN_SPAN ? REQUEST_WRITTEN : REQUEST_WRITTEN_KEYS,
                     .since = since,
                     .how = &how,
                     .mem = mem};
    enum status st;

    ASSERT(t->mode == TXN_READ_WRITE && !t->has_writes);
    TRY(txn_usable(t, err));
    for (size_t i = 0; i < n; i++) {
        ASSERT(i == 0 || bytes_cmp(items[i - 1].key, items[i].key) <= 0);
        TRY(txn_check_key(t->s, items[i].key, err));
    }
    TRY(txn_validate(t, err));
    b.answered = xcalloc(n + 1, sizeof *b.answered);
    TRY(get_in_order(&b, err));
    TRY(join_large_values(&b, TXN_LOCK_SHARED, err));
out:
    free(b.answered);
    return st;
}

#include "txn/gateway/key_fence.h"

#include "base/check.h"
#include "base/mutant.h"
#include "txn/admin/version.h"
#include "txn/gateway/scattered_gets.h"
#include "txn/space_int.h"

void txn_fence_refer_early(struct txn *t)
{
    t->refers_early = true;
}

enum txn_lock txn_fence_reference_lock(const struct txn *t)
{
    return t->refers_early ? TXN_LOCK_SHARED : TXN_LOCK_KEY_SHARE;
}

/* No other transaction can refer to a key of the session's own store or of a private range. */
static bool needs_lock(const struct txn *t, struct bytes key)
{
    return !local_has(t->local, key) && !txn_is_private(t, key);
}

/* Locks the first *out_n of the keys, and raises *io_ts to what their leader reports. */
static enum status lock_some(struct txn *t, struct mvcc_item *keys, size_t n, size_t *out_n,
                             tstamp *io_ts, struct err *err)
{
    struct op op;
    enum status st = ST_OK;

    txn_op_init(t, &op, REQUEST_LOCK_KEYS, LOCK_EXCLUSIVE);
    op.rq.items = keys;
    op.rq.n_items = n;
    TRY(txn_op_run(t, &op, err));
    *out_n = op.a.n_got;
    if (op.a.ts > *io_ts && !MUTATED(fence_at_gateway_clock))
        *io_ts = op.a.ts;
out:
    op_fini(&op);
    return st;
}

enum status txn_fence_keys(struct txn *t, struct mvcc_item *keys, size_t n, struct arena *mem,
                           tstamp *out_ts, struct err *err)
{
    bool supported = version_allows(txn_cluster_version(t->s), FEATURE_BATCHED_READS);
    size_t n_shared = 0, at = 0;
    tstamp ts = 0;
    enum status st = ST_OK;

    TRY(txn_usable(t, err));
    TRY(txn_validate(t, err));
    for (size_t i = 0; i < n; i++) {
        TRY(txn_check_key(t->s, keys[i].key, err));
        if (needs_lock(t, keys[i].key) && !MUTATED(fence_without_lock))
            keys[n_shared++] = keys[i];
    }
    if (supported && gets_are_scattered(t, keys, n_shared, LOCK_EXCLUSIVE, TXN_KEY_ORDER))
        TRY(fence_fan_out(t, keys, n_shared, &at, &ts, err));
    ts = MUTATED(fence_at_gateway_clock) ? 0 : ts;
    for (size_t got; at < n_shared; at += got) {
        size_t count = n_shared - at < TXN_GETS_MAX ? n_shared - at : TXN_GETS_MAX;

        TRY(supported ? lock_some(t, &keys[at], count, &got, &ts, err)
                      : txn_get_many(t, &keys[at], count, TXN_LOCK_KEY_UPDATE, mem, &got, err));
    }
    if (supported)
        TRY(txn_fence_advance(t, &ts, err));
    *out_ts = ts;
out:
    return st;
}

bool txn_fence_is_behind(const struct txn *t, tstamp ts)
{
    return t->seen.newest > ts;
}

enum status txn_fence_advance(struct txn *t, tstamp *io_ts, struct err *err)
{
    tstamp now;
    enum status st = space_now(t->s, &now, err);

    if (st != ST_OK)
        return st;
    if (now > *io_ts)
        *io_ts = now;
    if (t->seen.newest > *io_ts)
        *io_ts = t->seen.newest;
    return ST_OK;
}

tstamp txn_fence_read_at(struct txn *t, tstamp ts)
{
    tstamp previous = t->read_ts;

    ASSERT(t->mode == TXN_READ_WRITE);
    t->read_ts = ts;
    return previous;
}

enum status txn_fence_finish(struct txn *t, struct err *err)
{
    return txn_pass(t, err);
}

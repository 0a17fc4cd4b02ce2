#include "sim_row_locks.h"

#include "txn/gateway/row_locks.h"

enum { UNDONE_READS = 3 };

enum status row_locks_take(struct session *s, struct txn *t, struct err *err)
{
    struct rng *r = &s->world->rng;
    const enum txn_lock locks[] = {TXN_LOCK_SHARED, TXN_LOCK_EXCLUSIVE, TXN_LOCK_ROW_AND_KEY};
    struct txn_locking how = {.lock = locks[rng_below(r, 3)]};
    struct mvcc_item items[KEYS];
    uint8_t k[KEYS];
    size_t n = 0, at = 0, got;
    enum status st = ST_OK;

    how.wait = (enum txn_patience_for_locks)rng_below(r, 3);
    how.only_locks = rng_chance(r, 0.5); /* a later step may write the rows all the same */
    if (txn_isolation_of(t) == TXN_SERIALIZABLE)
        TRY(txn_look(t, err));
    for (uint32_t i = (uint32_t)rng_below(r, KEYS); i < KEYS; i++) {
        k[n] = (uint8_t)('a' + i);
        items[n] = (struct mvcc_item){.key = bytes_of(&k[n], 1)};
        n++;
    }
    s->sees_at = 0;
    for (; at < n; at += got) {
        st = txn_lock_rows(t, items + at, n - at, &how, &s->mem, &got, err);
        if (st == ST_REJECT && how.wait == TXN_FAILS)
            return ST_OK;
        TRY(st);
        for (size_t i = at; i < at + got; i++)
            if (items[i].found)
                session_see_row(s, &items[i]);
    }
out:
    return st;
}

/* Only the keys that were absent are locked, so only they are noted. */
static enum status await_keys(struct session *s, struct txn *t, enum txn_lock lock, struct err *err)
{
    uint32_t first = (uint32_t)rng_below(&s->world->rng, KEYS);
    struct mvcc_item items[KEYS];
    uint8_t keys[KEYS];
    enum status st = ST_OK;

    for (uint32_t i = first; i < KEYS; i++) {
        keys[i] = (uint8_t)('a' + i);
        items[i] = (struct mvcc_item){.key = bytes_of(&keys[i], 1)};
    }
    for (size_t at = first, got; at < KEYS; at += got) {
        TRY(txn_get_many(t, &items[at], KEYS - at, lock, &s->mem, &got, err));
        for (uint32_t i = (uint32_t)at; lock >= TXN_LOCK_IF_ABSENT && i < at + got; i++)
            if (!items[i].found && !s->own[i].there && s->x.n_seen < SEEN_MAX)
                s->x.seen[s->x.n_seen++] = (struct sim_seen){i, 0, 0};
    }
out:
    return st;
}

/* The locks of earlier and later reads of the same keys must stay. */
static enum status lock_and_undo(struct session *s, struct txn *t, struct err *err)
{
    struct rng *r = &s->world->rng;
    size_t savepoint = txn_savepoint(t);
    enum status st = ST_OK;

    for (int i = 0; i < UNDONE_READS; i++) {
        uint8_t key = (uint8_t)('a' + rng_below(r, KEYS));
        struct mvcc_item item = {.key = bytes_of(&key, 1)};
        size_t got;

        TRY(txn_get_many(t, &item, 1, rng_chance(r, 0.5) ? TXN_LOCK_SHARED : TXN_LOCK_EXCLUSIVE,
                         &s->mem, &got, err));
    }
    TRY(txn_rollback_to(t, savepoint, err));
    txn_unlock_since(t, savepoint);
    if (rng_chance(r, 0.5))
        txn_release(t, savepoint);
out:
    return st;
}

/* T39: nobody writes the rows, not even a transaction that had locked them before. */
static enum status guard_rows(struct session *s, struct txn *t, struct err *err)
{
    const struct txn_scan_options all = {.start = bytes_str("a"), .lock = TXN_LOCK_SHARED};
    struct txn_scan *scan = NULL;
    struct mvcc_item row = {0};
    enum status st;

    s->sees_at = 0;
    TRY(txn_scan_open(t, &all, &scan, err));
    txn_scan_admit_lockers(scan);
    while ((st = txn_scan_next(scan, &row.key, &row.value, err)) == ST_OK)
        session_see_row(s, &row);
out:
    txn_scan_close(scan);
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status row_locks_step(struct session *s, struct txn *t, struct err *err)
{
    struct rng *r = &s->world->rng;
    const enum txn_lock waits[] = {TXN_LOCK_AWAIT, TXN_LOCK_AWAIT_DELETER, TXN_LOCK_IF_ABSENT,
                                   TXN_LOCK_NEW_KEY};

    if (rng_chance(r, 0.25))
        return guard_rows(s, t, err);
    return rng_chance(r, 0.5) ? lock_and_undo(s, t, err)
                              : await_keys(s, t, waits[rng_below(r, 4)], err);
}

enum status row_locks_refer(struct session *s, struct txn *t, uint32_t parent, struct err *err)
{
    uint8_t key = (uint8_t)('a' + parent);
    struct mvcc_item item = {.key = bytes_of(&key, 1)};
    size_t n;
    enum status st = ST_OK;

    /* A read of an own write takes no KEY SHARE lock, and a weak level may leave a missing key
     * without one (T36). SQL writes no child then, but this session does. */
    if (!s->own[parent].there) {
        TRY(txn_get_many(t, &item, 1, TXN_LOCK_KEY_SHARE, &s->mem, &n, err));
        if (item.found || txn_isolation_of(t) == TXN_SERIALIZABLE)
            return ST_OK;
    }
    st = txn_get_many(t, &item, 1, TXN_LOCK_KEY_UPDATE, &s->mem, &n, err);
out:
    return st;
}

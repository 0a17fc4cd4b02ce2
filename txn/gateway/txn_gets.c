/* Many reads with one question. */
#include "base/check.h"
#include "txn/gateway/idle_tablets.h"
#include "txn/gateway/large.h"
#include "txn/gateway/late_reads.h"
#include "txn/gateway/private.h"
#include "txn/gateway/row_locks.h"
#include "txn/gateway/scattered_gets.h"
#include "txn/space_int.h"

static void wake_nobody(void *arg)
{
    (void)arg;
}

/* The leader on this node, on the caller's own thread. False: it takes more than that. */
static bool gets_at_once(struct txn *t, struct mvcc_item *items, size_t n, struct arena *mem,
                         size_t *out_n)
{
    struct leader *l = space_leads(t->s, items[0].key);
    struct leader_wait w;
    struct err err;
    enum status st;

    if (l == NULL)
        return false;
    w.wake = wake_nobody;
    w.kind = LEADER_WAIT_NONE;
    st = leader_gets_at(l, items, n, t->read_ts, &w, mem, out_n, &t->seen, &err);
    if (w.parked) {
        leader_unpark(l, &w);
        return false;
    }
    if (st == ST_OK)
        txn_tell_meter(t, group_number(leader_group(l)), 0);
    return st == ST_OK;
}

/* Those that its tablet holds; the first one is. ST_RETRY: it takes a request. */
static enum status gets_from_replica(struct txn *t, struct group *g, struct mvcc_item *items,
                                     size_t n, struct arena *mem, size_t *out_n, struct err *err)
{
    uint64_t epoch = tablet_epoch(group_tablet(g));
    const struct tablet_range *range = tablet_range(group_tablet(g));
    size_t done;
    enum status st = ST_OK;

    txn_tell_meter(t, group_number(g), 0);
    while (n > 1 && !range_holds(range, items[n - 1].key))
        n--;
    for (size_t i = 0; i < n && tablet_unmoved_ts(group_tablet(g)) <= t->read_ts; i++)
        TRY(tablet_expose_key(group_tablet(g), t->read_ts, items[i].key, err));
    TRY(mvcc_get_many(t->s->engine, items, n, t->read_ts, LEADER_GETS_BYTES, mem, &done, &t->seen,
                      err));
    for (size_t i = 0; i < done; i++)
        if (!txn_replica_read_is_valid(t, g, epoch, items[i].key, items[i].key))
            return ST_RETRY;
    *out_n = done;
out:
    return st;
}

/* How many keys are read. */
struct way {
    int mode;
    enum txn_lock asked; /* of txn_get_many */
    bool visible;        /* request.visible, and request.wait */
    enum txn_patience_for_locks wait;
    tstamp at;        /* txn_locking.at */
    uint8_t promises; /* enum lock_promise */
};

static enum status ask_for_many(struct txn *t, struct mvcc_item *items, size_t n, struct way way,
                                struct arena *mem, size_t *out_n, struct err *err)
{
    bool is_scattered = n > 1 && (way.promises & LOCK_UNWRITTEN) == 0 &&
                        gets_are_scattered(t, items, n, way.mode, TXN_KEY_ORDER);
    struct group *g;
    struct op op;
    enum status st;

    if (way.mode != 0 && is_scattered && (st = txn_validate(t, err)) != ST_OK)
        return st;
    if (n > 1 && !is_scattered)
        wake_tablets_of_keys(t->s, items, n);
    if (n > TXN_GETS_MAX && !is_scattered)
        n = TXN_GETS_MAX;
    if (way.mode == 0 && !is_scattered) {
        g = space_applied_at(t->s, items[0].key, items[0].key, false, t->read_ts);
        if (g == NULL && gets_at_once(t, items, n, mem, out_n))
            return ST_OK;
        if (g == NULL)
            g = txn_replica_of(t, items[0].key, items[0].key, false);
        st = g == NULL ? ST_RETRY : gets_from_replica(t, g, items, n, mem, out_n, err);
        if (st != ST_RETRY)
            return st;
    }
    txn_op_init(t, &op, REQUEST_GETS, way.mode);
    op.rq.visible = way.visible;
    op.rq.wait = way.wait;
    op.rq.ref.terms.promises |= way.promises;
    if (way.at != 0)
        op.rq.t = way.at;
    op.a.mem = mem;
    op.rq.items = items;
    op.rq.n_items = n;
    st = is_scattered    ? gets_run_scattered(t, &op, err)
         : way.mode != 0 ? txn_op_run_validated(t, &op, err)
                         : txn_op_run(t, &op, err);
    if (st == ST_OK)
        *out_n = op.a.n_got;
    op_fini(&op);
    return st;
}

static enum status gets_committed(struct txn *t, struct mvcc_item *items, size_t n, struct way way,
                                  struct arena *mem, size_t *out_n, struct err *err)
{
    enum status st = ask_for_many(t, items, n, way, mem, out_n, err);
    bool notes = way.mode == 0 && (way.asked != TXN_LOCK_LOOSE || t->records_reads);

    for (size_t i = 0; notes && st == ST_OK && i < *out_n; i++)
        st = txn_note_key(t, items[i].key, way.asked, err);
    return st;
}

/* Not all have been locked when they were written. */
static enum status lock_own(struct txn *t, struct mvcc_item *own, size_t n, int mode,
                            struct arena *mem, struct err *err)
{
    enum status st = ST_OK;

    for (size_t done = 0, got; st == ST_OK && done < n; done += got)
        st = gets_committed(t, own + done, n - done, (struct way){.mode = mode}, mem, &got, err);
    return st;
}

/* Others may have KEY SHARE on a row that the transaction has updated. Rows that the snapshot does
 * not show are left to the commit, since nobody else can see them. */
static enum status lock_own_without_wait(struct txn *t, struct mvcc_item *own, struct way way,
                                         struct arena *mem, struct err *err)
{
    const bool skips = way.wait == TXN_SKIPS;
    struct mvcc_item item = {.key = own->key};
    struct err why;
    size_t got;
    enum status st;

    way.wait = TXN_FAILS;
    st = gets_committed(t, &item, 1, way, mem, &got, &why);
    if (st == ST_REJECT && skips && memcmp(why.sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE, 5) == 0) {
        own->found = false;
        return ST_OK;
    }
    if (st != ST_OK && err != NULL)
        *err = why;
    return st;
}

/* The items that are not own writes. */
struct others {
    struct way way;
    struct arena *scratch; /* of the arrays */
    struct mvcc_item *items;
    size_t *places;
    size_t n;
};

/* Items that are own writes are answered; the others go to `rest`. */
static enum status take_own(struct txn *t, struct mvcc_item *items, size_t n, enum txn_lock lock,
                            struct arena *mem, struct others *rest, struct err *err)
{
    struct mvcc_item *locked = lock == TXN_LOCK_EXCLUSIVE || lock >= TXN_LOCK_KEY_UPDATE
                                   ? arena_alloc(rest->scratch, n * sizeof *locked)
                                   : NULL;
    size_t n_locked = 0;
    enum status st = ST_OK;

    for (size_t i = 0; i < n; i++) {
        const struct wbuf_value *own;

        TRY(txn_own_value(t, items[i].key, &own, err));
        if (own == NULL && local_has(t->local, items[i].key)) {
            items[i].found = false;
            continue;
        }
        if (own == NULL) {
            rest->places[rest->n] = i;
            rest->items[rest->n++] = items[i];
            continue;
        }
        items[i].found = !own->tombstone;
        items[i].ts = 0;
        items[i].moved = bytes_of(NULL, 0);
        if (!own->tombstone)
            items[i].value = arena_copy(mem, own->value);
        if (locked == NULL || local_has(t->local, items[i].key))
            continue;
        if (rest->way.wait != TXN_WAITS && lock == TXN_LOCK_ROW_AND_KEY)
            TRY(lock_own_without_wait(t, &items[i], rest->way, mem, err));
        else
            locked[n_locked++] = (struct mvcc_item){.key = items[i].key};
    }
    if (n_locked > 0)
        TRY(lock_own(t, locked, n_locked, txn_lock_mode(t, lock), mem, err));
out:
    return st;
}

static enum status gets_over_own(struct txn *t, struct mvcc_item *items, size_t n,
                                 enum txn_lock lock, struct way way, struct arena *mem,
                                 size_t *out_n, struct err *err)
{
    struct arena own; /* a wide batch may take a call for each key, and would fill mem */
    struct others rest = {.way = way, .scratch = n > TXN_GETS_MAX ? &own : mem};
    size_t n_got = 0;
    enum status st = ST_OK;

    if (rest.scratch != mem)
        arena_init(&own, 0);
    rest.items = arena_alloc(rest.scratch, n * sizeof *rest.items);
    rest.places = arena_alloc(rest.scratch, n * sizeof *rest.places);
    TRY(take_own(t, items, n, lock, mem, &rest, err));
    if (rest.n > 0)
        TRY(gets_committed(t, rest.items, rest.n, way, mem, &n_got, err));
    for (size_t i = 0; i < n_got; i++)
        items[rest.places[i]] = rest.items[i];
    *out_n = n_got < rest.n ? rest.places[n_got] : n;
out:
    if (rest.scratch != mem)
        arena_fini(&own);
    return st;
}

/* How many of the items, from the first one on, lie in that private range; NULL: in none. */
static size_t count_alike(const struct txn *t, const struct private_range *range,
                          const struct mvcc_item *items, size_t n)
{
    size_t alike = 1;

    while (alike < n && private_find(t, items[alike].key) == range)
        alike++;
    return alike;
}

static enum status get_many(struct txn *t, struct mvcc_item *items, size_t n, enum txn_lock lock,
                            struct way way, struct arena *mem, size_t *out_n, struct err *err)
{
    struct private_range *range;
    enum status st;

    ASSERT(n > 0 && n <= TXN_SCATTERED_KEYS_MAX);
    TRY(txn_usable(t, err));
    range = private_find(t, items[0].key);
    if (t->privates != NULL)
        n = count_alike(t, range, items, n);
    for (size_t i = 0; i < n; i++) {
        ASSERT(i == 0 || bytes_cmp(items[i - 1].key, items[i].key) <= 0);
        TRY(txn_check_key(t->s, items[i].key, err));
        if (way.wait != TXN_WAITS || range != NULL)
            continue;
        TRY(txn_take_wanted(t, items[i].key, lock, err));
        if (lock == TXN_LOCK_EXCLUSIVE || lock == TXN_LOCK_ROW_AND_KEY || lock == TXN_LOCK_NEW_KEY)
            txn_want(t, items[i].key);
    }
    if (range != NULL)
        return private_gets(t, range, items, n < TXN_GETS_MAX ? n : TXN_GETS_MAX, mem, out_n, err);
    way.mode = txn_lock_mode(t, lock);
    st = t->has_writes || t->local != NULL ? gets_over_own(t, items, n, lock, way, mem, out_n, err)
                                           : gets_committed(t, items, n, way, mem, out_n, err);
out:
    return st;
}

enum status txn_get_many(struct txn *t, struct mvcc_item *items, size_t n, enum txn_lock lock,
                         struct arena *mem, size_t *out_n, struct err *err)
{
    enum status st = get_many(t, items, n, lock, (struct way){.asked = lock}, mem, out_n, err);

    return st == ST_OK ? large_join_all(t, items, *out_n, lock, mem, err) : st;
}

static uint8_t promises_of(const struct txn *t, const struct txn_locking *how)
{
    int promises =
        (how->only_locks ? LOCK_WRITES_NOTHING : 0) | (how->keeps_keys ? LOCK_KEEPS_KEYS : 0);

    return promises != 0 && txn_can_await(t) ? (uint8_t)promises : 0;
}

enum status txn_lock_rows(struct txn *t, struct mvcc_item *items, size_t n,
                          const struct txn_locking *how, struct arena *mem, size_t *out_n,
                          struct err *err)
{
    struct way way = {
        .visible = true, .wait = how->wait, .at = how->at, .promises = promises_of(t, how)};
    enum status st = get_many(t, items, n, how->lock, way, mem, out_n, err);

    if (st == ST_REJECT && how->wait == TXN_FAILS && t->late != NULL)
        late_forget_statement(t);
    /* A row that has changed since the snapshot ends such a transaction, also one that only wanted to share it. */
    for (size_t i = 0; st == ST_OK && t->isolation == TXN_REPEATABLE_READ && i < *out_n; i++)
        if (how->wait == TXN_WAITS && items[i].found && items[i].ts > t->read_ts)
            txn_want(t, items[i].key);
    return st == ST_OK ? large_join_all(t, items, *out_n, how->lock, mem, err) : st;
}

enum status txn_leave_unwritten(struct txn *t, struct mvcc_item *items, size_t n, struct arena *mem,
                                struct err *err)
{
    const struct way way = {.mode = LOCK_EXCLUSIVE, .promises = LOCK_UNWRITTEN};
    size_t n_left = 0;
    enum status st;

    ASSERT(txn_can_await(t));
    TRY(txn_usable(t, err));
    for (size_t i = 0; i < n; i++) {
        bool wrote = local_has(t->local, items[i].key) || txn_is_private(t, items[i].key);

        if (!wrote)
            TRY(txn_wrote_since(t, TXN_VIEW_EMPTY, items[i].key, &wrote, err));
        if (!wrote)
            items[n_left++] = items[i];
    }
    for (size_t done = 0, got; done < n_left; done += got)
        TRY(ask_for_many(t, items + done, n_left - done, way, mem, &got, err));
out:
    return st;
}

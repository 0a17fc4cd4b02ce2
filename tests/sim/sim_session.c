/*
 * What a client does at its gateway: a session on a thread of its own, through txn.h, as sql/ does it.
 *
 * A value is a number that no other write has. Whatever is read is noted by key, a scan as a read of every key that it passed,
 * those without a row too: so a phantom is a read that is wrong.
 */
#include "sim_session.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/keycodec.h"
#include "sim_fan_out.h"
#include "sim_row_locks.h"
#include "sim_stream.h"
#include "txn/admin/admin.h"
#include "txn/changes/tracked.h"
#include "txn/commit/outcome_home.h"
#include "txn/core/idmap.h"
#include "txn/gateway/bulk_reads.h"
#include "txn/gateway/key_fence.h"
#include "txn/gateway/prefetch.h"
#include "txn/gateway/row_locks.h"
#include "txn/space_int.h"

enum {
    TRIES = 6,
    ROWS_MAX = 4,
    WANTS_EVERY = 4, /* seeds: attempts go by what those before them have wanted (T25) */
    EARLY_NAMES_EVERY = 2,
    PARENT = 1, /* keys: see profile.references */
    CHILD = 4,
    LARGE_EVERY = 50,       /* values */
    LARGE_BYTES = 33 * 1024 /* more than a commit may have that hands its locks on (T11) */
};

/* -------- keys and values -------- */

static struct bytes key_bytes(const uint8_t *k)
{
    return bytes_of(k, 1);
}

static uint32_t any_key(struct session *s)
{
    return (uint32_t)rng_below(&s->world->rng, KEYS);
}

static uint64_t value_of(struct bytes b)
{
    struct rd r = rd_of(b);

    return rd_u64(&r);
}

/* -------- what was seen -------- */

static void see(struct session *s, uint32_t key, uint64_t value)
{
    const struct sim_put *own = &s->own[key];

    if (own->there) {
        if (own->value != value)
            sim_fail(s->world, "a transaction reads %llu of %c, and has written %llu",
                     (unsigned long long)value, (int)('a' + key), (unsigned long long)own->value);
        return;
    }
    if (s->x.n_seen < SEEN_MAX)
        s->x.seen[s->x.n_seen++] = (struct sim_seen){key, value, s->sees_at};
}

/* Of the next read. What a plain one sees under a weak isolation level is of its snapshot, and of nothing else. */
static enum txn_lock any_lock(struct session *s, const struct txn *t)
{
    double x = rng_unit(&s->world->rng);
    enum txn_lock lock = x < 0.5 ? TXN_LOCK_PLAIN : x < 0.8 ? TXN_LOCK_SHARED : TXN_LOCK_EXCLUSIVE;

    s->sees_at =
        t->mode == TXN_READ_WRITE && t->isolation != TXN_SERIALIZABLE && lock == TXN_LOCK_PLAIN
            ? txn_snapshot_ts(t)
            : 0;
    return lock;
}

static enum status get_one(struct session *s, struct txn *t, struct err *err)
{
    uint32_t key = any_key(s);
    uint8_t k = (uint8_t)('a' + key);
    struct bytes value;
    enum status st = txn_get(t, key_bytes(&k), any_lock(s, t), &s->mem, &value, NULL, err);

    if (st == ST_OK || st == ST_NOTFOUND)
        see(s, key, st == ST_OK ? value_of(value) : 0);
    return st == ST_NOTFOUND ? ST_OK : st;
}

static enum status get_many(struct session *s, struct txn *t, struct err *err)
{
    struct mvcc_item items[KEYS];
    uint8_t k[KEYS];
    uint32_t first = any_key(s);
    size_t n = 0, at = 0, got;
    enum txn_lock lock = any_lock(s, t);
    enum status st = ST_OK;

    for (uint32_t i = first; i < KEYS; i++) {
        if (i > first && rng_chance(&s->world->rng, 0.4))
            continue;
        k[n] = (uint8_t)('a' + i);
        items[n] = (struct mvcc_item){.key = key_bytes(&k[n])};
        n++;
    }
    for (; at < n; at += got) {
        struct txn_bulk how = {(enum txn_lock_order)rng_below(&s->world->rng, 2), SIZE_MAX, false};

        got = n - at;
        TRY(rng_chance(&s->world->rng, 0.5)
                ? txn_get_all(t, items + at, got, lock, &how, &s->mem, err)
                : txn_get_many(t, items + at, n - at, lock, &s->mem, &got, err));
        for (size_t i = at; i < at + got; i++)
            see(s, (uint32_t)(k[i] - 'a'), items[i].found ? value_of(items[i].value) : 0);
    }
out:
    return st;
}

void session_see_row(struct session *s, const struct mvcc_item *row)
{
    see(s, (uint32_t)(row->key.ptr[0] - 'a'), value_of(row->value));
}

/* V10: the keys that a skip scan does not want. */
static bool is_skipped(uint32_t key)
{
    return key == 2 || key == 3;
}

static bool is_not_skipped(void *arg, struct bytes key, struct bytes value)
{
    (void)arg;
    (void)value;
    return !is_skipped((uint32_t)(key.ptr[0] - 'a'));
}

static bool skipped_span(void *arg, struct bytes key, struct buf *out_start, struct buf *out_end)
{
    buf_put_u8(out_start, 'c');
    buf_put_u8(out_end, 'e');
    return !is_not_skipped(arg, key, key);
}

/* Keys that the scan passed without a row, from *next to the one that it has come to. */
static void see_gap(struct session *s, const struct txn_scan_options *o, uint32_t *next,
                    uint32_t to)
{
    for (; *next != to; *next += o->reverse ? -1u : 1u)
        if (o->skip == NULL || !is_skipped(*next))
            see(s, *next, 0);
}

/* T29: the scan that follows, the span below it, and keys that later reads may ask for. */
static enum status prefetch(struct session *s, struct txn *t, const struct txn_scan_options *next,
                            struct err *err)
{
    struct txn_scan_options below = {
        .start = bytes_str("a"), .end = next->start, .lock = next->lock, .limit = next->limit};

    txn_prefetch_begin(t);
    txn_prefetch_scan(t, next);
    txn_prefetch_scan(t, &below);
    for (uint32_t i = any_key(s); i < KEYS; i++) {
        uint8_t k = (uint8_t)('a' + i);

        txn_prefetch_key(t, key_bytes(&k), next->lock);
    }
    return txn_prefetch_fetch(t, NULL, err);
}

static enum status scan(struct session *s, struct txn *t, struct err *err)
{
    struct rng *r = &s->world->rng;
    uint32_t low = any_key(s), high = low + 1 + (uint32_t)rng_below(r, KEYS - low);
    uint8_t k[2] = {(uint8_t)('a' + low), (uint8_t)('a' + high)};
    struct txn_scan_options o = {.start = key_bytes(&k[0]),
                                 .end = high < KEYS ? key_bytes(&k[1]) : bytes_of(NULL, 0),
                                 .reverse = rng_chance(r, 0.3),
                                 .read_ahead = true,
                                 .lock = any_lock(s, t),
                                 .limit = rng_chance(r, 0.5) ? 1 + rng_below(r, 3) : 0};
    uint32_t next = o.reverse ? high - 1 : low;
    struct txn_scan *sc = NULL;
    struct bytes key, value;
    uint64_t n = 0;
    enum status st;

    if (s->world->prof.skip_scans && rng_chance(r, 0.5)) {
        o.filter = is_not_skipped;
        o.skip = skipped_span;
    }
    if (rng_chance(r, 0.2))
        TRY(prefetch(s, t, &o, err));
    TRY(txn_scan_open(t, &o, &sc, err));
    while ((st = txn_scan_next(sc, &key, &value, err)) == ST_OK) {
        see_gap(s, &o, &next, (uint32_t)(key.ptr[0] - 'a'));
        see(s, next, value_of(value));
        next += o.reverse ? -1u : 1u;
        if (++n == o.limit)
            goto out;
    }
    if (st == ST_NOTFOUND) {
        see_gap(s, &o, &next, o.reverse ? low - 1 : high);
        st = ST_OK;
    }
out:
    txn_scan_close(sc);
    return st;
}

static enum status read_some(struct session *s, struct txn *t, struct err *err)
{
    double x = rng_unit(&s->world->rng);

    if (t->mode == TXN_READ_WRITE && rng_chance(&s->world->rng, 0.1))
        return row_locks_take(s, t, err);
    if (txn_can_await(t) && rng_chance(&s->world->rng, 0.2))
        return row_locks_step(s, t, err);
    return x < 0.5 ? get_one(s, t, err) : x < 0.7 ? get_many(s, t, err) : scan(s, t, err);
}

/* -------- writes -------- */

static enum status put(struct session *s, struct txn *t, uint32_t key, uint64_t value,
                       struct err *err)
{
    uint8_t k = (uint8_t)('a' + key);
    struct buf b = {0};
    enum status st =
        key == CHILD && s->world->prof.references ? row_locks_refer(s, t, PARENT, err) : ST_OK;

    if (st != ST_OK)
        return st;
    buf_put_u64(&b, value);
    if (value % LARGE_EVERY == 1)
        memset(buf_extend(&b, LARGE_BYTES), 0, LARGE_BYTES);
    st = value == 0
             ? (s->world->prof.streams ? txn_delete_tracked : txn_delete)(t, key_bytes(&k), err)
             : (s->world->prof.streams ? txn_put_tracked : txn_put)(t, key_bytes(&k), buf_bytes(&b),
                                                                    err);
    buf_fini(&b);
    s->own[key] = (struct sim_put){true, value};
    s->x.writes = true;
    return st;
}

static enum status write_some(struct session *s, struct txn *t, struct err *err)
{
    struct world *w = s->world;
    uint64_t n = 1 + rng_below(&w->rng, ROWS_MAX - 1);
    enum status st = ST_OK;

    for (uint64_t i = 0; i < n; i++)
        TRY(put(s, t, any_key(s), rng_chance(&w->rng, 0.2) ? 0 : ++w->n_values, err));
out:
    return st;
}

/* T30: the remover of the parent reads the child without a lock, and that must stand until the
 * commit, as a locking read does. */
static enum status remove_parent(struct session *s, struct txn *t, struct err *err)
{
    uint8_t parent = 'a' + PARENT, child = 'a' + CHILD;
    struct mvcc_item item = {.key = key_bytes(&parent)};
    tstamp fence, snapshot;
    size_t n;
    enum status st;

    TRY(txn_fence_keys(t, &item, 1, &s->mem, &fence, err));
    item = (struct mvcc_item){.key = key_bytes(&child)};
    snapshot = txn_fence_read_at(t, fence);
    st = txn_get_many(t, &item, 1, fence != 0 ? TXN_LOCK_LOOSE : TXN_LOCK_SHARED, &s->mem, &n, err);
    (void)txn_fence_read_at(t, snapshot); /* returns the fence */
    TRY(st);
    TRY(txn_fence_finish(t, err));
    /* The read does not check that the fence still stands. A commit or a result does. */
    TRY(txn_fence_keys(t, &(struct mvcc_item){.key = key_bytes(&parent)}, 1, &s->mem, &fence, err));
    s->sees_at = 0;
    see(s, CHILD, item.found ? value_of(item.value) : 0);
    st = put(s, t, PARENT, 0, err);
out:
    return st;
}

/* Splits at the key with some chance, while the session's transaction is open. */
static bool split_meanwhile(struct session *s, uint32_t key, double chance)
{
    struct world *w = s->world;
    struct txn_patience how = {.deadline_mono_ns = space_mono(s->node->space) + NS_PER_S / 2};
    uint8_t k = (uint8_t)('a' + key);
    struct err err;

    if (!w->prof.splits || w->healed || w->n_splits >= SPLITS_MAX || key == 0 ||
        !rng_chance(&w->rng, chance))
        return false;
    w->n_splits++;
    return txn_split(s->node->space, key_bytes(&k), rng_chance(&w->rng, 0.5), &how, &err) == ST_OK;
}

/* T31: a split carries the lock of a read away. The new tablet may lose it, as if it had expired,
 * and others then have time to write the key. */
static enum status read_across_split(struct session *s, struct txn *t, struct err *err)
{
    struct world *w = s->world;
    uint32_t key = any_key(s);
    uint8_t k = (uint8_t)('a' + key);
    struct mvcc_item item = {.key = key_bytes(&k)};
    size_t n;
    enum status st;

    TRY(txn_get_many(t, &item, 1, TXN_LOCK_SHARED, &s->mem, &n, err));
    s->sees_at = 0;
    see(s, key, item.found ? value_of(item.value) : 0);
    if (!split_meanwhile(s, key, 1))
        goto out;
    fiber_sleep(w, NULL, rng_between(&w->rng, 0, 100 * NS_PER_MS));
    for (size_t i = 0; i < w->n_nodes; i++) {
        struct leader *l = w->nodes[i].up ? space_leads(w->nodes[i].space, item.key) : NULL;

        if (l != NULL && rng_chance(&w->rng, 0.5))
            (void)leader_rollback(l, t->ref.id);
    }
    fiber_sleep(w, NULL, rng_between(&w->rng, 0, NS_PER_S / 2));
out:
    return st;
}

/* Tells the client the transaction's id, and its home if it has one. */
static void tell_name(struct session *s, struct txn *t)
{
    s->named |= txn_name(t, &s->x.id, NULL) == ST_OK;
    if (s->home == 0)
        s->home = txn_choose_home(t);
}

/* Many writes, mostly of new keys, some of which a savepoint takes back. Where the buffer spills
 * they are staged at once (T33). */
static enum status write_many(struct session *s, struct txn *t, struct err *err)
{
    struct world *w = s->world;
    uint32_t first = any_key(s), undone_from = (uint32_t)rng_below(&w->rng, 2 * KEYS);
    struct sim_put own[KEYS];
    size_t savepoint = 0;
    bool wrote = false;
    enum status st = ST_OK;

    for (uint32_t i = 0; i < KEYS; i++) {
        if (i == undone_from) {
            savepoint = txn_savepoint(t);
            memcpy(own, s->own, sizeof own);
            wrote = s->x.writes;
        }
        TRY(put(s, t, (first + i) % KEYS, ++w->n_values, err));
        if (savepoint != 0)
            s->x.undone[(first + i) % KEYS] = s->own[(first + i) % KEYS].value;
        if (i >= KEYS / 2)
            (void)split_meanwhile(s, any_key(s), 0.05);
        if (rng_chance(&w->rng, 0.1))
            fiber_sleep(w, NULL, rng_between(&w->rng, 0, 20 * NS_PER_MS));
    }
    if (savepoint != 0) {
        if (s->world->o.seed % EARLY_NAMES_EVERY == 0) /* T46: the home may lose its writes */
            tell_name(s, t);
        TRY(txn_rollback_to(t, savepoint, err));
        memcpy(s->own, own, sizeof own);
        s->x.writes = wrote;
    }
out:
    return st;
}

/* -------- ends -------- */

struct async {
    struct waker waker;
    bool ended;
    enum status st;
    tstamp ts;
    struct err err;
};

static void on_committed(void *arg, enum status st, tstamp ts, const struct err *err)
{
    struct async *a = arg;

    a->st = st;
    a->ts = ts;
    if (err != NULL)
        a->err = *err;
    a->ended = true;
    waker_call(&a->waker);
}

static enum status commit_async(struct session *s, struct txn *t, tstamp *out_ts, struct err *err)
{
    struct async a = {.st = ST_OK};

    txn_commit(t, (struct txn_done){on_committed, &a});
    while (!a.ended)
        fiber_sleep(s->world, &a.waker, -1);
    *out_ts = a.ts;
    if (a.st != ST_OK)
        *err = a.err;
    return a.st;
}

static void note(struct session *s)
{
    struct world *w = s->world;

    s->x.ended = w->now;
    if (s->node->up && s->life == s->node->life)
        VEC_PUSH(w->txns, w->n_txns, w->cap_txns) = s->x;
}

/* T34: the commit of a guarded id needs no abort record to fail, because its locks are gone. No
 * run is long enough for that record to be forgotten. */
static void check_guard(struct session *s, struct txn *t)
{
    struct txn_patience how = {.deadline_mono_ns = space_mono(t->s) + NS_PER_S};
    struct err err;
    tstamp ts;

    if (txn_outcome_at(t->s, s->x.id, s->home, &how, &ts, &err) != ST_ABORT)
        return;
    for (struct txn_part *p = &t->part; p != NULL; p = p->more)
        if (p->at != 0 && p->term != 0 && txn_check_locks(p, &err) != ST_OK)
            return;
    if (!s->world->prof.lying_clock)
        sim_fail(s->world, "a guarded id was reported as aborted, and has kept all its locks");
}

static enum status end_writer(struct session *s, struct txn *t, struct err *err)
{
    struct world *w = s->world;
    tstamp ts = 0;
    enum status st;

    if (s->named || rng_chance(&w->rng, 0.6))
        tell_name(s, t);
    if (s->named && t->name_guarded && rng_chance(&w->rng, 0.01))
        check_guard(s, t);
    /* What was read need not be answered for before the commit, which has to lie above it. */
    st = s->x.writes && rng_chance(&w->rng, 0.2) ? commit_async(s, t, &ts, err)
                                                 : txn_commit_wait(t, &ts, err);
    s->x.id = txn_id_of(t);
    memcpy(s->x.put, s->own, sizeof s->x.put);
    s->x.ts = ts;
    s->x.end = st == ST_OK ? SIM_COMMITTED : st == ST_UNKNOWN ? SIM_DOUBT : SIM_ABORTED;
    w->r.n_survived += st == ST_OK && space_was_handed(w, t->ref.id);
    return st;
}

/* -------- transactions -------- */

static unsigned any_object(struct world *w)
{
    return w->prof.objects ? (unsigned)rng_below(&w->rng, SIM_OBJECTS + 1) : SIM_OBJECTS;
}

static const struct schema_scope *scope_of(unsigned object, struct schema_scope *room)
{
    *room = (struct schema_scope){0};
    scope_add(room, object);
    return object == SIM_OBJECTS ? NULL : room;
}

static enum status begin(struct session *s, struct txn_options *o, struct txn **out,
                         struct err *err)
{
    struct world *w = s->world;
    struct txn_space *space = s->node->space;
    struct txn_schema_lease lease;
    struct schema_scope uses;
    struct txn_patience how = {.cancel = s->can_cancel ? &s->cancelled : NULL};
    bool planned = rng_chance(&w->rng, 0.7);
    enum status st = ST_OK;

    memset(s->own, 0, sizeof s->own);
    memset(s->x.undone, 0, sizeof s->x.undone);
    s->named = false;
    s->home = 0;
    s->x.n_seen = s->x.n_shown = 0;
    s->x.writes = false;
    s->x.schema = -1;
    s->x.newest = s->x.shown = 0;
    s->x.end = s->x.repeated ? SIM_DOUBT : SIM_OPEN;
    if (planned) {
        s->x.object = s->changes_schema ? SIM_OBJECTS : any_object(w);
        TRY(txn_schema_lease(space, &how, scope_of(s->x.object, &uses), &lease, err));
        if (rng_chance(&w->rng, 0.1)) /* a plan that is kept for a while */
            fiber_sleep(w, NULL, rng_between(&w->rng, 0, 300 * NS_PER_MS));
    }
    o->cancel = how.cancel;
    if (rng_chance(&w->rng, 0.05))
        o->deadline_mono_ns = space_mono(space) + rng_between(&w->rng, NS_PER_MS, 500 * NS_PER_MS);
    TRY(txn_begin(space, o, out, err));
    s->ref = (*out)->ref.id;
    if (planned) {
        txn_set_schema(*out, &lease);
        s->x.schema = lease.from;
    }
    if (o->age == LOCK_AGE_OF_JOB) /* T40 relies on that */
        txn_set_lock_timeout(*out, 3 * (int64_t)NS_PER_S);
    if (rng_chance(&w->rng, 0.1))
        txn_set_lock_timeout(*out, rng_between(&w->rng, NS_PER_MS, 500 * NS_PER_MS));
out:
    return st;
}

/* Before now or, as one has it from a node whose clock is ahead, behind: then what is seen must stay so until that time. */
static int64_t some_time(struct world *w)
{
    return rng_chance(&w->rng, 0.4) ? rng_between(&w->rng, 0, AHEAD_NS)
                                    : -rng_between(&w->rng, 0, 3LL * NS_PER_S);
}

/* Its node leads, and will hand over while it reads: what it was promised must hold all the same, or it is not answered. */
static bool may_linger(struct session *s)
{
    struct world *w = s->world;

    return !w->healed && w->lingers == NULL && s->node->term != 0 && rng_chance(&w->rng, 0.1);
}

static enum status read_only(struct session *s, struct err *err)
{
    struct world *w = s->world;
    struct txn_options o = {.mode = TXN_READ_ONLY};
    /* Some read on and on, until their own replica knows as much as the leader. */
    uint64_t n = rng_chance(&w->rng, 0.03) ? 30 : 1 + rng_below(&w->rng, 3);
    struct txn *t = NULL;
    bool lingers = may_linger(s);
    tstamp now;
    enum status st;

    s->x.kind = SIM_READ_ONLY;
    s->x.strong = !lingers && rng_chance(&w->rng, 0.7);
    if (!s->x.strong) {
        TRY(space_now(s->node->space, &now, err));
        o.read_ts = now + (lingers ? w->prof.lease_ns / 4 : some_time(w));
    }
    TRY(begin(s, &o, &t, err));
    s->x.ts = txn_read_ts(t);
    if (lingers)
        w->lingers = w->running;
    for (uint64_t i = 0; i < n; i++)
        TRY(read_some(s, t, err));
    if (rng_chance(&w->rng, 0.1))
        TRY(fan_out_check(s, t, err));
    TRY(txn_answer(t, err));
    s->x.end = SIM_COMMITTED;
    w->r.n_reads++;
out:
    if (w->lingers == w->running)
        w->lingers = NULL;
    txn_free(t);
    return st;
}

static enum txn_isolation any_isolation(struct world *w)
{
    double x = rng_unit(&w->rng);

    return x < 0.6 ? TXN_SERIALIZABLE : x < 0.8 ? TXN_REPEATABLE_READ : TXN_READ_COMMITTED;
}

/* Keys from b on, up to d, are kept three times as long as the others. */
static enum status keep_longer(const struct world *w, struct txn *t, struct err *err)
{
    return w->prof.history_ns == 0
               ? ST_OK
               : txn_keep_history(t, bytes_str("b"), bytes_str("d"), 3 * w->prof.history_ns, err);
}

/* As the catalog's rows lie: the first tablet has it, always. */
static enum status change_object(struct txn *t, unsigned object, struct err *err)
{
    char value[] = SIM_CHANGED "0";
    struct schema_scope rows;
    struct buf key = {0};
    enum status st;

    value[strlen(SIM_CHANGED)] = (char)('0' + object);
    key_put_id(&key, 0);
    st = txn_schema_change(t, scope_of(object, &rows), err);
    if (st == ST_OK)
        st = txn_put(t, buf_bytes(&key), bytes_str(value), err);
    buf_fini(&key);
    return st;
}

static enum status read_write(struct session *s, tstamp *io_age, struct err *err)
{
    struct world *w = s->world;
    struct txn_options o = {.mode = TXN_READ_WRITE, .age = *io_age, .isolation = any_isolation(w)};
    bool lockless = rng_chance(&w->rng, 0.6);
    uint64_t n = rng_below(&w->rng, 4);
    struct txn *t = NULL;
    uint8_t k = (uint8_t)('a' + any_key(s));
    enum status st;

    s->x.kind = SIM_READ_WRITE;
    if (w->o.seed % WANTS_EVERY == 0)
        o.wants = &s->wants;
    TRY(begin(s, &o, &t, err));
    if (*io_age == 0)
        *io_age = txn_id_of(t).start;
    else
        TRY(txn_preclaim(t, err));
    if (s->changes_schema) {
        s->x.changes_schema = true;
        TRY(change_object(t, any_object(w), err));
        TRY(keep_longer(w, t, err));
    }
    if (rng_chance(&w->rng, 0.1))
        TRY(txn_lock_key(t, key_bytes(&k), TXN_LOCK_EXCLUSIVE, err));
    TRY(session_lock_tables(s, t, err));
    for (uint64_t i = 0; i < n; i++) {
        if (lockless)
            TRY(txn_snapshot(t, err));
        TRY(w->prof.references && rng_chance(&w->rng, 0.2) ? remove_parent(s, t, err)
                                                           : read_some(s, t, err));
        if (rng_chance(&w->rng, 0.2))
            TRY(write_some(s, t, err));
        if (rng_chance(&w->rng, 0.1)) { /* its client is shown what there is so far */
            TRY(txn_answer(t, err));
            s->x.shown = t->seen.newest;
            s->x.n_shown = s->x.n_seen;
        }
        if (rng_chance(&w->rng, 0.2)) /* its client thinks */
            fiber_sleep(w, NULL, rng_between(&w->rng, 0, 20 * NS_PER_MS));
    }
    TRY(session_lock_tables(s, t, err));
    if (w->prof.splits && rng_chance(&w->rng, w->prof.splits_under_locks ? 0.5 : 0.05))
        TRY(read_across_split(s, t, err));
    if (!s->changes_schema && rng_chance(&w->rng, 0.1))
        TRY(write_many(s, t, err));
    else if (n == 0 || s->changes_schema || rng_chance(&w->rng, 0.8))
        TRY(write_some(s, t, err));
    if (rng_chance(&w->rng, 0.03)) { /* it thinks better of it */
        s->x.id = txn_id_of(t);
        s->x.end = SIM_ABORTED;
        goto out;
    }
    TRY(end_writer(s, t, err));
    w->r.n_writes += s->x.writes;
    w->r.n_schemas += s->changes_schema;
out:
    s->x.newest = t == NULL ? 0 : t->seen.newest;
    txn_free(t);
    return st;
}

/* The same writes under the same id, as often as it is asked for. */
static enum status write_again(struct session *s, struct err *err)
{
    struct txn_options o = {.mode = TXN_READ_WRITE, .id = s->job.id};
    struct txn *t = NULL;
    enum status st;

    s->x.kind = SIM_READ_WRITE;
    s->x.repeated = true;
    s->x.id = s->job.id;
    s->x.end = SIM_DOUBT;
    TRY(begin(s, &o, &t, err));
    for (size_t i = 0; i < s->job.n_puts; i++)
        TRY(put(s, t, s->job.puts[i].key, s->job.puts[i].value, err));
    TRY(end_writer(s, t, err));
    s->world->r.n_writes++;
out:
    /* That this attempt came to nothing says nothing of the others. */
    if (s->x.end == SIM_ABORTED)
        s->x.end = SIM_DOUBT;
    txn_free(t);
    return st;
}

static enum status ask(struct session *s, struct err *err)
{
    struct txn_patience how = {.cancel = s->can_cancel ? &s->cancelled : NULL};
    enum status st;

    s->x = (struct sim_txn){
        .kind = SIM_QUESTION, .id = s->job.id, .schema = -1, .began = s->world->now};
    st = txn_outcome_at(s->node->space, s->job.id, s->job.home, &how, &s->x.ts, err);
    s->x.end = st == ST_OK       ? SIM_COMMITTED
               : st == ST_ABORT  ? SIM_ABORTED
               : st == ST_REJECT ? SIM_OPEN /* nobody will ever know */
                                 : SIM_DOUBT;
    return st;
}

/* Whatever comes of it: that nobody notices is checked by all others. */
static enum status split(struct session *s, struct err *err)
{
    struct txn_patience how = {.cancel = s->can_cancel ? &s->cancelled : NULL};
    uint8_t k = (uint8_t)('a' + 1 + rng_below(&s->world->rng, KEYS - 1));

    s->x = (struct sim_txn){.kind = SIM_QUESTION, .schema = -1, .began = s->world->now};
    return txn_split(s->node->space, key_bytes(&k), rng_chance(&s->world->rng, 0.3), &how, err);
}

/* Two tablets that meet, as far as this node knows. */
static enum status merge(struct session *s, struct err *err)
{
    struct txn_patience how = {.cancel = s->can_cancel ? &s->cancelled : NULL};
    struct store *store = s->node->store;
    struct bytes at = {0};
    uint64_t n = 0;
    enum status st;

    s->x = (struct sim_txn){.kind = SIM_QUESTION, .schema = -1, .began = s->world->now};
    for (struct group *g = NULL; (g = store_next_group(store, g)) != NULL;) {
        const struct tablet_range *range = tablet_range(group_tablet(g));

        if (!range->none && range->start.len > 0 && rng_below(&s->world->rng, ++n) == 0)
            at = range->start;
    }
    if (n == 0)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "there is one tablet");
    st = txn_merge(s->node->space, at, &how, err);
    s->world->r.n_merges += st == ST_OK;
    sim_trace(s->world, "n%u joined two tablets: %s", s->node->id, st == ST_OK ? "done" : err->msg);
    return st;
}

static enum status run_job(struct session *s, struct err *err)
{
    struct world *w = s->world;
    tstamp age = w->prof.table_locks && rng_chance(&w->rng, 0.1) ? LOCK_AGE_OF_JOB : 0; /* T40 */
    enum status st = ST_OK;

    if (s->job.kind == JOB_ASK)
        return ask(s, err);
    if (s->job.kind == JOB_REPEAT)
        return write_again(s, err);
    if (s->job.kind == JOB_SPLIT)
        return split(s, err);
    if (s->job.kind == JOB_STREAM)
        return stream_consume(s, err);
    if (s->job.kind == JOB_MERGE)
        return merge(s, err);
    for (int i = 0; i < TRIES; i++) {
        s->x.began = w->now;
        st = s->job.kind == JOB_READ ? read_only(s, err) : read_write(s, &age, err);
        if ((st != ST_ABORT && st != ST_RETRY) || s->cancelled || !s->node->up)
            break;
        w->r.n_again++;
        note(s);
        fiber_sleep(w, NULL, rng_between(&w->rng, 0, 5 * NS_PER_MS));
    }
    return st;
}

/* -------- life -------- */

static void run(void *arg)
{
    struct session *s = arg;
    struct world *w = s->world;
    struct err err;
    enum status st = run_job(s, &err);

    sim_trace(w, "client %u at n%u, job %d, %lld.%u.%u: %s%s%.100s", s->client, s->node->id,
              (int)s->job.kind, (long long)s->x.id.start, s->x.id.gateway, s->x.id.counter,
              status_name(st), st == ST_OK ? "" : ": ", st == ST_OK ? "" : err.msg);
    note(s);
    if (!s->given_up)
        client_answer(w, s->client, s->node->up ? &s->x : NULL);
    if (s->home != 0 && s->x.end == SIM_COMMITTED && s->x.writes && rng_chance(&w->rng, 0.2))
        fan_out_check_home(s, s->x.ts);
    s->over = true;
    wants_clear(&s->wants);
    arena_fini(&s->mem);
}

struct session *session_start(struct world *w, uint32_t client, struct sim_node *n,
                              const struct sim_job *job)
{
    struct session *s = arena_zalloc(&w->mem, sizeof *s);

    s->world = w;
    s->node = n;
    s->life = n->life;
    s->client = client;
    s->job = *job;
    s->x.began = w->now;
    s->can_cancel = rng_chance(&w->rng, 0.3);
    s->changes_schema =
        w->prof.schema > 0 && job->kind == JOB_WRITE && rng_chance(&w->rng, w->prof.schema);
    arena_init(&s->mem, 0);
    s->next = w->sessions;
    w->sessions = s;
    fiber_start(w, n, run, s);
    return s;
}

void session_give_up(struct session *s)
{
    s->given_up = s->cancelled = true;
}

bool session_is_open(const struct world *w, struct txn_id ref)
{
    for (const struct session *s = w->sessions; s != NULL; s = s->next)
        if (!s->over && txn_id_eq(s->ref, ref))
            return true;
    return false;
}

size_t sessions_open(const struct world *w)
{
    size_t n = 0;

    for (const struct session *s = w->sessions; s != NULL; s = s->next)
        n += !s->over;
    return n;
}

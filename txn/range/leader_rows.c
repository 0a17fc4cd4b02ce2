#include "txn/range/leader_rows.h"

#include "base/check.h"
#include "base/mutant.h"
#include "txn/range/leader_int.h"

/* Rows that have left their keys: T35. */

bool leader_tells_rows_apart(const struct leader *l, const struct leader_ref *ref)
{
    return ref->weak && version_allows(l->o.version, FEATURE_ROW_LOCK_TERMS);
}

struct end_search {
    tstamp after, newest;
    struct arena *mem;
    struct mvcc_item end; /* the earliest one so far; ts 0: none */
};

static void search_pending(void *arg, struct readmark_write *write)
{
    const struct lcommit *c = KEYTREE_OWNER(write, struct lcommit, mark);
    struct end_search *s = arg;
    tstamp ts = c->kind == RECORD_COMMIT ? write->s : c->decided;
    struct record_write got;

    if (ts <= s->after || ts > s->newest || (s->end.ts != 0 && ts > s->end.ts))
        return;
    if (record_find(c->decided != 0 ? buf_bytes(&c->body) : c->cmd.body, s->end.key, &got) != ST_OK)
        return;
    if (got.tombstone || got.moved.len > 0) {
        s->end.ts = ts;
        s->end.moved = arena_copy(s->mem, got.moved);
    }
}

/* Applied versions precede the pending ones. */
static enum status search_applied(struct leader *l, struct end_search *s, struct mvcc_item *item,
                                  struct err *err)
{
    enum status st;

    TRY(tablet_expose_key(group_tablet(l->o.group), TSTAMP_MAX, item->key, err));
    TRY(mvcc_first_end(l->o.engine, &s->end, s->after, s->newest, s->mem, err));
    if (s->end.ts == 0 || MUTATED(new_row_taken_for_old))
        return ST_OK;
    ASSERT(s->end.ts > s->after); /* T35 */
    item->ts = s->end.ts;
    item->moved = bytes_eq(s->end.moved, item->key) ? bytes_of(NULL, 0) : s->end.moved;
    st = ST_NOTFOUND;
out:
    return st;
}

enum status leader_row_survives(struct leader *l, struct mvcc_item *item, tstamp after,
                                tstamp newest, struct arena *mem, struct err *err)
{
    struct end_search s = {after, newest, mem, {.key = item->key}};

    /* A write is applied before it stops being pending, so this order misses none. */
    leader_lock_mu(l);
    readmark_each_at(l->marks, item->key, search_pending, &s);
    leader_unlock_mu(l);
    return search_applied(l, &s, item, err);
}

enum status leader_locked_row_survives(struct leader *l, struct mvcc_item *item, tstamp after,
                                       struct arena *mem, struct err *err)
{
    struct end_search s = {after, TSTAMP_MAX, mem, {.key = item->key}};

    return search_applied(l, &s, item, err);
}

static bool ends_row(void *body, struct bytes key)
{
    struct record_write got;

    return record_find(*(struct bytes *)body, key, &got) == ST_OK &&
           (got.tombstone || got.moved.len > 0);
}

/* A waiter for KEY SHARE waits at the row's existence, which is its key and a zero byte. */
static bool ends_awaited_row(void *body, struct bytes key)
{
    return ends_row(body, key) || (key.len > 1 && key.ptr[key.len - 1] == 0 &&
                                   ends_row(body, bytes_of(key.ptr, key.len - 1)));
}

static void ask_again_locked(struct leader *l, struct lock_owner *waiter)
{
    struct ltxn *x = KEYTREE_OWNER(waiter, struct ltxn, owner);
    struct lock_events ev;

    x->waited.left_mono = leader_mono(l);
    lock_cancel(l->locks, waiter, &ev);
    leader_publish_locked(l, &ev);
    leader_wake_txn_locked(x);
}

void leader_wake_row_waiters_locked(struct leader *l, const struct lcommit *c)
{
    struct bytes body = buf_bytes(&c->body);
    struct lock_owner *o;

    /* A participant may have been aborted. Its waiters then ask in vain, and keep their age. */
    if (body.len == 0 || MUTATED(waiter_outlasts_its_row))
        return;
    while ((o = lock_find_row_waiter(l->locks, ends_awaited_row, &body)) != NULL)
        ask_again_locked(l, o);
}

static void drop_claim_locked(struct leader *l, struct ltxn *x, struct bytes key, int64_t claim)
{
    struct lock_events ev;

    if (x->owner.state != LOCK_OWNER_ACTIVE || x->commit != NULL || x->owner.n_held == 0)
        return;
    lock_drop_claim(l->locks, &x->owner, key, claim, &ev);
    leader_publish_locked(l, &ev);
}

enum status leader_drop_claim(struct leader *l, struct leader_ref *ref, struct bytes key,
                              struct err *err)
{
    struct ltxn *x;
    enum status st;

    leader_lock_mu(l);
    st = leader_find_locked(l, ref, &x, err);
    if (st == ST_OK)
        drop_claim_locked(l, x, key, ref->terms.claim);
    leader_unlock_mu(l);
    return st;
}

/* Waits that keep no lock: T36. */

/* Keeps the leading items that the tablet holds and no other transaction is writing. */
static enum status keep_quiet(struct leader *l, struct leader_ref *ref, struct leader_awaiting *io,
                              struct err *err)
{
    struct ltxn *x;
    size_t n = 0;
    enum status st;

    leader_lock_mu(l);
    st = leader_find_locked(l, ref, &x, err);
    while (st == ST_OK && n < io->n && range_holds(leader_range(l), io->items[n].key) &&
           (MUTATED(writer_not_awaited) ||
            !lock_has_writer(l->locks, &x->owner, io->items[n].key, io->unless)))
        n++;
    leader_unlock_mu(l);
    io->n = n;
    return st;
}

/* Releases what was locked only for the wait. */
static enum status drop_claims(struct leader *l, struct leader_ref *ref,
                               const struct leader_awaiting *r, struct err *err)
{
    struct ltxn *x;
    enum status st;

    leader_lock_mu(l);
    st = leader_find_locked(l, ref, &x, err);
    for (size_t i = 0; st == ST_OK && i < r->n; i++)
        if (r->items[i].found || !r->locks_absent)
            drop_claim_locked(l, x, r->items[i].key, ref->terms.claim);
    leader_unlock_mu(l);
    return st;
}

/* Locks and reads keys that were absent. A lock that the answer relies on has no claim, or a slow
 * copy of the request, which has seen an earlier row, could release it. A lock that must be waited
 * for has one at first, since its holder may insert the key. */
static enum status lock_for_good(struct leader *l, struct leader_ref *ref,
                                 struct leader_awaiting *io, struct leader_wait *w, struct err *err)
{
    const struct leader_locking how = {.mode = LOCK_EXCLUSIVE};
    size_t got = 0;
    enum status st;

    do {
        ref->terms.claim = 0;
        w->brief = true;
        st = leader_locked_gets(l, ref, io->items, io->n, how, w, io->mem, &got, io->seen, err);
        ref->terms.claim = CLAIM_IF_ABSENT;
        w->brief = false;
        if (!w->parked || !leader_gives_up_lock(l, w))
            break;
        st = leader_locked_gets(l, ref, io->items, io->n, how, w, io->mem, &got, io->seen, err);
    } while (st == ST_OK && !w->parked);
    io->n = got;
    return st;
}

/* Locks the items that were not found, and reads them again. */
static enum status lock_absent(struct leader *l, struct leader_ref *ref, struct leader_awaiting *io,
                               struct leader_wait *w, struct err *err)
{
    struct leader_awaiting absent = {
        .items = arena_alloc(io->mem, io->n * sizeof *io->items), .mem = io->mem, .seen = io->seen};
    size_t i = 0;
    enum status st;

    for (size_t k = 0; k < io->n; k++)
        if (!io->items[k].found)
            absent.items[absent.n++] = (struct mvcc_item){.key = io->items[k].key};
    if (absent.n == 0)
        return ST_OK;
    st = lock_for_good(l, ref, &absent, w, err);
    if (st != ST_OK || w->parked)
        return st;
    for (size_t at = 0; i < io->n && (io->items[i].found || at < absent.n); i++)
        if (!io->items[i].found)
            io->items[i] = absent.items[at++];
    io->n = i;
    return ST_OK;
}

/* Only the first item is waited for, so the keys are taken in order. The look for writers precedes
 * the read: a writer that has left by then has its version pending or applied. */
enum status leader_await_rows(struct leader *l, struct leader_ref *ref, struct leader_awaiting *io,
                              struct leader_wait *w, struct err *err)
{
    enum status st;

    leader_begin(w);
    ref->terms.claim = io->locks_absent ? CLAIM_IF_ABSENT : CLAIM_AWAIT;
    TRY(keep_quiet(l, ref, io, err));
    if (io->n == 0) {
        TRY(leader_lock(l, ref, io->items[0].key, bytes_of(NULL, 0),
                        io->locks_absent ? LOCK_EXCLUSIVE : LOCK_SHARED, w, err));
        io->n = 1;
    }
    if (!w->parked)
        TRY(leader_newest_of(l, io->items, io->n, w, io->mem, &io->n, io->seen, err));
    if (w->parked)
        goto out;
    /* Keys that are not locked may have gone to another tablet during the read. */
    TRY(leader_check_range(l, io->items[io->n - 1].key, bytes_of(NULL, 0), w, err));
    TRY(drop_claims(l, ref, io, err));
    if (io->locks_absent)
        TRY(lock_absent(l, ref, io, w, err));
    if (w->parked)
        goto out;
    ASSERT(io->n > 0);
    st = leader_stands(l, ref, err);
out:
    return st;
}

/* A request that has just joined the queue is not parked yet, and could not be woken. */
static bool is_parked(struct lock_owner *o)
{
    return KEYTREE_OWNER(o, struct ltxn, owner)->wait != NULL;
}

void leader_wake_awaiters_locked(struct leader *l, const struct lock_owner *holder)
{
    struct lock_owner *o;

    while (!MUTATED(awaiter_waits_for_locker) &&
           (o = lock_find_awaiter(l->locks, holder, is_parked)) != NULL)
        ask_again_locked(l, o);
}

/* Rows that were locked and not written: T42. */

enum status leader_leave_unwritten(struct leader *l, struct leader_ref *ref,
                                   struct mvcc_item *items, size_t *io_n, struct leader_wait *w,
                                   struct err *err)
{
    struct ltxn *x;
    size_t n = 0;
    enum status st;

    leader_begin(w);
    leader_lock_mu(l);
    TRY(leader_find_locked(l, ref, &x, err));
    TRY(leader_check_range(l, items[0].key, bytes_of(NULL, 0), w, err));
    for (; n < *io_n && range_holds(leader_range(l), items[n].key); n++) {
        items[n].found = false;
        if (x->commit == NULL && !MUTATED(unwritten_row_awaited))
            lock_mark_unwritten(l->locks, &x->owner, items[n].key);
    }
    ASSERT(n > 0);
    *io_n = n;
    leader_wake_awaiters_locked(l, &x->owner);
out:
    leader_unlock_mu(l);
    return st;
}

/* Locks that PostgreSQL would not take: T36 and T40. */

/* In the queue it could come to wait for a client that gets the lock first. */
bool leader_awaits_passers(struct leader *l, struct leader_wait *w)
{
    int64_t recent_mono = leader_mono(l) - KEY_CHECK_MS * (int64_t)NS_PER_MS;
    struct lock_events ev;
    struct ltxn *x = NULL;
    bool awaits;

    leader_lock_mu(l);
    if (w->kind == LEADER_WAIT_LOCK)
        x = KEYTREE_OWNER(idmap_get(&l->txns, w->id), struct ltxn, node);
    awaits = x != NULL && lock_awaits_only_passers(l->locks, &x->owner, recent_mono) &&
             !MUTATED(job_lock_skipped);
    if (awaits) {
        x->wait = NULL;
        lock_cancel(l->locks, &x->owner, &ev);
        leader_publish_locked(l, &ev);
        w->kind = LEADER_WAIT_NONE;
        leader_park_event_locked(l, w, leader_mono(l)); /* the next tick wakes it in any case */
    }
    leader_unlock_mu(l);
    return awaits;
}

/* Savepoints: T37. */

enum status leader_unlock_since(struct leader *l, struct leader_ref *ref, uint32_t since,
                                struct err *err)
{
    struct lock_events ev;
    struct ltxn *x;
    enum status st;

    ASSERT(since <= ref->terms.savepoint);
    leader_lock_mu(l);
    st = leader_find_locked(l, ref, &x, err);
    /* A request that has overtaken this one may rely on a lock that it found in place. */
    if (st == ST_OK && x->owner.state == LOCK_OWNER_ACTIVE && x->commit == NULL &&
        (x->savepoint == ref->terms.savepoint || MUTATED(late_unlock_heeded))) {
        lock_drop_since(l->locks, &x->owner, since, &ev);
        leader_publish_locked(l, &ev);
    }
    leader_unlock_mu(l);
    return st;
}

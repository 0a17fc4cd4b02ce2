/*
 * A leader that hands over, or stops, passes on what open transactions hold (T21).
 *
 * In one section it stops to grant, to change and to propose anything, and proposes its last words: who holds which locks, since when and how old. They are
 * the last command of its term. Whoever leads next takes them if nothing came in between (group_last_words), as if it had
 * granted them: `hold`, which no two leaders of a group ever give, says to each transaction that it still has all it had. Who waits for a lock
 * is not among them: it is woken, asks whoever leads next, and is as old as before. Neither is who voted (its time is waited for: T12), nor who
 * has proposed its commit, which comes before the last words, or whose part is prepared.
 *
 * Format: u8 version; leases of the schema (leader_schema.c); each transaction: id, u64 process of its gateway, u64 age, u64 hold, u32 last part that went ahead, u8 weak, u32 ms since its
 * gateway was heard, its locks, u8 0; each lock: u8 kind, key, end unless it is a point, u32 ms for which it is held.
 */
#include <stdlib.h>

#include "base/check.h"
#include "txn/range/leader_int.h"
#include "txn/rpc/wire.h"

enum {
    VERSION = 1,
    WORDS_MAX = 1024 * 1024, /* a transaction for which there is no room has lost its locks ... */
    LOCKS_MAX = 100000,      /* ... and so has one that has more, which nobody counts again */
    FIRM_PATIENCE_MS = 200,  /* a round trip between continents, and a sync */
    KIND_LOCK = 1,           /* always */
    KIND_EXCLUSIVE = 2,
    KIND_POINT = 4
};

struct words {
    struct leader *l;
    struct buf *b;
    int64_t now;
    size_t cap;
};

static uint32_t ms_since(const struct words *w, int64_t mono)
{
    uint64_t ms = (uint64_t)(w->now - mono) / NS_PER_MS;

    return ms < UINT32_MAX ? (uint32_t)ms : UINT32_MAX;
}

static void put_lock(void *arg, const struct lock_view *v)
{
    struct words *w = arg;
    bool point = lock_view_is_point(v);

    if (w->b->len > WORDS_MAX)
        return;
    buf_put_u8(w->b, (uint8_t)(KIND_LOCK | (v->mode == LOCK_EXCLUSIVE ? KIND_EXCLUSIVE : 0) |
                               (point ? KIND_POINT : 0)));
    buf_put_bytes(w->b, v->start);
    if (!point)
        buf_put_bytes(w->b, v->end);
    buf_put_u32(w->b, ms_since(w, v->since_mono));
}

static bool is_handed(const struct leader *l, const struct ltxn *x)
{
    if (x->owner.state == LOCK_OWNER_WOUNDED && TXN_MUTATED(&l->o, wounded_are_handed_on))
        return true;
    return x->commit == NULL && x->firm_until == 0 && x->owner.state != LOCK_OWNER_WOUNDED;
}

static void put_txn(void *arg, struct idnode *n)
{
    struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);
    struct words *w = arg;
    struct leader *l = w->l;
    size_t before = w->b->len;

    if (!is_handed(l, x) || x->owner.n_held > LOCKS_MAX ||
        (l->stopped && x->gateway == l->o.node)) /* its sessions have ended */
        return;
    wire_put_id(w->b, x->node.id);
    buf_put_u64(w->b, x->process);
    buf_put_u64(w->b, (uint64_t)x->owner.age);
    buf_put_u64(w->b, x->hold);
    buf_put_u32(w->b, x->ahead);
    buf_put_u8(w->b, x->weak);
    buf_put_u32(w->b, x->gateway == l->o.node && !x->handed ? 0 : ms_since(w, x->heard_mono));
    lock_each_held(&x->owner, put_lock, w);
    buf_put_u8(w->b, 0);
    if (w->b->len > WORDS_MAX) {
        w->b->len = before;
        return;
    }
    if (l->n_handed == w->cap) {
        w->cap = w->cap == 0 ? 16 : 2 * w->cap;
        l->handed = xrealloc(l->handed, w->cap * sizeof *l->handed);
    }
    l->handed[l->n_handed++] = x->node.id;
}

static int compare_ids(const void *a, const void *b)
{
    const struct txn_id *x = a, *y = b;

    if (x->start != y->start)
        return x->start < y->start ? -1 : 1;
    if (x->gateway != y->gateway)
        return x->gateway < y->gateway ? -1 : 1;
    return x->counter == y->counter ? 0 : x->counter < y->counter ? -1 : 1;
}

/* False: not now. A disk that is full takes no last words: then the locks are lost. */
static bool say_locked(struct leader *l)
{
    struct buf b = {0};
    struct words w = {.l = l, .b = &b, .now = leader_mono(l)};
    struct record rec = {.kind = RECORD_LOCKS, .until = TSTAMP_MAX};
    struct lcommit *c;
    struct err err;
    enum status st = ST_OK;

    leader_forget_handed_locked(l);
    if (l->freezing || tablet_range(group_tablet(l->o.group))->frozen != 0)
        return true; /* nothing comes behind FREEZE, which has taken all locks */
    buf_put_u8(&b, VERSION);
    leader_schema_put_locked(l, &b);
    idmap_each(&l->txns, put_txn, &w);
    if (l->n_handed > 0 || l->schema.n_grants > 0) {
        if (l->n_handed > 0)
            qsort(l->handed, l->n_handed, sizeof *l->handed, compare_ids);
        l->handed_mono = w.now;
        rec.locks = buf_bytes(&b);
        c = lcommit_new(l, RECORD_LOCKS, 0, 0);
        st = lcommit_propose_locked(l, c, &rec, 0, &err);
        if (st != ST_OK)
            lcommit_free(c);
    }
    if (st != ST_OK)
        leader_forget_handed_locked(l);
    buf_fini(&b);
    return st != ST_RETRY;
}

/* T12: a commit over several groups counts on read locks here that the log does not hold. */
static bool has_firm_locks(const struct leader *l)
{
    for (const struct lcommit *c = l->commits; c != NULL; c = c->next)
        if (!c->ended && c->firm_until != 0)
            return true;
    return l->n_firm > 0;
}

/* Locks that are firm when the term ends keep the next one from beginning until their time is over. Their commits end far sooner. */
static bool awaits_firm_locks_locked(struct leader *l)
{
    if (!has_firm_locks(l))
        return false;
    if (l->yield_mono == 0)
        l->yield_mono = leader_mono(l) + (int64_t)FIRM_PATIENCE_MS * NS_PER_MS;
    return leader_mono(l) < l->yield_mono;
}

bool leader_yield(struct leader *l, uint64_t term)
{
    bool yields;

    leader_lock_mu(l);
    yields = atomic_load(&l->yields) || atomic_load(&l->term) != term ||
             (!awaits_firm_locks_locked(l) && say_locked(l));
    if (yields && atomic_load(&l->term) == term && !atomic_load(&l->yields)) {
        atomic_store(&l->yields, true);
        leader_wake_all_locked(l);
    }
    leader_unlock_mu(l);
    return yields;
}

bool leader_has_handed(struct leader *l, struct txn_id id)
{
    bool handed;

    leader_lock_mu(l);
    handed = l->n_handed > 0 &&
             bsearch(&id, l->handed, l->n_handed, sizeof *l->handed, compare_ids) != NULL;
    leader_unlock_mu(l);
    return handed;
}

void leader_forget_handed_locked(struct leader *l)
{
    free(l->handed);
    l->handed = NULL;
    l->n_handed = 0;
}

/* The next leader. */

struct word {
    struct bytes start, end;
    enum lock_mode mode;
    int64_t held_ns;
};

/* False: there are no more, or something is wrong. */
static bool get_lock(struct rd *r, struct word *out)
{
    uint8_t kind = rd_u8(r);
    struct word w = {.mode = (kind & KIND_EXCLUSIVE) != 0 ? LOCK_EXCLUSIVE : LOCK_SHARED};

    if (kind == 0 || r->bad)
        return false;
    w.start = rd_bytes(r);
    if ((kind & KIND_POINT) == 0)
        w.end = rd_bytes(r);
    w.held_ns = rd_u32(r) * (int64_t)NS_PER_MS;
    r->bad |= w.start.len == 0 || ((kind & KIND_POINT) == 0 && bytes_cmp(w.start, w.end) >= 0);
    *out = w;
    return !r->bad;
}

static bool take_lock(struct leader *l, struct ltxn *x, const struct word *w, int64_t now)
{
    struct lock_events ev;
    enum lock_answer got;

    if (w->mode == LOCK_SHARED && TXN_MUTATED(&l->o, shared_locks_not_handed_on))
        return true;
    x->owner.asked_mono = now - w->held_ns;
    got = lock_acquire(l->locks, &x->owner, w->start, w->end, w->mode, &ev);
    leader_publish_locked(l, &ev);
    /* T1: they were held together. But of a large transaction that is prepared only spans are known here, which cover keys that it never had. */
    DCHECK(got == LOCK_GRANTED || got == LOCK_NO_MEMORY ||
           tablet_has_intents(group_tablet(l->o.group)));
    return got == LOCK_GRANTED;
}

static void take_txn(struct leader *l, struct rd *r, int64_t now)
{
    struct leader_ref ref = {.id = wire_get_id(r)};
    struct ltxn *x;
    struct word w;
    int64_t silent_ns;
    uint64_t hold;
    uint32_t ahead;
    bool all = true;

    ref.process = rd_u64(r);
    ref.age = (tstamp)rd_u64(r);
    ref.gateway = ref.id.gateway;
    hold = rd_u64(r);
    ahead = rd_u32(r);
    ref.weak = rd_u8(r) != 0;
    silent_ns = rd_u32(r) * (int64_t)NS_PER_MS;
    if (r->bad || idmap_get(&l->txns, ref.id) != NULL) {
        r->bad = true;
        return;
    }
    x = leader_new_txn_locked(l, &ref);
    x->hold = hold;
    x->ahead = ahead;
    x->handed = true;
    x->heard_mono = now - silent_ns;
    while (get_lock(r, &w))
        all = all && take_lock(l, x, &w, now);
    if (!all || r->bad)
        leader_drop_locked(l, x);
}

void leader_take_words_locked(struct leader *l, struct bytes words)
{
    struct rd r = rd_of(words);
    int64_t now = leader_mono(l);

    leader_forget_handed_locked(l);
    if (words.len == 0 || rd_u8(&r) != VERSION)
        return;
    leader_schema_take_locked(l, &r);
    while (rd_left(&r) > 0 && !r.bad)
        take_txn(l, &r, now);
    atomic_store(&l->took_over, true);
}

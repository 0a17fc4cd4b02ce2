/*
 * A leader that hands over, or stops, passes on what open transactions hold (T21).
 *
 * In one section it stops to grant, to change and to propose anything, and proposes its last words: who holds which locks, since when and how old. They are
 * the last command of its term. Whoever leads next takes them if nothing came in between (group_last_words), as if it had
 * granted them: `hold`, which no two leaders of a group ever give, says to each transaction that it still has all it had. Who waits for a lock
 * is not among them: it is woken, asks whoever leads next, and is as old as before. Neither, at cluster version 1, is who voted (T12), nor who
 * has proposed its commit, which comes before the last words, or whose part is prepared.
 *
 * Format: u8 version; leases of the schema (leader_schema.c); each transaction: id, u64 process of its gateway, u64 age, u64 hold, u32 last part that went ahead, u8 weak, u32 ms since its
 * gateway was heard, its locks, u8 0; each lock: u8 kind, key, end unless it is a point, u32 ms for which it is held.
 * In version 2 the locks are followed by a varint count and the splits that carried others away
 * (T31), each: u64 hold, u64 tablet, u8 reported.
 */
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/cache/leader_leases.h"
#include "txn/range/leader_int.h"
#include "txn/rpc/wire.h"

enum {
    VERSION = 1,
    CARRIED_VERSION = 2,
    WORDS_MAX = 1024 * 1024, /* a transaction for which there is no room has lost its locks ... */
    LOCKS_MAX = 100000,      /* ... and so has one that has more, which nobody counts again */
    SIMULATED_LOCKS_MAX = 4,
    FIRM_PATIENCE_MS = 200, /* a round trip between continents, and a sync */
    FIRM_ROUND_TRIPS = 2,   /* added to that if the transfer is optional */
    ADOPTED_GRACE_S = 4,
    LOCK_BYTES = 11,    /* in the record, at most: a lock without its keys, */
    TXN_BYTES = 64,     /* a transaction without its locks, */
    CARRIED_BYTES = 17, /* a split that has carried its locks, */
    GRANT_BYTES = 16,   /* and a schema lease */
    KIND_LOCK = 1,      /* always */
    KIND_EXCLUSIVE = 2,
    KIND_POINT = 4,
    KIND_ONLY_LOCKS = 8, /* these two are the promises that T39 needs */
    KIND_GUARD = 16
};

struct words {
    struct leader *l;
    struct buf *b;
    int64_t now;
    size_t cap;
    const struct tablet_range *range; /* locks outside of it are left out */
    size_t bytes_max, n_locks;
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
    struct bytes start = v->start, end = v->end;

    if (w->b->len > w->bytes_max ||
        !(point ? range_holds(w->range, start) : range_cut(w->range, &start, &end)))
        return;
    w->n_locks++;
    buf_put_u8(w->b, (uint8_t)(KIND_LOCK | (v->mode == LOCK_EXCLUSIVE ? KIND_EXCLUSIVE : 0) |
                               (point ? KIND_POINT : 0) |
                               ((v->promises & LOCK_WRITES_NOTHING) != 0 ? KIND_ONLY_LOCKS : 0) |
                               ((v->promises & LOCK_ADMITS_LOCKERS) != 0 ? KIND_GUARD : 0)));
    buf_put_bytes(w->b, start);
    if (!point)
        buf_put_bytes(w->b, end);
    buf_put_u32(w->b, ms_since(w, v->since_mono));
}

static bool is_handed(const struct leader *l, const struct ltxn *x)
{
    if (x->owner.state == LOCK_OWNER_WOUNDED && MUTATED(wounded_are_handed_on))
        return true;
    /* The next term begins after the bound of a vote, so pinned locks become ordinary ones. */
    return x->commit == NULL && x->owner.state != LOCK_OWNER_WOUNDED &&
           (x->firm_until == 0 || (leader_retains_locks(l) && !x->released));
}

static void put_owner(struct words *w, const struct ltxn *x)
{
    wire_put_id(w->b, x->node.id);
    buf_put_u64(w->b, x->process);
    buf_put_u64(w->b, (uint64_t)x->owner.age);
    buf_put_u64(w->b, x->hold);
    buf_put_u32(w->b, x->ahead);
    buf_put_u8(w->b, x->weak);
    buf_put_u32(w->b, x->gateway == w->l->o.node && !x->handed ? 0 : ms_since(w, x->heard_mono));
    lock_each_held(&x->owner, put_lock, w);
    buf_put_u8(w->b, 0);
}

static void put_carried(struct buf *b, const struct carried_list *carried)
{
    buf_put_varint(b, carried->n);
    for (size_t i = 0; i < carried->n; i++) {
        buf_put_u64(b, carried->items[i].hold);
        buf_put_u64(b, carried->items[i].to);
        buf_put_u8(b, carried->items[i].reported);
    }
}

size_t leader_put_txn_locked(struct leader *l, const struct ltxn *x,
                             const struct tablet_range *range, struct buf *b)
{
    struct words w = {.l = l, .b = b, .now = leader_mono(l), .range = range, .bytes_max = SIZE_MAX};

    put_owner(&w, x);
    return w.n_locks;
}

static bool has_too_many_locks(const struct leader *l, const struct ltxn *x)
{
    return x->owner.n_held > (l->o.hand == NULL ? LOCKS_MAX : SIMULATED_LOCKS_MAX);
}

static void put_txn(void *arg, struct idnode *n)
{
    struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);
    struct words *w = arg;
    struct leader *l = w->l;
    size_t before = w->b->len;

    if (!is_handed(l, x) || has_too_many_locks(l, x) ||
        (l->stopped && x->gateway == l->o.node)) /* its sessions have ended */
        return;
    put_owner(w, x);
    if (w->b->ptr[0] == CARRIED_VERSION)
        put_carried(w->b, &x->carried);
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
    struct words w = {
        .l = l, .b = &b, .now = leader_mono(l), .range = leader_range(l), .bytes_max = WORDS_MAX};
    struct record rec = {.kind = RECORD_LOCKS, .until = TSTAMP_MAX};
    struct lcommit *c;
    struct err err;
    enum status st = ST_OK;

    leader_forget_handed_locked(l);
    if (l->freezing || tablet_range(group_tablet(l->o.group))->frozen != 0)
        return true; /* nothing comes behind FREEZE, which has taken all locks */
    buf_put_u8(&b, leader_retains_locks(l) ? CARRIED_VERSION : VERSION);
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

/* T32: the log has only the writes of a prepared participant, and a retry needs its lock epoch. */
static bool may_need_locks_again(const struct leader *l)
{
    for (const struct lcommit *c = l->commits; c != NULL; c = c->next)
        if (!c->ended && c->kind == RECORD_PREPARE && c->txn != NULL && c->txn->weak &&
            !c->txn->blind)
            return leader_retains_locks(l);
    return false;
}

/* T12: a commit over several groups counts on read locks here that the log does not hold. */
static bool has_firm_locks(const struct leader *l)
{
    for (const struct lcommit *c = l->commits; c != NULL; c = c->next)
        if (!c->ended && c->firm_until != 0)
            return true;
    return l->n_firm > 0 || may_need_locks_again(l);
}

/* Locks that are firm when the term ends keep the next one from beginning until their time is over. Their commits end far sooner. */
static bool awaits_firm_locks_locked(struct leader *l, enum yield_need need)
{
    int64_t distance_ns = need == YIELD_OPTIONAL ? FIRM_ROUND_TRIPS * leader_rtt_ns(l) : 0;

    if (!has_firm_locks(l))
        return false;
    if (l->yield_mono == 0)
        l->yield_mono = leader_mono(l) + (int64_t)FIRM_PATIENCE_MS * NS_PER_MS + distance_ns;
    return leader_mono(l) < l->yield_mono;
}

/* An upper bound of the size of the lock transfer record. */
struct estimate {
    struct leader *l;
    size_t bytes, n_txns;
};

static void estimate_lock(void *arg, const struct lock_view *v)
{
    struct estimate *e = arg;

    e->bytes += LOCK_BYTES + v->start.len + (lock_view_is_point(v) ? 0 : v->end.len);
}

static void estimate_txn(void *arg, struct idnode *n)
{
    const struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);
    struct estimate *e = arg;

    if (!is_handed(e->l, x))
        return;
    e->n_txns++;
    e->bytes += TXN_BYTES + x->carried.n * CARRIED_BYTES;
    if (e->bytes > WORDS_MAX || has_too_many_locks(e->l, x))
        e->bytes += WORDS_MAX;
    else
        lock_each_held(&x->owner, estimate_lock, e);
}

/* Tells whether a transfer now could cost an open transaction its locks (T21). */
static bool endangers_locks_locked(struct leader *l, size_t *out_n_txns)
{
    struct estimate e = {.l = l, .bytes = l->schema.n_grants * GRANT_BYTES + TXN_BYTES};

    idmap_each(&l->txns, estimate_txn, &e);
    *out_n_txns = e.n_txns;
    if (e.bytes > WORDS_MAX || (l->splitting != 0 && l->parcels.n > 0)) /* T31 */
        return true;
    /* Behind batches of intents the record may not be chosen in time. Of a large prepared
     * participant the next leader locks whole spans, which may cover the locks of others. */
    for (const struct lcommit *c = l->commits; c != NULL && e.n_txns > 0; c = c->next)
        if (!c->ended &&
            (c->kind == RECORD_INTENTS || (c->kind == RECORD_PREPARE && c->mark.n_spans > 0)))
            return true;
    return false;
}

static enum yield_answer defer_locked(struct leader *l)
{
    l->yield_mono = 0;
    leader_wake_events_locked(l); /* votes that were held back */
    return YIELD_DEFERRED;
}

static enum yield_answer yield_locked(struct leader *l, enum yield_need need)
{
    size_t n_txns = 0;

    if (need == YIELD_INQUIRY)
        return endangers_locks_locked(l, &n_txns) ? YIELD_DEFERRED : YIELD_SOON;
    if (need == YIELD_OPTIONAL && endangers_locks_locked(l, &n_txns) &&
        !MUTATED(transfer_not_deferred))
        return defer_locked(l);
    if (leader_transfer_awaits_leases_locked(l, need) || awaits_firm_locks_locked(l, need))
        return YIELD_SOON;
    if (need == YIELD_OPTIONAL && may_need_locks_again(l))
        return defer_locked(l);
    if (!say_locked(l))
        return need == YIELD_OPTIONAL ? defer_locked(l) : YIELD_SOON;
    /* T21: an optional transfer leaves no transaction behind, if it logs a record at all. */
    ASSERT(l->n_handed == 0 || l->n_handed >= n_txns || l->stopped);
    atomic_store(&l->yields, true);
    leader_wake_all_locked(l);
    return YIELD_DONE;
}

enum yield_answer leader_yield(struct leader *l, uint64_t term, enum yield_need need)
{
    enum yield_answer answer = YIELD_DONE;

    leader_lock_mu(l);
    if (!atomic_load(&l->yields) && atomic_load(&l->term) == term)
        answer = yield_locked(l, need);
    leader_unlock_mu(l);
    return answer;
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
    uint8_t promises;
    int64_t held_ns;
};

/* False: there are no more, or something is wrong. */
static bool get_lock(struct rd *r, struct word *out)
{
    uint8_t kind = rd_u8(r);
    struct word w = {.mode = (kind & KIND_EXCLUSIVE) != 0 ? LOCK_EXCLUSIVE : LOCK_SHARED};

    if (kind == 0 || r->bad)
        return false;
    w.promises = (uint8_t)(((kind & KIND_ONLY_LOCKS) != 0 ? LOCK_WRITES_NOTHING : 0) |
                           ((kind & KIND_GUARD) != 0 ? LOCK_ADMITS_LOCKERS : 0));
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

    if (w->mode == LOCK_SHARED && MUTATED(shared_locks_not_handed_on))
        return true;
    x->owner.asked_mono = now - w->held_ns;
    x->owner.terms.promises = w->promises;
    got = lock_acquire(l->locks, &x->owner, w->start, w->end, w->mode, &ev);
    leader_publish_locked(l, &ev);
    /* T1: they were held together. But of a large transaction that is prepared only spans are known here, which cover keys that it never had.
     * And keys that were in a set may have lost the promise for which a guard admitted them. */
    DCHECK(got == LOCK_GRANTED || got == LOCK_NO_MEMORY ||
           lock_wait_involves_guard(l->locks, &x->owner) ||
           tablet_has_intents(group_tablet(l->o.group)));
    return got == LOCK_GRANTED;
}

static void take_carried(struct rd *r, struct carried_list *out)
{
    for (uint64_t n = rd_varint(r); n > 0 && !r->bad; n--) {
        struct carried *c = ARRAY_PUSH(out);

        c->hold = rd_u64(r);
        c->to = rd_u64(r);
        c->reported = rd_u8(r) != 0;
    }
}

/* The time without a leader counts as silence, because a release may have been lost in it. A live
 * gateway still gets some time to find this leader. */
static int64_t silence_after_gap(int64_t silent_ns, int64_t gap_ns)
{
    const int64_t most_ns = (TXN_IDLE_TIMEOUT_S - ADOPTED_GRACE_S) * (int64_t)NS_PER_S;

    if (silent_ns >= most_ns)
        return silent_ns;
    return gap_ns < most_ns - silent_ns ? silent_ns + gap_ns : most_ns;
}

static void take_txn(struct leader *l, struct rd *r, uint8_t version, int64_t now, int64_t gap_ns)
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
    x->sealed = ahead != 0; /* the record does not tell */
    x->handed = true;
    x->heard_mono = now - silence_after_gap(silent_ns, gap_ns);
    while (get_lock(r, &w))
        all = all && take_lock(l, x, &w, now);
    if (version == CARRIED_VERSION)
        take_carried(r, &x->carried);
    if (!all || r->bad)
        leader_drop_locked(l, x);
}

static void take_txns(struct leader *l, struct rd *r, uint8_t version)
{
    int64_t now = leader_mono(l);
    int64_t gap_ns = l->lease_start > l->inherited ? l->lease_start - l->inherited : 0;

    while (rd_left(r) > 0 && !r->bad)
        take_txn(l, r, version, now, gap_ns);
    atomic_store(&l->took_over, true);
}

void leader_take_txns_locked(struct leader *l, struct bytes txns)
{
    struct rd r = rd_of(txns);

    if (txns.len > 0)
        take_txns(l, &r, VERSION);
}

void leader_take_words_locked(struct leader *l, struct bytes words)
{
    struct rd r = rd_of(words);
    uint8_t version = words.len == 0 ? 0 : rd_u8(&r);

    leader_forget_handed_locked(l);
    if (version != VERSION && version != CARRIED_VERSION)
        return;
    leader_schema_take_locked(l, &r);
    take_txns(l, &r, version);
}

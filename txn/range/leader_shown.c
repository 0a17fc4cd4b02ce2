/* What people may see of a leader's locks: who has which, who waits for whom, and since when. */
#include "txn/core/keytree.h"
#include "txn/range/leader_int.h"

enum { AWAY_MAX_MS = 1000 }; /* a request that is longer away than that begins to wait anew */

void leader_note_wait(struct ltxn *x, struct bytes start, enum lock_mode mode)
{
    int64_t now = x->owner.asked_mono;
    uint64_t key = key_hash(start);

    x->waited.is_first = x->waited.since_mono == 0;
    if (x->waited.key != key || now - x->waited.left_mono > AWAY_MAX_MS * (int64_t)NS_PER_MS)
        x->waited.since_mono = now;
    x->waited.key = key;
    x->waited.mode = mode;
    lock_date(&x->owner, x->waited.since_mono);
}

void leader_resume_wait(struct leader *l, const struct leader_wait *w, uint32_t waited_ms)
{
    struct idnode *n;
    struct ltxn *x;

    leader_lock_mu(l);
    n = w->kind == LEADER_WAIT_LOCK ? idmap_get(&l->txns, w->id) : NULL;
    x = n == NULL ? NULL : KEYTREE_OWNER(n, struct ltxn, node);
    if (x != NULL && x->waited.is_first) {
        x->waited.since_mono = leader_mono(l) - waited_ms * (int64_t)NS_PER_MS;
        lock_date(&x->owner, x->waited.since_mono);
    }
    leader_unlock_mu(l);
}

static bool is_away(const struct ltxn *x, int64_t now)
{
    return x->waited.cause.len > 0 && x->owner.waiting == NULL &&
           x->owner.state == LOCK_OWNER_ACTIVE &&
           now - x->waited.left_mono < AWAY_MAX_MS * (int64_t)NS_PER_MS;
}

/* NULL: it waits for no lock. */
static struct ltxn *find_cause_locked(struct leader *l, const struct leader_wait *w,
                                      struct conflict *out)
{
    struct idnode *n = w->kind == LEADER_WAIT_LOCK ? idmap_get(&l->txns, w->id) : NULL;
    struct ltxn *x = n == NULL ? NULL : KEYTREE_OWNER(n, struct ltxn, node);

    out->len = 0;
    if (x == NULL || !lock_cause(l->locks, &x->owner, out))
        return NULL;
    out->waited_ns = leader_mono(l) - x->waited.since_mono;
    return x;
}

void leader_cause(struct leader *l, const struct leader_wait *w, struct conflict *out)
{
    leader_lock_mu(l);
    (void)find_cause_locked(l, w, out);
    leader_unlock_mu(l);
}

void leader_cause_away(struct leader *l, const struct leader_wait *w, struct conflict *out)
{
    struct ltxn *x;

    leader_lock_mu(l);
    x = find_cause_locked(l, w, out);
    if (x != NULL)
        x->waited.cause = *out;
    leader_unlock_mu(l);
}

/* Until fn returns false. Those that are prepared are known by their parts. */
static bool each_txn_locked(struct leader *l, bool (*fn)(void *arg, const struct ltxn *x),
                            void *arg)
{
    for (size_t i = 0; i < l->txns.n_buckets; i++)
        for (struct idnode *n = l->txns.bucket[i]; n != NULL; n = n->next)
            if (!fn(arg, KEYTREE_OWNER(n, struct ltxn, node)))
                return false;
    for (const struct lcommit *c = l->commits; c != NULL; c = c->next)
        if (c->txn != NULL && c->txn->unlisted && !fn(arg, c->txn))
            return false;
    return true;
}

struct shown_locks {
    int64_t now;
    bool (*fn)(void *arg, const struct lock_view *v);
    void *arg;
    const struct tablet_range *range;
};

/* T31: locks that a split has carried away are listed by the tablet that has them now. */
static bool show_if_here(void *arg, const struct lock_view *v)
{
    const struct shown_locks *to = arg;

    return !range_holds(to->range, v->start) || to->fn(to->arg, v);
}

static bool show_away(void *arg, const struct ltxn *x)
{
    const struct shown_locks *to = arg;
    const struct conflict *c = &x->waited.cause;
    uint8_t end[CONFLICT_KEY_MAX + 1] = {0};
    struct lock_view v = {.owner = &x->owner,
                          .start = bytes_of(c->key, c->len),
                          .end = bytes_of(end, c->len + 1),
                          .mode = x->waited.mode,
                          .waits = true,
                          .since_mono = x->waited.since_mono,
                          .blockers = {c->by},
                          .n_blockers = 1};

    if (!is_away(x, to->now))
        return true;
    memcpy(end, c->key, c->len);
    return to->fn(to->arg, &v);
}

void leader_each_lock(struct leader *l, bool (*fn)(void *arg, const struct lock_view *v), void *arg)
{
    struct shown_locks to = {leader_mono(l), fn, arg, leader_range(l)};

    if (leader_rests(l))
        return;
    leader_lock_mu(l);
    if (each_txn_locked(l, show_away, &to))
        lock_each(l->locks, show_if_here, &to);
    leader_unlock_mu(l);
}

struct shown_holders {
    int64_t now;
    bool (*fn)(void *arg, const struct leader_holder *h);
    void *arg;
};

static bool show_holder(void *arg, const struct ltxn *x)
{
    const struct shown_holders *to = arg;
    tstamp age = x->owner.age == LOCK_AGE_OF_JOB ? x->owner.id.start : x->owner.age;

    return to->fn(to->arg,
                  &(struct leader_holder){.id = x->owner.id,
                                          .age = age,
                                          .n_locks = x->owner.n_held,
                                          .waits = x->owner.waiting != NULL || is_away(x, to->now),
                                          .ends = x->commit != NULL || x->unlisted});
}

void leader_each_holder(struct leader *l, bool (*fn)(void *arg, const struct leader_holder *h),
                        void *arg)
{
    struct shown_holders to = {leader_mono(l), fn, arg};

    if (leader_rests(l)) /* it has no transactions, and its mutex would wake it for the ticker */
        return;
    leader_lock_mu(l);
    (void)each_txn_locked(l, show_holder, &to); /* all, or as many as are wanted */
    leader_unlock_mu(l);
}

/*
 * Locks that outlast a commit attempt (T32), and a merge that waits for lock holders (T18).
 */
#include "base/check.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "txn/range/leader_int.h"

enum {
    DRAIN_MS = 200,       /* for which a merge keeps new transactions out, at most */
    DRAIN_ROUND_TRIPS = 4 /* added to that: two for the holders, and two until it asks again */
};

/* Commit attempts. */

/* Clients of the weak levels do not retry. A serializable transaction yields to an older one, which
 * may be waiting in a cycle of commits. */
static bool is_worth_retaining(struct leader *l, const struct ltxn *x)
{
    return leader_retains_locks(l) && !x->released && !x->blind &&
           (x->weak || !lock_has_older_waiter(l->locks, &x->owner, NULL));
}

static void reactivate_locked(struct leader *l, struct ltxn *x)
{
    struct lock_events ev;

    x->owner.state = LOCK_OWNER_ACTIVE;
    x->part = (struct txn_id){0};
    x->hinders = x->refreshed_lease = false;
    if (MUTATED(retry_without_locks)) {
        lock_release(l->locks, &x->owner, &ev);
        leader_publish_locked(l, &ev);
    }
}

void leader_unpin_locked(struct leader *l, struct ltxn *x)
{
    ASSERT(x->firm_until != 0);
    if (x->commit != NULL || x->owner.state != LOCK_OWNER_PROTECTED || !is_worth_retaining(l, x)) {
        leader_drop_locked(l, x);
        return;
    }
    l->n_firm--;
    x->firm_until = 0;
    reactivate_locked(l, x);
}

void leader_abort_part_locked(struct leader *l, struct lcommit *c)
{
    struct ltxn *x = c->txn;

    ASSERT(c->kind == RECORD_PREPARE);
    ASSERT(x->commit == c && x->unlisted);
    c->txn = NULL;
    x->commit = NULL;
    if (x->blind && !x->released) {
        leader_drop_locked(l, x); /* the next attempt may lock here again */
        return;
    }
    if (!is_worth_retaining(l, x) || x->firm_until != 0 ||
        idmap_get(&l->txns, x->node.id) != NULL) {
        leader_end_locked(l, x);
        return;
    }
    idmap_put(&l->txns, &x->node);
    x->unlisted = false;
    x->heard_mono = leader_mono(l);
    reactivate_locked(l, x);
}

void leader_release_parts_locked(struct leader *l, struct txn_id id)
{
    for (struct lcommit *c = l->parts.n == 0 ? NULL : l->commits; c != NULL; c = c->next)
        if (c->txn != NULL && txn_id_eq(c->txn->node.id, id))
            c->txn->released = true;
}

/* Merges. */

struct holders {
    size_t n;
    tstamp oldest;
};

static void count_holder(void *arg, struct idnode *n)
{
    const struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);
    struct holders *h = arg;

    if (x->commit != NULL || x->owner.state == LOCK_OWNER_WOUNDED)
        return;
    h->n++;
    if (x->node.id.start < h->oldest)
        h->oldest = x->node.id.start;
}

bool leader_is_draining_locked(const struct leader *l)
{
    return l->drain_mono != 0 && leader_mono(l) < l->drain_mono;
}

enum status leader_drain_locked(struct leader *l, struct leader_wait *w, struct err *err)
{
    int64_t patience_ns = (int64_t)DRAIN_MS * NS_PER_MS + DRAIN_ROUND_TRIPS * leader_rtt_ns(l);
    int64_t mono = leader_mono(l);
    struct holders h = {.oldest = TSTAMP_MAX};

    idmap_each(&l->txns, count_holder, &h);
    if (h.n == 0)
        return ST_OK;
    if (l->drain_mono == 0 || mono - l->drain_mono > patience_ns) /* a new attempt */
        l->drain_mono = mono + patience_ns;
    /* A transaction that has been open for long is unlikely to end now: others need not wait. */
    if (mono < l->drain_mono && h.oldest > tt_now(l->o.tt).earliest - 5 * patience_ns) {
        leader_park_event_locked(l, w, l->drain_mono);
        return ST_OK;
    }
    l->drain_mono = 0;
    (void)err_set_for(err, REASON_MERGE_BLOCKED, ST_REJECT, SQLSTATE_OBJECT_IN_USE,
                      "cannot merge the tablets now: open transactions hold locks in tablet %llu",
                      (unsigned long long)group_number(l->o.group));
    return err_hint(err, "Try again when they have ended. SHOW LOCKS lists them.");
}

/* Circles of waiting through several groups, as far as one leader sees them: txn/gateway/probe.h. */
#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "txn/range/leader_int.h"

/* From `first` on the probe has come by this way. */
static void take_way(struct leader *l, const struct lock_owner *first, const struct lock_way *way,
                     struct leader_probe *p)
{
    const struct lock_owner victim = {.age = p->age, .id = p->victim}, *y = way->youngest;

    p->whom = way->to->id;
    if (lock_is_older(y, &victim))
        return;
    p->victim = y->id;
    p->age = y->age;
    p->weak = ((const struct ltxn *)y)->weak;
    if (y != first) /* nobody here waits for that one */
        (void)lock_has_older_waiter(l->locks, y, &p->lost);
}

struct leader_probe *leader_probe(struct leader *l, const struct leader_probe *p, size_t n_max,
                                  size_t *out_n)
{
    struct leader_probe *next = NULL;
    struct lock_owner *waiter;
    struct lock_way *ways = NULL;
    struct idnode *node;
    size_t n = 0;

    leader_lock_mu(l);
    node = atomic_load(&l->term) == 0 ? NULL : idmap_get(&l->txns, p->whom);
    waiter = node == NULL ? NULL : &KEYTREE_OWNER(node, struct ltxn, node)->owner;
    if (waiter != NULL && waiter->waiting != NULL) {
        ways = xmalloc(n_max * sizeof *ways);
        n = lock_ways(l->locks, waiter, p->origin, ways, n_max);
    }
    if (n > 0)
        next = xmalloc(n * sizeof *next);
    for (size_t i = 0; i < n; i++) {
        next[i] = *p;
        take_way(l, waiter, &ways[i], &next[i]);
    }
    leader_unlock_mu(l);
    free(ways);
    *out_n = n;
    return next;
}

/* Probes find the cycles of running transactions, so a holder gets time to finish. A distributed
 * commit sends none, and holds up the readers of its other tablets while it waits. */
static int64_t patience_ns(struct leader *l, const struct ltxn *holder, struct txn_id waiter)
{
    struct idnode *node = idmap_get(&l->txns, waiter);

    if (holder->part.start != 0 || node == NULL ||
        KEYTREE_OWNER(node, struct ltxn, node)->part.start != 0 ||
        !version_allows(l->o.version, FEATURE_DEADLOCK_SEARCHES))
        return 0;
    return LEADER_LONG_MS * (int64_t)NS_PER_MS;
}

void leader_end_hindrance_locked(struct leader *l, struct ltxn *x, int64_t mono_ns)
{
    struct lock_events ev;
    bool stuck;

    x->owner.elsewhere = x->stuck_mono != 0 &&
                         mono_ns - x->stuck_mono < LEADER_STUCK_MS * (int64_t)NS_PER_MS &&
                         (x->owner.age == LOCK_AGE_OF_JOB || MUTATED(long_wait_taken_for_cycle) ||
                          !version_allows(l->o.version, FEATURE_DEADLOCK_SEARCHES));
    if (x->owner.state != LOCK_OWNER_ACTIVE || MUTATED(circles_not_looked_for))
        return;
    /* A distributed commit may wait in another tablet. Recovery ends that wait, and T32 retries. */
    if ((x->weak || x->owner.age == LOCK_AGE_OF_JOB) &&
        (x->part.start == 0 || leader_retains_locks(l))) {
        stuck = lock_is_stuck(l->locks, &x->owner);
    } else {
        struct conflict wait;
        bool hinders = lock_has_older_waiter(l->locks, &x->owner, &wait);

        if (!x->hinders)
            x->hinders_mono = mono_ns;
        stuck = hinders && x->hinders && mono_ns - x->hinders_mono >= patience_ns(l, x, wait.by);
        x->hinders = hinders;
    }
    if (!stuck)
        return;
    lock_wound(l->locks, &x->owner, &ev);
    leader_publish_locked(l, &ev);
}

/* Circles of waiting through several groups, as far as one leader sees them: txn/gateway/probe.h. */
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

size_t leader_probe(struct leader *l, const struct leader_probe *p,
                    struct leader_probe out[LEADER_PROBE_WAYS])
{
    struct lock_way way[LEADER_PROBE_WAYS];
    struct idnode *n;
    size_t n_ways = 0;

    leader_lock_mu(l);
    n = atomic_load(&l->term) == 0 ? NULL : idmap_get(&l->txns, p->whom);
    if (n != NULL && KEYTREE_OWNER(n, struct ltxn, node)->owner.waiting != NULL)
        n_ways = lock_ways(l->locks, &KEYTREE_OWNER(n, struct ltxn, node)->owner, p->origin, way,
                           LEADER_PROBE_WAYS);
    for (size_t i = 0; i < n_ways; i++) {
        out[i] = *p;
        take_way(l, &KEYTREE_OWNER(n, struct ltxn, node)->owner, &way[i], &out[i]);
    }
    leader_unlock_mu(l);
    return n_ways;
}

/* Circles of waiting through several groups, as far as one leader sees them: txn/gateway/probe.h. */
#include <stdlib.h>

#include "base/check.h"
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

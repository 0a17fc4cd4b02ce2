/* Which gateways are there: their signs of life, and what ends with their processes. Who is silent for too long is seen to by the tick (leader.c). */
#include "base/mutant.h"
#include "txn/cache/leader_leases.h"
#include "txn/range/leader_int.h"

void leader_heard(struct leader *l, const struct txn_id *ids, size_t n, int64_t mono_ns)
{
    struct forwards forwards = {0};

    leader_lock_mu(l);
    for (size_t i = 0; i < n; i++) {
        struct idnode *node = idmap_get(&l->txns, ids[i]);

        if (node == NULL)
            continue;
        KEYTREE_OWNER(node, struct ltxn, node)->heard_mono = mono_ns;
        leader_list_carried_locked(KEYTREE_OWNER(node, struct ltxn, node), &forwards);
    }
    leader_unlock_mu(l);
    leader_forward(l, LEADER_HEARD, &forwards);
}

struct lost_gateway {
    struct leader *l;
    node_id gateway;
    uint64_t process;
};

static void drop_of_gateway(void *arg, struct idnode *n)
{
    struct lost_gateway *lost = arg;
    struct ltxn *x = KEYTREE_OWNER(n, struct ltxn, node);

    if (x->gateway != lost->gateway || x->process >= lost->process)
        return;
    x->released = true;
    if (x->commit != NULL || x->firm_until != 0)
        return;
    metric_add(lost->l->m_expired, 1);
    leader_drop_locked(lost->l, x);
}

/* Returns whether c is a prepared participant whose gateway will never send the decision. */
static bool is_orphan(const struct lcommit *c, const struct lost_gateway *lost)
{
    if (c->kind != RECORD_PREPARE || c->part_node.id.gateway != lost->gateway)
        return false;
    return lost->process == UINT64_MAX ||
           (c->txn != NULL && c->txn->gateway == lost->gateway && c->txn->process < lost->process);
}

void leader_gateway_lost(struct leader *l, node_id gateway, uint64_t process)
{
    struct lost_gateway lost = {l, gateway, process};

    leader_lock_mu(l);
    idmap_each(&l->txns, drop_of_gateway, &lost);
    if (MUTATED(cache_lost_gateway_frees))
        leader_end_leases_locked(l);
    for (struct lcommit *c = l->commits; c != NULL; c = c->next) {
        if (!is_orphan(c, &lost))
            continue;
        c->orphaned = true;
        if (c->txn != NULL)
            c->txn->released = true;
    }
    leader_unlock_mu(l);
}

bool leader_has_taken_over(struct leader *l)
{
    return atomic_load_explicit(&l->took_over, memory_order_relaxed) &&
           atomic_exchange(&l->took_over, false);
}

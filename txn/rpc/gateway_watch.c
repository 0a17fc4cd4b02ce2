#include "txn/rpc/gateway_watch.h"

#include "base/array.h"
#include "base/check.h"
#include "txn/space_int.h"

/* Returns the entry of that node, which is added if there is none. NULL if the table is full. */
static struct service_gateway *gateway_locked(struct service_shard *h, node_id node)
{
    for (size_t i = 0; i < h->n_gateways; i++)
        if (h->gateways[i].node == node)
            return &h->gateways[i];
    if (h->n_gateways == SERVICE_GATEWAYS_MAX)
        return NULL;
    h->gateways = xrealloc(h->gateways, (h->n_gateways + 1) * sizeof *h->gateways);
    h->gateways[h->n_gateways] = (struct service_gateway){.node = node};
    return &h->gateways[h->n_gateways++];
}

/* True: it is another process than the one that was known, if any was. */
static bool note_gateway_locked(struct service_shard *h, node_id node, uint64_t incarnation)
{
    struct service_gateway *g = gateway_locked(h, node);
    bool other;

    if (g == NULL)
        return false;
    g->down_since = 0; /* it lives, whether the ticker has looked since it was lost or not */
    g->lost = false;
    other = incarnation > g->incarnation;
    if (other)
        g->incarnation = incarnation;
    return other;
}

static void lose_gateway(struct service *v, node_id gateway, uint64_t process)
{
    for (struct group *g = NULL; (g = store_next_group(v->s->o.store, g)) != NULL;)
        leader_gateway_lost(space_leader(g), gateway, process);
}

void gateway_heard(struct service *v, node_id node, uint64_t incarnation)
{
    struct service_shard *h = service_shard_of(v, node);
    bool other;

    pthread_mutex_lock(&h->mu);
    other = note_gateway_locked(h, node, incarnation);
    pthread_mutex_unlock(&h->mu);
    if (other)
        lose_gateway(v, node, incarnation);
}

bool gateway_has_restarted(struct service *v, node_id node, uint64_t incarnation)
{
    struct service_shard *h = service_shard_of(v, node);
    bool has = false;

    pthread_mutex_lock(&h->mu);
    for (size_t i = 0; i < h->n_gateways; i++)
        has |= h->gateways[i].node == node && h->gateways[i].incarnation > incarnation;
    pthread_mutex_unlock(&h->mu);
    return has;
}

/* The next gateway whose link has been down for long enough; 0: none. */
static node_id next_lost(struct service *v, struct service_shard *h, int64_t mono_ns)
{
    node_id lost = 0;

    pthread_mutex_lock(&h->mu);
    for (size_t i = 0; i < h->n_gateways && lost == 0; i++) {
        struct service_gateway *g = &h->gateways[i];

        if (space_peer_up(v->s, g->node)) {
            g->down_since = 0;
            g->lost = false;
        } else if (g->down_since == 0) {
            g->down_since = mono_ns;
        } else if (!g->lost && mono_ns - g->down_since > (int64_t)SPACE_PEER_LOST_MS * NS_PER_MS) {
            g->lost = true;
            lost = g->node;
        }
    }
    pthread_mutex_unlock(&h->mu);
    return lost;
}

/* Transactions that came with the leadership may be of gateways that were lost before that. */
static void lose_former(struct service *v, struct leader *l)
{
    node_id nodes[STORE_NODES_MAX];
    size_t n_nodes = store_node_ids(v->s->o.store, nodes);
    struct {
        ARRAY_OF(struct service_gateway)
    } all = {0};

    for (struct service_shard *h = v->shards; h < v->shards + SERVICE_SHARDS; h++) {
        pthread_mutex_lock(&h->mu);
        /* Their gateways may never have called this node. From now on their links are watched. */
        for (size_t i = 0; i < n_nodes; i++)
            if (nodes[i] != v->s->o.node && service_shard_of(v, nodes[i]) == h)
                (void)gateway_locked(h, nodes[i]);
        for (size_t i = 0; i < h->n_gateways; i++)
            *ARRAY_PUSH(&all) = h->gateways[i];
        pthread_mutex_unlock(&h->mu);
    }
    leader_gateway_lost(l, v->s->o.node, store_incarnation(v->s->o.store));
    for (const struct service_gateway *g = all.items; all.n > 0 && g < all.items + all.n; g++)
        leader_gateway_lost(l, g->node, g->lost ? UINT64_MAX : g->incarnation);
    ARRAY_FINI(&all);
}

void gateway_watch_tick(struct service *v, int64_t mono_ns)
{
    node_id lost;

    for (struct service_shard *h = v->shards; h < v->shards + SERVICE_SHARDS; h++) {
        while ((lost = next_lost(v, h, mono_ns)) != 0) {
            log_event(v->s->o.log, LOG_INFO, "txn.gateway_lost", "gateway=%u", lost);
            lose_gateway(v, lost, UINT64_MAX);
        }
    }
    for (size_t i = 0; i < v->s->n_awake; i++)
        if (leader_has_taken_over(space_leader(v->s->awake[i])))
            lose_former(v, space_leader(v->s->awake[i]));
}

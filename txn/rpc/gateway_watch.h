/*
 * gateway_watch.h - ends the transactions of gateways that have restarted or become unreachable.
 *
 * For service.c only. Thread: any, except that the tick is the ticker's.
 */
#ifndef MRD_TXN_RPC_GATEWAY_WATCH_H
#define MRD_TXN_RPC_GATEWAY_WATCH_H

#include "txn/rpc/service.h"

static inline struct service_shard *service_shard_of(struct service *v, node_id gateway)
{
    return &v->shards[gateway % SERVICE_SHARDS];
}

/* Notes a message from that process of the node. */
void gateway_heard(struct service *v, node_id node, uint64_t incarnation);
/* Returns whether a later process of the node has been heard. */
bool gateway_has_restarted(struct service *v, node_id node, uint64_t incarnation);
void gateway_watch_tick(struct service *v, int64_t mono_ns);

#endif

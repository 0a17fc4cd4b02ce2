/*
 * service.h - the leader's door for gateways on other nodes: requests in, answers out, and who of them is still there.
 *
 * A message is copied and becomes a task of the space's threads. A request that has to wait is parked, not its
 * thread; after the time that the gateway allows it is taken back and the gateway told to ask again, so
 * that a gateway which is gone leaves nothing behind. A gateway whose process is another one than before, or
 * whose link has been down for a while, loses its transactions here.
 */
#ifndef MRD_TXN_SERVICE_H
#define MRD_TXN_SERVICE_H

#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>

#include "base/rpc.h"
#include "txn/rpc/alarm.h"

struct txn_space;
struct served;

enum {
    SERVICE_GATEWAYS_MAX = 256 /* of a shard */,
    SERVICE_REQUESTS_MAX = 16384,
    SERVICE_SHARDS = 16
};

struct service_gateway {
    node_id node;
    uint64_t incarnation; /* as its last message said */
    int64_t down_since;   /* mono; 0: its link is up, or nobody knows of one */
    bool lost;            /* said so */
};

/* The requests of the gateways whose ids leave one remainder, so that no mutex is the node's. */
struct service_shard {
    pthread_mutex_t mu; /* lock 3; guards what follows */
    pthread_cond_t empty;
    struct served *head;              /* all that may be parked */
    struct service_gateway *gateways; /* owned */
    size_t n_gateways;
};

struct service {
    struct txn_space *s;
    _Atomic bool stopping; /* a shard lists no request after its mutex has shown this */
    _Atomic bool gone;     /* nothing can be answered any more */
    _Atomic size_t n;      /* requests in all shards, which may pass a limit together */
    struct service_shard shards[SERVICE_SHARDS];
};

void service_init(struct service *v, struct txn_space *s);          /* registers the messages */
void service_deliver(struct service *v, const struct rpc_msg *msg); /* any thread */
/* Serves a WIRE_HEARD or WIRE_STUCK from this node itself. */
void service_take_ids(struct service *v, uint16_t type, struct bytes ids);
void service_tick(struct service *v, int64_t mono_ns);
/* Kicks the requests that have been parked for as long as they may, or are due in the round. */
void service_end_waits(struct service *v, int64_t mono_ns, struct alarm_round *round);
bool service_idle(struct service *v); /* it serves nothing now */
void service_stop(struct service *v); /* nothing is parked afterwards; blocks for a moment */
void service_gone(struct service *v); /* rpc is closed */
void service_fini(struct service *v);

#endif

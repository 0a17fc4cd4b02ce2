/*
 * cache_gateway.h - what a gateway does for client caches: it requests read leases with a query's
 * reads, and relays the messages of cache_protocol.h. It keeps no state that leases depend on.
 *
 * Thread: any, but a transaction's calls run on its thread.
 */
#ifndef MRD_TXN_CACHE_CACHE_GATEWAY_H
#define MRD_TXN_CACHE_CACHE_GATEWAY_H

#include "txn/core/leases.h"
#include "txn/txn.h"

enum { CACHE_CATALOG_LEASE_MS = 1000, CACHE_LEASE_MIN_MS = 100, CACHE_LEASE_MAX_MS = 10000 };

struct lease_request {
    struct cache_id cache;
    uint64_t id; /* never used again by this cache */
    int64_t duration_ns;
    node_id gateway; /* at which the cache listens */
};

/* Makes a read-only transaction record the keys that it reads from now on. */
void txn_record_reads(struct txn *t);
/* Requests leases on the recorded keys, for a result of that catalog version. Appends CACHE_FILL,
 * the grants, and CACHE_KEEP if all were granted. It waits for no writer, and only briefly for a
 * leader. */
void txn_lease_reads(struct txn *t, const struct lease_request *r, tstamp catalog, struct buf *out);
/* Does the same for the catalog version itself, which is granted only while it is current. */
void txn_lease_catalog(struct txn_space *s, const struct lease_request *r, tstamp catalog,
                       struct buf *out);

/* Locks the key exclusively, revokes the leases on it and waits for them. No new one is granted
 * until the transaction ends. */
enum status txn_lock_from_caches(struct txn *t, struct bytes key, struct err *err) MRD_CHECKED;

struct cache_listener {
    struct keynode node; /* the relay's */
    struct cache_id cache;
    /* Takes a message for the cache. It runs on any thread and under locks, and must not block. */
    void (*deliver)(void *arg, struct bytes message);
    void *arg;
};
/* Returns this node's id. Of several listeners for one cache, the latest gets the messages. */
node_id cache_listen(struct txn_space *s, struct cache_listener *listener);
void cache_unlisten(struct txn_space *s, struct cache_listener *listener);

/* Passes a cache's message to the leaders on a node. It may be lost. Answers go to the listener. */
void cache_send(struct txn_space *s, const struct cache_id *cache, node_id to,
                struct bytes message);

/* For the transaction space. */
struct cache_relay *cache_relay_new(struct metrics *m);
void cache_relay_free(struct cache_relay *r);
struct lease_metrics *cache_relay_metrics(struct cache_relay *r);
/* Implements leader_options.notify_cache. */
void cache_notify(void *space, node_id gateway, const struct cache_id *cache, struct bytes message);
/* Handles WIRE_CACHE_TO_LEADER and WIRE_CACHE_TO_CLIENT. */
void cache_receive(struct txn_space *s, node_id from, uint16_t type, struct bytes payload);

#endif

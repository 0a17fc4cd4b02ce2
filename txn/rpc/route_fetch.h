/*
 * route_fetch.h - fills the route cache with many consecutive tablets at a time.
 *
 * The routes come from the tablet map: from this node's replica of the catalog tablet, or else from
 * the nearest node that has one. A gateway has one such request in flight at most, so concurrent
 * misses share it. Routes are hints, so a fetch that fails is not reported. Thread: any.
 */
#ifndef MRD_TXN_RPC_ROUTE_FETCH_H
#define MRD_TXN_RPC_ROUTE_FETCH_H

#include "base/key_span.h"
#include "txn/rpc/route.h"
#include "txn/txn.h"

enum {
    ROUTE_FETCH_ROWS = 256,      /* after a request has missed its route */
    ROUTE_FETCH_ROWS_MAX = 2048, /* for a span */
    ROUTE_FETCH_BYTES_MAX = 256 * 1024
};

struct route_fetch *route_fetch_new(struct metrics *metrics);
void route_fetch_free(struct route_fetch *f); /* after rpc is closed */

/* Fetches the routes from the key on, without waiting for another node. `neighbor` is as below. */
void route_fetch_start(struct txn_space *s, struct bytes key, node_id neighbor);
/* Returns the route of keys.start, with its keys in mem. If it is not known, the routes of the span
 * are fetched first, which may block. `neighbor`, unless 0, has just answered for the keys before
 * the span. It is asked instead of the map, because it knows of a split sooner. */
struct route route_fetch_find(struct txn_space *s, struct key_span keys, node_id neighbor,
                              const struct txn_patience *how, struct arena *mem);

/* Appends the reply to a request of WIRE_VERSION_ROUTES. Returns false if that is malformed. */
bool route_fetch_serve(struct txn_space *s, struct bytes request, struct buf *out);
/* The node has not answered for the key. A gateway without a replica does not hear of elections, so
 * it asks another node in the background who leads the tablets from there on. */
void route_fetch_recheck(struct txn_space *s, struct bytes key, node_id silent);

#endif

/*
 * route_table.h - the routes that a gateway has learned: disjoint key ranges, ordered by key.
 *
 * Every operation takes logarithmic time. Lookups by key take no lock, and may miss a route that is
 * being replaced. Thread: any.
 */
#ifndef MRD_TXN_RPC_ROUTE_TABLE_H
#define MRD_TXN_RPC_ROUTE_TABLE_H

#include "txn/rpc/route.h"

/* A table with `max` routes drops one of them for each new one. */
struct route_table *route_table_new(size_t max);
void route_table_free(struct route_table *t);
size_t route_table_count(struct route_table *t);

/* These return group 0 if there is no such route. Its keys are copied into mem, or left out if that
 * is NULL. `below` is as in routes_find(). */
struct route route_table_find(struct route_table *t, struct bytes key, bool below,
                              struct arena *mem);
struct route route_table_after(struct route_table *t, struct bytes key, struct arena *mem);
struct route route_table_of_group(struct route_table *t, group_id group, struct arena *mem);

/* Stores a route in place of those that it overlaps, unless one of them has a higher generation. */
void route_table_put(struct route_table *t, const struct route *route);
/* The same, but a known leader of the same tablet and generation is kept. */
void route_table_offer(struct route_table *t, const struct route *route);
/* As routes_confirm() and routes_doubt(). */
void route_table_confirm(struct route_table *t, struct bytes key, bool below, group_id group,
                         node_id leader);
void route_table_doubt(struct route_table *t, group_id group, node_id leader);

#endif

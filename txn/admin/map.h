/*
 * map.h - the map of tablets: what their leaders say of them, as rows of the catalog's tablet.
 *
 * Database 0, table 10, by the key at which a tablet begins: generation, term, group, leader, end, replicas. A row is only replaced by one of a higher
 * generation, or of a later term (split.md, "the map"). Hints, like all that route.h knows: an old row costs a message, never a wrong answer. It spares
 * a gateway that knows nothing of a tablet to ask one node after the other.
 *
 * txn_write_map (txn.h) writes it. Threads: any; one writes.
 */
#ifndef MRD_TXN_MAP_H
#define MRD_TXN_MAP_H

#include "txn/admin/admin.h"
#include "txn/rpc/route.h"

struct txn_space;

/* Who may lead the tablet that holds the key, as a replica of the map on this node has it; below: the keys just below it. n 0: who led it last; then
 * one of its replicas after the other. group 0: not known here, or n is above their number. The range's bytes are copied into mem, or left out if it is NULL. */
struct route map_find(struct txn_space *s, struct bytes key, bool below, unsigned n,
                      struct arena *mem);

/* Calls fn for the rows of this node's replica of the map in key order, from the one that holds the
 * key, until it returns false. Their ranges may overlap or leave gaps. */
void map_each(struct txn_space *s, struct bytes key, bool (*fn)(void *arg, const struct route *row),
              void *arg);

/* Finds whether the cluster would have more than `max` tablets with `n_more` new ones. It may
 * overlook the splits of the last moments on other nodes, but never counts too many. */
enum status map_exceeds(struct txn_space *s, size_t n_more, size_t max,
                        const struct txn_patience *how, bool *out_exceeds,
                        struct err *err) MRD_CHECKED;

#endif

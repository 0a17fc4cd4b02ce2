/*
 * route.h - who answers for a key: what this gateway knows of tablets, here and elsewhere.
 *
 * Hints, never a condition of being right: whoever is asked looks whether it holds the key, and says what it knows better. Of two that
 * claim a key the one with the higher generation is the later one (storage/tablet/range.h). Tablets with a replica on this node are
 * looked up in the store; others are remembered from answers. Threads: any.
 */
#ifndef MRD_TXN_ROUTE_H
#define MRD_TXN_ROUTE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/arena.h"
#include "base/ids.h"
#include "storage/tablet/range.h"

struct group;
struct metrics;
struct route_fetch;
struct route_table;
struct store;

struct route {
    struct tablet_range range; /* its bytes belong to whoever gave it */
    group_id group;            /* 0: nothing is known, but perhaps whom to ask first */
    node_id leader;            /* best guess; 0: none */
    bool here;                 /* this node has a replica of it, which will hear who leads */
};

struct routes {
    struct store *store; /* borrowed */
    node_id self;
    struct route_table *known; /* owned */
    struct route_fetch *fetch; /* owned */
};

enum { ROUTES_MAX = 1024 * 1024 }; /* beyond that, each new route replaces another */

void routes_init(struct routes *r, struct store *s, node_id self, struct metrics *metrics);
void routes_fini(struct routes *r);
/* below: are the keys just below it there, an empty one being above all? */
bool route_covers(const struct tablet_range *r, struct bytes key, bool below);
/* The tablet that holds the key; below: the keys just below it, an empty one being above all. Bytes are copied into mem, or left out if it
 * is NULL. */
struct route routes_find(struct routes *r, struct bytes key, bool below, struct arena *mem);
struct route routes_of(struct group *g); /* as its replica here knows it, which has the bytes */
/* Returns the route of a tablet by its id, with the keys in mem. Its group is 0 if none is known. */
struct route routes_of_group(struct routes *r, group_id group, struct arena *mem);
/* Returns the leader of a group, or 0 if it is unknown. */
node_id routes_leader_of(struct routes *r, group_id group);
void routes_learn(struct routes *r, const struct route *hint);
/* The group has answered for the key, there: what was known otherwise is history. */
void routes_confirm(struct routes *r, struct bytes key, bool below, group_id group, node_id leader);
/* That node does not answer, or does not lead it: somebody else may know more. */
void routes_doubt(struct routes *r, group_id group, node_id leader);
/* Some node that is not this one, another one for each n; 0: there is none. */
node_id routes_anybody(struct routes *r, unsigned n);

#endif

/*
 * registry.h - the groups that have a replica on this node: found by number, by key, and one after another in the order in which they came.
 *
 * Hides how they are found without a lock while others come. A group that is in it stays until the store is closed. Threads:
 * registry_add, registry_place and registry_displace one at a time, all else any.
 */
#ifndef MRD_STORAGE_REGISTRY_H
#define MRD_STORAGE_REGISTRY_H

#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/ids.h"

struct group;
struct registry;
struct tablet_range;

struct registry *registry_new(void);
void registry_free(struct registry *r);                 /* closes the groups; NULL is fine */
void registry_add(struct registry *r, struct group *g); /* owned from here on */
struct group *registry_find(const struct registry *r, group_id number); /* NULL: none */
/* The one behind g, or the first one if g is NULL. NULL: there are no more. */
struct group *registry_next(const struct registry *r, const struct group *g);
/* Its tablet holds keys from now on, and no longer. It stands at the first key that it had when it was placed. */
void registry_place(struct registry *r, struct group *g);
void registry_displace(struct registry *r, struct group *g);
/* Whose tablet here holds the key; NULL: none. It may be another one's the next moment: whoever cares looks at the range again. */
struct group *registry_at(const struct registry *r, struct bytes key);
/* The one that holds the keys just below `key`; an empty one is above all. NULL: none. */
struct group *registry_below(const struct registry *r, struct bytes key);
size_t registry_count(const struct registry *r); /* so many are found by registry_next, at least */

enum { REGISTRY_LEVELS = 12 };

/* A group's place among those that hold keys: a skip list. Nodes that were taken out still lead on, for whoever stands on them. */
struct registry_node {
    struct registry_node *_Atomic next[REGISTRY_LEVELS];
    /* The tablet's range when it was placed: one that has left has no first key. */
    const struct tablet_range *_Atomic placed_by;
    bool placed;
};

#endif

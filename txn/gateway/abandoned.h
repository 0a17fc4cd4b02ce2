/*
 * abandoned.h - the nodes to which a transaction sent a lock request whose answer it did not get.
 *
 * Such a node may hold locks of the transaction, or grant them later, so it gets a rollback message
 * when the transaction ends. It must not get one earlier: the search for a leader may return to
 * that node, and the rollback would then abort the live transaction.
 */
#ifndef MRD_TXN_ABANDONED_H
#define MRD_TXN_ABANDONED_H

#include <stdbool.h>
#include <stdint.h>

#include "base/ids.h"

struct txn_space;

enum { ABANDONED_MAX = 15 };

/* Zeroed memory is the empty set. */
struct abandoned {
    uint32_t n;
    node_id nodes[ABANDONED_MAX];
};

bool abandoned_has(const struct abandoned *set, node_id node);

/* Adds a node. A full set first rolls transaction `id` back on its oldest node, which is safe: if
 * the transaction needs that node again, it fails with a serialization error. */
void abandoned_add(struct abandoned *set, node_id node, struct txn_space *s, struct txn_id id);

/* Rolls transaction `id` back on every node of the set, in all their tablets, and empties it. */
void abandoned_release(struct abandoned *set, struct txn_space *s, struct txn_id id);

#endif

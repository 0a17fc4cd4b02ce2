/*
 * scatter.h - divides a span that is about to be filled among tablets with different leaders.
 *
 * Replicas stay where they are, and the tablets may merge again once they have been idle.
 * Thread: any that may block.
 */
#ifndef MRD_TXN_ADMIN_SCATTER_H
#define MRD_TXN_ADMIN_SCATTER_H

#include "base/key_span.h"
#include "txn/txn.h"

/* Splits the span at the keys, which ascend inside it, and gives its tablets to their replicas in
 * turn. It only saves time later, so it gives up silently at the first step that takes long. */
void txn_scatter(struct txn_space *s, struct key_span span, const struct bytes *cuts, size_t n,
                 const bool *cancel);

#endif

/*
 * idle_tablets.h - wakes the idle tablets that this node leads before a statement reaches them.
 *
 * An idle tablet renews its lease only when that is asked for, which can take a round trip to its
 * followers. Tablets that are woken together share that time. Waking never changes a result.
 * Thread: any.
 */
#ifndef MRD_TXN_GATEWAY_IDLE_TABLETS_H
#define MRD_TXN_GATEWAY_IDLE_TABLETS_H

#include "base/key_span.h"
#include "txn/txn.h"

/* Returns whether this node leads the key's tablet, and wakes it if so. */
bool wake_if_led_here(struct txn_space *s, struct bytes key);
/* Returns whether this node leads the key's tablet, and had to wake it. */
bool wake_tablet_of_key(struct txn_space *s, struct bytes key);
/* Wakes the tablets of the ascending keys, if the first or the last one is idle. */
void wake_tablets_of_keys(struct txn_space *s, const struct mvcc_item *items, size_t n);
/* Wakes up to `n` tablets from the start of the span, or backward from its end, if the first of
 * them is idle. Returns whether it is. */
bool wake_tablets_of_span(struct txn_space *s, struct key_span keys, bool is_backward, size_t n);

#endif

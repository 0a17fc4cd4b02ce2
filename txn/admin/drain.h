/*
 * drain.h - lets a node that is about to stop finish what its transactions have left to do.
 */
#ifndef MRD_TXN_ADMIN_DRAIN_H
#define MRD_TXN_ADMIN_DRAIN_H

#include <stdbool.h>
#include <stdint.h>

struct txn_space;

enum { TXN_DRAIN_MS = 1000 }; /* how long a server waits */

/* Waits until the decisions of distributed commits and the lock releases of ended transactions have
 * been delivered. A client has its answer before that. If the node stopped at once, the rows would
 * stay locked until their leaders had noticed (T15). Returns false if the deadline passes first.
 * Call it before txn_space_stop, when no new transactions begin. */
bool txn_space_drain(struct txn_space *s, int64_t deadline_mono_ns);

/* Gives this node's schema lease back and stops renewing it, so that schema changes need not wait
 * for it to expire (T9). It waits for the catalog's leader to revoke it, for at most 100 ms and
 * three round trips. Returns false if the node may still hold it. Call it before txn_space_stop. */
bool txn_release_schema_lease(struct txn_space *s);

/* A leader of release 0.1.0 cannot take a lease back, but its schema changes proceed while the
 * holder answers. So in a cluster that may have such nodes, this waits until the lease has expired
 * or was recalled, or the leader is out of reach. Call it when the release has failed. Returns
 * whether it has waited. */
bool txn_outwait_schema_lease(struct txn_space *s);

#endif

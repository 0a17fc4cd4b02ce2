/*
 * probe.h - finds deadlocks across tablets and table locks by edge chasing (T2; Chandy, Misra and
 * Haas, "Distributed deadlock detection", 1983).
 *
 * A waiter sends a probe to the leader where it waits, after 10 ms and then at growing intervals.
 * The leader passes it to the gateways of the blockers, and each gateway to the leader where its
 * transaction waits in turn. A probe that returns to its origin has found a cycle, and aborts the
 * youngest transaction on its path, so all members choose the same victim.
 *
 * A plain probe leaves no state behind, so it is limited to a few hops and blockers. After a second
 * of waiting, some probes are numbered as searches. A search marks each waiter and passes it only
 * once, so it needs no limit on hops. A lost probe is replaced by the next one.
 *
 * Threads: any. No lock is held by the caller.
 */
#ifndef MRD_TXN_PROBE_H
#define MRD_TXN_PROBE_H

#include "txn/rpc/op.h"

void space_take_probe(struct txn_space *s,
                      struct bytes in); /* a message; one that is malformed is dropped */

/* The transaction waits in that operation from now on, as others may ask; NULL: it does not. */
void probe_waits(struct txn *t, struct op *op);
/* ... and looks whether it is in a circle. */
void probe_begin(struct txn *t, const struct op *op);
/* op.waits_long of a commit, which may close a deadlock with somebody who waits for its
 * locks. probe_waits() with NULL ends the wait, once no operation of the commit runs. */
enum status probe_commit_waits(void *txn, struct op *op, struct err *err);
/* As probe_begin(), for a transaction that waits for a table (T38). */
void probe_begin_at_table(struct txn *t, int64_t since_mono);

#endif

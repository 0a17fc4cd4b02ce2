/*
 * probe.h - circles of waiting over several groups are found by edge chasing (Chandy, Misra and Haas, "Distributed deadlock
 * detection", 1983).
 *
 * Who waits for a lock, and has others in other groups, sends a probe to the leader where it waits, after 10 ms and then ever more seldom. The leader passes it on
 * to the gateways of those in the way, and each gateway to the leader where that one waits itself. If it comes back to where it began there is a
 * circle, and the youngest on the way is told to give up: the same one, whoever notices first. A probe that is lost is followed by the next one; what none finds the
 * leaders' ticks end (T2).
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
/* op.waits_long of a commit, which may close a deadlock with somebody who waits for its table
 * locks. probe_waits() with NULL ends the wait, once no operation of the commit runs. */
enum status probe_commit_waits(void *txn, struct op *op, struct err *err);
/* As probe_begin(), for a transaction that waits for a table (T38). */
void probe_begin_at_table(struct txn *t);

#endif

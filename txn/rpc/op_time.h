/*
 * op_time.h - attributes a gateway's waits to locks, other nodes, replication and commit wait
 * (base/time_account.h).
 *
 * A reply does not report how the leader spent its time, so the gateway estimates that from the
 * link's round-trip time and the clock's uncertainty. Thread: the one that has waited.
 */
#ifndef MRD_TXN_OP_TIME_H
#define MRD_TXN_OP_TIME_H

#include "txn/txn.h"

struct op;

/* Fails if the caller is cancelled, or its deadline has passed. `how` may be NULL. */
enum status txn_check_patience(const struct txn_space *s, const struct txn_patience *how,
                               struct err *err) MRD_CHECKED;

/* Fails if the operation is cancelled, or its deadline or lock timeout has passed. */
enum status op_check_wanted(const struct op *op, int64_t now, struct err *err) MRD_CHECKED;

/* Publishes what the operation is about to wait for (base/wait_state.h), and returns the time. */
int64_t op_begin_sleep(const struct op *op);
/* Accounts a sleep of the operation that began at from_mono and has just ended. */
void op_account_sleep(const struct op *op, int64_t from_mono);
/* Accounts the time in which the operation has just sent a request to another node. */
void op_account_send(const struct op *op);
/* Accounts the whole of a commit that took so long after it was proposed. */
void txn_account_commit(struct txn_space *s, int64_t ns);

#endif

/*
 * committed.h - asks whether a transaction has committed. Unlike txn_outcome(), it aborts none.
 *
 * Thread: any that may block.
 */
#ifndef MRD_TXN_ADMIN_COMMITTED_H
#define MRD_TXN_ADMIN_COMMITTED_H

#include "txn/txn.h"

/* False is not final: the transaction may be open, or a tablet may not have answered. */
bool txn_has_committed(struct txn_space *s, struct txn_id id, const struct txn_patience *how);

#endif

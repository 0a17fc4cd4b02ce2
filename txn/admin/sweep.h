/*
 * sweep.h - has the replicas of many tablets remove the rows of a dropped span.
 *
 * Thread: any that may block.
 */
#ifndef MRD_TXN_ADMIN_SWEEP_H
#define MRD_TXN_ADMIN_SWEEP_H

#include "txn/admin/erase.h"
#include "txn/admin/tablet_list.h"

/* Asks the reachable replicas of the listed tablets, which hold all keys of `what`. ST_RETRY: one
 * of them is not done yet. *io_down is set to a node that could not be asked, if there is one. */
enum status txn_sweep_tablets(struct txn_space *s, const struct txn_tablets *list,
                              const struct txn_erasure *what, const struct txn_patience *how,
                              node_id *io_down, struct err *err) MRD_CHECKED;

#endif

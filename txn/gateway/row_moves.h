/*
 * row_moves.h - follows rows through all the keys that one transaction gives them (T35).
 *
 * A commit writes one version of each key, so its note must name the last key of the row that was
 * there before the transaction. Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_ROW_MOVES_H
#define MRD_TXN_GATEWAY_ROW_MOVES_H

#include "txn/txn.h"

/* Must precede the write that takes a row from its key. `to` is its new key, or empty if the row is
 * deleted. */
enum status txn_row_leaves(struct txn *t, struct bytes key, struct bytes to,
                           struct err *err) MRD_CHECKED;

/* Corrects the notes of the buffered writes, before the commit. Requires t->moves != NULL. */
enum status row_moves_settle(struct txn *t, struct err *err) MRD_CHECKED;
void row_moves_free(struct txn *t);

#endif

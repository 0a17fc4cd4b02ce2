/*
 * txn_name.h - the id under which a transaction commits, and how it stays valid for longer than
 * outcomes are retained (T34). For txn/ only; txn_name() itself is in txn.h.
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_TXN_NAME_H
#define MRD_TXN_TXN_NAME_H

#include "txn/space_int.h"

/* Guards the id if this successful request for locks has shown that it has no abort record. */
void txn_note_name_checked(struct txn *t, const struct op *op);
/* Tells whether another commit attempt may follow the next one, and needs the same id (T32). */
bool txn_must_keep_id(const struct txn *t);
/* Replaces an old id that the client does not know. */
void txn_refresh_id(struct txn *t, tstamp now);
/* Guards an id that the client received before the transaction had locks, if that is still
 * possible. `key` should be in a tablet where it has some now. Takes one request, once. It is
 * needed at cluster version 2, where requests for locks do not name the id. */
enum status txn_guard_name(struct txn *t, struct bytes key, struct err *err) MRD_CHECKED;

#endif

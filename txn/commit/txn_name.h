/*
 * txn_name.h - the id under which a transaction commits, and how it stays valid for longer than
 * outcomes are retained (T34). For txn/ only; txn_name() itself is in txn.h.
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_TXN_NAME_H
#define MRD_TXN_TXN_NAME_H

#include "txn/space_int.h"

/* Replaces an old id that the client does not know. */
void txn_refresh_id(struct txn *t, tstamp now);
/* Guards an id that the client received before the transaction had locks, if that is still
 * possible. `key` should be in a tablet where it has some now. Takes one request, once. */
enum status txn_guard_name(struct txn *t, struct bytes key, struct err *err) MRD_CHECKED;

#endif

/*
 * amend.h - changes the values that a transaction has written. Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_AMEND_H
#define MRD_TXN_GATEWAY_AMEND_H

#include "base/key_span.h"
#include "txn/txn.h"

/* Appends the key's new value to `out`, or returns false to keep the old one. */
typedef bool txn_amend_fn(void *arg, struct bytes key, struct bytes value, struct buf *out);

/* Calls fn for each key in the span whose last own write is no deletion. The new write is tracked
 * and has a note if the old one was and had. Its value may use the slack. The span lies within one
 * bulk-load span, or outside of all. */
enum status txn_amend(struct txn *t, struct key_span span, txn_amend_fn *fn, void *arg,
                      struct err *err) MRD_CHECKED;

#endif

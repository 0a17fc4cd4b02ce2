/*
 * tracked.h - writes that change streams can read.
 *
 * These are txn_put, txn_delete and txn_move, except that the version is also listed in the change
 * index. Writes in a bulk-load span (T27) are not tracked, except steps. The cluster version must
 * allow FEATURE_CHANGE_STREAMS. Thread: the transaction's.
 */
#ifndef MRD_TXN_CHANGES_TRACKED_H
#define MRD_TXN_CHANGES_TRACKED_H

#include "txn/txn.h"

enum status txn_put_tracked(struct txn *t, struct bytes key, struct bytes value,
                            struct err *err) MRD_CHECKED;
enum status txn_delete_tracked(struct txn *t, struct bytes key, struct err *err) MRD_CHECKED;
enum status txn_move_tracked(struct txn *t, struct bytes key, struct bytes to,
                             struct err *err) MRD_CHECKED;

#endif

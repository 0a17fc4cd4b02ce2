/*
 * draft.h - what a dry run needs of transactions: writes that stay at the gateway, and reads of an
 * open transaction that leave no lock behind.
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_DRAFT_H
#define MRD_TXN_GATEWAY_DRAFT_H

#include "txn/txn.h"

/* Lets a read-only transaction buffer writes, and read them back. It still takes no lock, whatever
 * a read asks for, and refuses an explicit one. It must be freed without a commit. */
void txn_make_draft(struct txn *t);

/* The state of a transaction before txn_peek_begin(). */
struct txn_peek {
    enum txn_mode mode;
    tstamp read_ts;
    bool lockless, records_reads;
};

/* Must come between the transaction's last write and txn_peek_begin(). */
enum status txn_peek_prepare(struct txn *t, struct err *err) MRD_CHECKED;
/* Until txn_peek_end(), the transaction reads its own writes over the snapshot at `ts`. It takes no
 * lock for these reads, now or at its commit. Only gets and scans may be called meanwhile, and a
 * scan that is opened in a peek may be used only in one at the same timestamp. */
struct txn_peek txn_peek_begin(struct txn *t, tstamp ts);
void txn_peek_end(struct txn *t, struct txn_peek before);

#endif

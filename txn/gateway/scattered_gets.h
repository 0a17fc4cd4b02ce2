/*
 * scattered_gets.h - reads and locks keys of many tablets in one round trip (T45).
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_GATEWAY_SCATTERED_GETS_H
#define MRD_TXN_GATEWAY_SCATTERED_GETS_H

#include "txn/gateway/bulk_reads.h"
#include "txn/space_int.h"

/* Returns how many of the items, at least one, go into one request. */
size_t gets_per_request(const struct txn *t, const struct mvcc_item *items, size_t n);

/* Returns whether the items of a REQUEST_GETS in this mode should be requested at once. */
bool gets_are_scattered(struct txn *t, const struct mvcc_item *items, size_t n, int mode,
                        enum txn_lock_order order);

/* Requests the items of `like`, a REQUEST_GETS that is not run itself, from all their tablets. It
 * sets out_answered[i], which begins false, for those that it has answered, and charges their
 * values to io_how. With TXN_KEY_ORDER they are a prefix, and no later key stays locked. */
enum status gets_fan_out(struct txn *t, const struct op *like, struct txn_bulk *io_how,
                         bool *out_answered, struct err *err) MRD_CHECKED;

/* Does what txn_op_run() does with a REQUEST_GETS for which gets_are_scattered(). */
enum status gets_run_scattered(struct txn *t, struct op *op, struct err *err) MRD_CHECKED;
/* Sends REQUEST_LOCK_KEYS for sorted keys, and locks the first *out_n of them, as many as need no
 * wait. *out_ts is the highest timestamp that a leader has reported. */
enum status fence_fan_out(struct txn *t, const struct mvcc_item *keys, size_t n, size_t *out_n,
                          tstamp *out_ts, struct err *err) MRD_CHECKED;

#endif

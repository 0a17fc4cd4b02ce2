/*
 * bulk_reads.h - reading and locking thousands of keys in about one round trip.
 *
 * Thread: the transaction's.
 */
#ifndef MRD_TXN_BULK_READS_H
#define MRD_TXN_BULK_READS_H

#include "txn/txn.h"

enum {
    TXN_BULK_KEYS_MAX = 32768, /* in one request */
    /* txn_get_many() and txn_lock_rows() take so many, which pays if many tablets hold them. */
    TXN_SCATTERED_KEYS_MAX = 1024,
    TXN_BATCH_SCALE_MAX = 256
};

enum txn_lock_order {
    /* Locks are waited for in key order, so two such calls do not deadlock (T45). */
    TXN_KEY_ORDER,
    TXN_ANY_ORDER /* it may keep later keys locked while it waits */
};

struct txn_bulk {
    enum txn_lock_order order;
    size_t value_bytes_left; /* calls count it down, and may overshoot by one round of answers */
    bool incomplete;         /* set when it ran out: the remaining items are unread and not found */
};

/* Counts the values of answered items against value_bytes_left. */
void txn_bulk_charge(struct txn_bulk *how, const struct mvcc_item *items, size_t n);

/* Does what txn_get_many() does, for any number of items in ascending key order. Reads without
 * locks, and all reads at cluster version 1, still take a request for every TXN_GETS_MAX keys. */
enum status txn_get_all(struct txn *t, struct mvcc_item *items, size_t n, enum txn_lock lock,
                        struct txn_bulk *io_how, struct arena *mem, struct err *err) MRD_CHECKED;

/* A lock on the span of many keys is cheaper, but also blocks the keys between them. */
enum txn_written_locks { TXN_WRITTEN_SPAN, TXN_WRITTEN_KEYS };

/* Locks ascending keys exclusively, and finds the ones that have a version. A tombstone is found
 * with an empty value. So a key that is not found has not been written after `since`. 72000: that
 * cannot be known, because the history no longer reaches back so far. The transaction must not have
 * written anything, and FEATURE_HEADS must be in force. */
enum status txn_get_written(struct txn *t, struct mvcc_item *items, size_t n, tstamp since,
                            enum txn_written_locks locks, struct arena *mem,
                            struct err *err) MRD_CHECKED;

/* Returns the factor by which batches must grow so that round trips do not dominate: 1 in a local
 * network, and 2 per millisecond to the farthest node, up to TXN_BATCH_SCALE_MAX. */
size_t txn_batch_scale(const struct txn *t);

#endif

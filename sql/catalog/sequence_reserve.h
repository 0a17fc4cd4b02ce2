/*
 * sequence_reserve.h - the values that were taken from a sequence whose row cannot be written.
 *
 * After ROLLBACK TO has undone a change of a sequence, the transaction still holds the row's lock.
 * What it takes from then on must outlast it, so it is committed to a second row, the reserve.
 * Whoever locks the sequence's row next continues after the reserve. Only rows that were marked
 * beforehand can have one, so that the others cost no second read.
 *
 * Threads: any. The calls that take a space run transactions of their own, and block.
 */
#ifndef MRD_SQL_CATALOG_SEQUENCE_RESERVE_H
#define MRD_SQL_CATALOG_SEQUENCE_RESERVE_H

#include "sql/catalog/sequence.h"

struct sequence_reserve {
    bool exists;
    /* It applies only while the row is still at `from`. `to` has a later generation. */
    struct sequence_state from, to;
};

enum status sequence_reserve_get(struct txn *t, uint32_t id, enum txn_lock lock,
                                 struct sequence_reserve *out, struct err *err) MRD_CHECKED;
/* Advances the row if the reserve applies to it. */
void sequence_reserve_apply(const struct sequence_reserve *r, struct sequence_state *io);

/* Marks the row, unless it is marked or not committed. The caller must not hold its lock. */
enum status sequence_reserve_prepare(struct txn_space *space, uint32_t id,
                                     const struct txn_patience *how, int64_t lock_timeout_ns,
                                     struct err *err) MRD_CHECKED;
/* For the holder of the row's lock, whose own transaction must never lock the reserve. */
enum status sequence_reserve_load(struct txn_space *space, uint32_t id,
                                  const struct txn_patience *how, struct sequence_reserve *out,
                                  struct err *err) MRD_CHECKED;
enum status sequence_reserve_store(struct txn_space *space, uint32_t id,
                                   const struct sequence_reserve *r, const struct txn_patience *how,
                                   struct err *err) MRD_CHECKED;
/* Once the lock is free: moves the reserve into the row, where backups of tables look. */
enum status sequence_reserve_fold(struct txn_space *space, uint32_t id,
                                  const struct txn_patience *how, struct err *err) MRD_CHECKED;

#endif

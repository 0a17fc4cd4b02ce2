/*
 * counter.h - numbers that are given once in a cluster, in rising order: ids of jobs, of the catalog's objects, and of a table's indexes.
 *
 * Each is taken in a transaction of its own. So whoever asks from within another one keeps nobody waiting, and a number stays taken if that one fails.
 * The row: u8 format, varint the next number.
 *
 * Threads: any.
 */
#ifndef MRD_TXN_JOBS_COUNTER_H
#define MRD_TXN_JOBS_COUNTER_H

#include "txn/txn.h"

/* first: the least that will do, as where there is no row yet. Also while disks are low. `how` may be NULL. ST_ABORT: no leader has given one; never ST_UNKNOWN. */
enum status counter_take(struct txn_space *space, struct bytes key, uint64_t first,
                         const struct txn_patience *how, uint64_t *out,
                         struct err *err) MRD_CHECKED;
/* n numbers in a row, none below `least`; *out: the first. */
enum status counter_take_many(struct txn_space *space, struct bytes key, uint64_t least, uint64_t n,
                              const struct txn_patience *how, uint64_t *out,
                              struct err *err) MRD_CHECKED;

#endif

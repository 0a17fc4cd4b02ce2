/*
 * exec_lock_batch.h - how many rows a node may lock with one request.
 *
 * PostgreSQL locks a row when it is read. A batch saves round trips, but must hold no row that is
 * never read, or SKIP LOCKED would hide that row from all other workers.
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_LOCK_BATCH_H
#define MRD_SQL_EXEC_LOCK_BATCH_H

#include "sql/exec/exec_int.h"

/* `n` is the scan or LOCK that is asked for a row now, `last` its previous batch, and `wanted` the
 * number of rows that it was told to expect, or 0. Returns at least 1. */
size_t lock_batch_size(const struct node *n, const struct lookups *last, uint64_t wanted);

#endif

/*
 * exec_join_batch.h - the outer rows of a nested loop whose lookups go to other nodes.
 *
 * Once a few lookups have taken round trips, outer rows are read in batches. The inner scan is
 * first run for each of them with its remote reads recorded instead of sent (T29). These are
 * fetched together, and the join then finds their answers in the transaction's cache.
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_JOIN_BATCH_H
#define MRD_SQL_EXEC_JOIN_BATCH_H

#include "sql/exec/exec_int.h"

/* Starts a run of the join. */
void outer_rows_start(struct node *n);
/* As node_next() of the outer side. */
enum status outer_rows_next(struct node *n, struct err *err) MRD_CHECKED;

#endif

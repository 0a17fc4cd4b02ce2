/*
 * exec_partitions.h - reads a partitioned table: its partitions one after the other, or merged.
 *
 * Each run of the node prunes again. A partition's operators are made when it is first read.
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_PARTITIONS_H
#define MRD_SQL_EXEC_PARTITIONS_H

#include "sql/exec/exec_int.h"

/* Calls run_pool.use_partition, if the run has a session. */
enum status partitions_use(struct run *r, uint32_t partition, enum txn_lock scan,
                           const struct catalog **out_catalog, struct err *err) MRD_CHECKED;

enum status partitions_next(struct node *n, struct err *err) MRD_CHECKED;
void partitions_rescan(struct node *n);
void partitions_close(struct node *n);
/* Returns the scan that has produced the current row of `n`, which may be `n` itself; or NULL. */
struct node *partitions_scan(struct node *n);
/* Like scan_reduce_for(), for the scan of each partition. */
bool partitions_reduce_for(struct node *n, const struct query *q);

#endif

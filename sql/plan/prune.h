/*
 * prune.h - which partitions can hold the rows that a condition asks for.
 *
 * The planner prunes with constants, and the executor again once all values are known. A partition
 * that is kept needlessly only costs time: its scan still tests the whole condition.
 */
#ifndef MRD_SQL_PLAN_PRUNE_H
#define MRD_SQL_PLAN_PRUNE_H

#include "sql/catalog/partition.h"
#include "sql/plan/plan.h"

/* Clears io_kept[i] if no key of partition i is in the set, whose parts are the key's columns. */
enum status prune_partitions(const struct partitioning *p, const struct scan_set *set,
                             const struct eval *ev, bool *io_kept, struct err *err) MRD_CHECKED;

#endif

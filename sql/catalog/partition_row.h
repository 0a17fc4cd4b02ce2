/*
 * partition_row.h - how the row type of a partition relates to those of the tables above it.
 *
 * Pure functions over a snapshot; no threads.
 */
#ifndef MRD_SQL_CATALOG_PARTITION_ROW_H
#define MRD_SQL_CATALOG_PARTITION_ROW_H

#include "sql/catalog/catalog.h"

/* Returns whether `partition` is a table below `table`, at any level. Either id may be 0. */
bool partition_is_below(const struct catalog *c, uint32_t partition, uint32_t table);
/* Returns whether `id` is a partition whose columns are in another order than in a table above. */
bool partition_is_reordered(const struct catalog *c, uint32_t id);

#endif

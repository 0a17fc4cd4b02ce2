/*
 * pg_partition.h - partitioned tables as pg_catalog shows them. Pure functions.
 */
#ifndef MRD_SQL_SYSVIEWS_PG_PARTITION_H
#define MRD_SQL_SYSVIEWS_PG_PARTITION_H

#include "sql/catalog/partition.h"
#include "sql/sysviews/virtual_pg.h"

/* These return NULL for a table that has none. */
/* "RANGE (a, lower(b))" */
const char *pg_partition_key_text(const struct pg_text_source *from, const struct table *t);
/* "FOR VALUES IN (1, 2)" */
const char *pg_partition_bound_text(const struct pg_text_source *from, const struct table *t);
/* "((a IS NOT NULL) AND (a = 1))" */
const char *pg_partition_constraint_text(const struct pg_text_source *from, const struct table *t);

/* Returns the oid of the index that `ix` is attached to, or 0. */
uint32_t pg_parent_index_oid(const struct catalog *c, const struct table *t,
                             const struct index *ix);
/* Likewise for an inherited trigger. */
uint32_t pg_parent_trigger_oid(const struct catalog *c, const struct object *trigger);
/* Returns whether any partition has an index that is attached to `ix`. */
bool pg_index_has_partitions(const struct catalog *c, const struct table *t,
                             const struct index *ix);
/* See func_catalog.partitions. */
struct func_partitions pg_partitions(const struct catalog *c, int64_t oid, bool below,
                                     struct arena *mem);

#endif

/*
 * lost_rows.h - whether a table has given up rows since an earlier catalog.
 *
 * Today's privileges may have been granted because those rows are gone, so they do not cover them.
 * Pure functions over snapshots.
 */
#ifndef MRD_SQL_CATALOG_LOST_ROWS_H
#define MRD_SQL_CATALOG_LOST_ROWS_H

#include "sql/catalog/catalog.h"

/* Returns whether the table, or one of its partitions, was truncated or rewritten, or has left. */
bool table_has_lost_rows(const struct catalog *then, const struct table *was,
                         const struct catalog *now);
/* Has the table lost a column, or was it truncated or rewritten? */
bool table_showed_more(const struct table *then, const struct table *now);
/* Has the name of one of its columns passed to another? */
bool table_has_reused_name(const struct table *then, const struct table *now);

#endif

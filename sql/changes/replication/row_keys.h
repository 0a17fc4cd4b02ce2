/*
 * row_keys.h - whether an update changes the keys of its row. Pure functions.
 */
#ifndef MRD_SQL_CHANGES_REPLICATION_ROW_KEYS_H
#define MRD_SQL_CHANGES_REPLICATION_ROW_KEYS_H

#include "sql/catalog/catalog.h"

/* Marks the columns on which the entries of the table's unique secondary indexes depend, also
 * through expressions and conditions. *out is NULL if there is no such index. */
enum status row_keys_unique_columns(const struct table *t, struct arena *mem, const bool **out,
                                    struct err *err) MRD_CHECKED;
/* Compares the marked columns of two decoded rows. */
bool row_keys_differ(const struct table *t, const bool *marked, const struct datum *a,
                     const struct datum *b);

#endif

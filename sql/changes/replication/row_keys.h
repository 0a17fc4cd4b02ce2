/*
 * row_keys.h - whether an update changes the keys of its row. Pure functions.
 */
#ifndef MRD_SQL_CHANGES_REPLICATION_ROW_KEYS_H
#define MRD_SQL_CHANGES_REPLICATION_ROW_KEYS_H

#include "sql/catalog/catalog.h"

/* Marks the columns on which the entries of the table's unique secondary indexes depend, also
 * through expressions and conditions. *out has n_columns flags for all of them together, followed
 * by as many for each secondary index. It is NULL if there is no such index. */
enum status row_keys_unique_columns(const struct table *t, struct arena *mem, const bool **out,
                                    struct err *err) MRD_CHECKED;
/* Compares the marked columns of two decoded rows. */
bool row_keys_differ(const struct table *t, const bool *marked, const struct datum *a,
                     const struct datum *b);
/* Hashes the row's key in a unique index; false if a NULL keeps it from conflicting. Expressions
 * and conditions are left out, since they would run a user's code. */
bool row_keys_hash(const struct table *t, const struct index *ix, const struct datum *row,
                   uint64_t *out);

#endif

/*
 * partition_cast.h - a partition's row type converts implicitly to that of a table above it.
 *
 * Stored definitions cannot use this, because DETACH would break them, and a dump may create them
 * before it attaches the partition. Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_PARTITION_CAST_H
#define MRD_SQL_BIND_PARTITION_CAST_H

#include "sql/bind/bind_int.h"

bool partition_casts_to(const struct binder *b, enum sql_type from, enum sql_type to);
/* Converts by the names of the columns. partition_casts_to() must allow it. */
enum status partition_cast(struct binder *b, struct bx *e, enum sql_type to,
                           enum cast_context context, struct bx **out, struct err *err) MRD_CHECKED;
/* For a call that no function takes as it is: looks for one that takes the rows of tables in place
 * of those of their partitions. Changes the types only if it finds one. */
bool partition_choose_function(struct binder *b, const struct func_choice *among,
                               enum sql_type *io_types, size_t n, const struct func **out);

#endif

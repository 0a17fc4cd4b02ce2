/*
 * ddl_aggregate.h - what CREATE AGGREGATE adds to the creation of a function.
 *
 * Thread: that of the schema change.
 */
#ifndef MRD_SQL_DDL_AGGREGATE_H
#define MRD_SQL_DDL_AGGREGATE_H

#include "sql/ddl/ddl_int.h"

/* Finds and checks the aggregate's functions. *io has its arguments, and gets the rest. */
enum status ddl_define_aggregate(struct change *c, const struct aggregate_options *options,
                                 const struct function_type *state, struct function_def *io,
                                 struct err *err) MRD_CHECKED;
/* For each function that is written: a call is known to be an aggregate's by its name and the
 * number of its arguments. */
enum status ddl_check_aggregate_name(const struct change *c, const struct object *o,
                                     struct err *err) MRD_CHECKED;

#endif

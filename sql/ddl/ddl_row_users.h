/*
 * ddl_row_users.h - the definitions that a change of a row type's fields can reach.
 *
 * Thread: that of the schema change.
 */
#ifndef MRD_SQL_DDL_ROW_USERS_H
#define MRD_SQL_DDL_ROW_USERS_H

#include "sql/ddl/ddl_int.h"

/* Returns `o` and all that may get at its rows, however many functions and views lie between. */
const struct object **ddl_users_of(struct change *c, const struct object *o, size_t *out_n);

/* Fails with 0A000 if the fields that the change has given to `was` make one of those definitions
 * invalid. *io_after starts as NULL and saves work in later calls; the caller releases it. */
enum status ddl_check_row_users(struct change *c, const struct object *was,
                                struct catalog **io_after, struct err *err) MRD_CHECKED;

/* The error for a change of `type` that `user` prevents. */
enum status ddl_refuse_row_use(const struct change *c, const struct object *type,
                               const struct object *user, struct err *err) MRD_CHECKED;

#endif

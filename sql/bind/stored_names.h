/*
 * stored_names.h - the names that a function's body may find while it runs as a table's owner.
 * Thread: any.
 */
#ifndef MRD_SQL_BIND_STORED_NAMES_H
#define MRD_SQL_BIND_STORED_NAMES_H

#include "sql/bind/bind_int.h"

/* bind_stored_call.c. `found` was looked up by its name, with `schema` or NULL. 42501 if that would
 * let its owner choose what runs with the privileges of the table's owner. Does nothing outside
 * such a body. */
enum status check_stored_name(struct binder *b, const char *schema, const struct object *found,
                              struct err *err) MRD_CHECKED;
/* Adds to that for the row type of a relation, whose values run the domains of its columns. */
enum status check_stored_row_type(struct binder *b, const char *schema, const struct object *found,
                                  struct err *err) MRD_CHECKED;
/* The same for a table that is written, which runs its defaults and checks, and gets the values. */
enum status check_stored_target(struct binder *b, const char *schema, const struct object *table,
                                struct err *err) MRD_CHECKED;
/* The same for a view, by its name or its id, if a superuser would run its query. */
enum status check_stored_view(struct binder *b, const struct object *view,
                              struct err *err) MRD_CHECKED;
/* The same for any domain within an interpreted function, whose variables find types by name. */
enum status check_stored_domain(const struct bind_options *opts, const struct object *domain,
                                struct err *err) MRD_CHECKED;
/* Has these checks protect the user of `env` if that is a superuser. The session is not told, since
 * the role stays. */
void stored_guard_superuser(struct func_env *env, struct arena *mem);

#endif

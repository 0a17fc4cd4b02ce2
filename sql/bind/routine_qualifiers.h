/*
 * routine_qualifiers.h - parameters that a stored body qualifies by the name of its function.
 *
 * Thread: any.
 */
#ifndef MRD_SQL_BIND_ROUTINE_QUALIFIERS_H
#define MRD_SQL_BIND_ROUTINE_QUALIFIERS_H

#include "sql/bind/bind.h"

/* Binds the body, and sets `out_qualified`, unless it is NULL, at the position of each. */
enum status routine_find_qualifiers(const struct bind_options *opts, const struct object *o,
                                    bool *out_qualified, struct err *err) MRD_CHECKED;
/* Returns the body for a new name of the function. If that is NULL, parameters that have the name
 * of a column are written as numbers instead. */
const char *routine_body_renamed(const struct bind_options *opts, const struct object *o,
                                 const char *name);
/* Does the body read a table with the function's name? When its text is read again, a column that
 * was added to that table would be taken for the parameter. */
bool routine_has_namesake_table(const struct catalog *c, const struct object *o);

#endif

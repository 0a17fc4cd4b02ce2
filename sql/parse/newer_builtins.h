/*
 * newer_builtins.h - finds the built-in objects that release 0.2.0 lacks in stored SQL.
 *
 * It goes by names. Stored text names a user's object by its id, so those are not mistaken for
 * built-in ones. Pure.
 */
#ifndef MRD_SQL_PARSE_NEWER_BUILTINS_H
#define MRD_SQL_PARSE_NEWER_BUILTINS_H

#include "base/arena.h"

/* Returns a description of the first one in mem, such as "function range_agg", or NULL. */
const char *sql_find_newer_builtin(const char *stored, struct arena *mem);

#endif

/*
 * kept_edit.h - changes single places of a stored text (kept.h), and leaves the rest as it is.
 *
 * Pure functions; results live in `mem`.
 */
#ifndef MRD_SQL_BIND_KEPT_EDIT_H
#define MRD_SQL_BIND_KEPT_EDIT_H

#include "sql/bind/bind.h"

/* Aliases go by position, so this marks each field that has one as wanted. But a printed query
 * lists all fields of a row type, so it first drops the last aliases if they rename nothing. It
 * changes the tree, before that becomes the text. */
void kept_settle_aliases(const struct bind_calls_use *u);

/* Below, `uses` comes from binding `sql` itself, which is returned if nothing changes. */

/* Writes a field list (sql/parse/field_list.h) for each function in FROM that has none. */
const char *kept_list_fields(const char *sql, const struct bind_uses *uses, struct arena *mem);

/* Returns the name that takes the place of `name` in a regclass literal, or NULL if it stays. */
typedef const char *(*kept_rename_fn)(void *arg, struct bytes name);
const char *kept_rename_literals(const char *sql, const struct bind_uses *uses,
                                 kept_rename_fn rename, void *arg, struct arena *mem);

#endif

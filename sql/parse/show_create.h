/*
 * show_create.h - SHOW CREATE kind name, as a show_stmt: `arg` is the kind in lower case, and `of`
 * is the name.
 */
#ifndef MRD_SQL_SHOW_CREATE_H
#define MRD_SQL_SHOW_CREATE_H

#include <string.h>

#include "sql/parse/ast.h"

/* The name of the show_stmt. */
#define SHOW_CREATE_NAME "show create"

static inline bool show_is_create(const struct show_stmt *t)
{
    return t->of.name != NULL && strcmp(t->name, SHOW_CREATE_NAME) == 0;
}

#endif

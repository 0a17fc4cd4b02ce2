/*
 * citext_operators.h - names the schema of the operators of citext in a query that is printed.
 *
 * PostgreSQL silently takes those of text where that schema is not on the search path, as while it
 * loads a dump. Thread: the statement's.
 */
#ifndef MRD_SQL_BIND_CITEXT_OPERATORS_H
#define MRD_SQL_BIND_CITEXT_OPERATORS_H

#include "sql/bind/bind.h"

/* Changes the tree of the query. Returns false if the schema is on the path, or the query has no
 * such operator. */
bool citext_qualify(const struct catalog *c, const struct func_env *env, struct stmt *query,
                    struct arena *mem);

/* For the binder: `bound` is what `e` has just become. */
void citext_note(struct bind_uses *uses, const struct expr *e, const struct bx *bound,
                 struct arena *mem);

#endif

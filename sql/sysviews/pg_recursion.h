/*
 * pg_recursion.h - how a stock pg_dump carries recursive functions with RETURN or BEGIN ATOMIC.
 *
 * Such a body is bound when it is created, so no order of CREATE statements can load a cycle of
 * them. A dump therefore sees one function of each cycle with a string as its body. Pure functions.
 */
#ifndef MRD_SQL_SYSVIEWS_PG_RECURSION_H
#define MRD_SQL_SYSVIEWS_PG_RECURSION_H

#include "sql/catalog/catalog.h"
#include "sql/types/env.h"

/* Can `o` be part of such a cycle? One with a view does not count, since pg_dump breaks it there.
 * NULL is fine. */
bool pg_may_recur(const struct object *o);
/* Returns whether the session is a dump that must see the body of `o` as a string. */
bool pg_breaks_recursion_at(const struct catalog *c, const struct func_env *env,
                            const struct object *o);

#endif

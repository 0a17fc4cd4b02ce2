/*
 * pg_refresh.h - the materialized views that a stock pg_dump must leave empty.
 *
 * A dump ends with a REFRESH of each populated view, and one that fails stops the load. So a dump
 * sees such a view as unpopulated. Pure functions; no code of a user's runs.
 */
#ifndef MRD_SQL_SYSVIEWS_PG_REFRESH_H
#define MRD_SQL_SYSVIEWS_PG_REFRESH_H

#include "sql/catalog/catalog.h"
#include "sql/types/env.h"

/* Returns whether the session is a dump, and `o` a materialized view whose REFRESH would fail. */
bool pg_dump_cannot_refresh(const struct catalog *c, const struct func_env *env,
                            const struct object *o);

#endif

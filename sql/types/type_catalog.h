/* type_catalog.h - output that must be read back as an equal value. Thread: the statement's. */
#ifndef MRD_SQL_TYPES_TYPE_CATALOG_H
#define MRD_SQL_TYPES_TYPE_CATALOG_H

#include "sql/types/datum.h"
#include "sql/types/env.h"

/* Like datum_output(), but keeps what PostgreSQL's text loses: the tree of a tsquery. */
struct bytes datum_output_exact(const struct datum *d, const struct func_env *env,
                                struct arena *mem);
/* Returns whether values are printed for that function or for pg_dump. `env` may be NULL. A session
 * that can write never counts as a dump, because indexes hold casts to text. */
bool type_output_is_exact(const struct func_env *env);

#endif

/* type_catalog.h - what the output of a type may ask of its session. Thread: the statement's. */
#ifndef MRD_SQL_TYPES_TYPE_CATALOG_H
#define MRD_SQL_TYPES_TYPE_CATALOG_H

#include "sql/types/env.h"

/* Returns whether values are printed for pg_dump. `env` may be NULL. A session that can write never
 * counts, because indexes hold casts to text. */
bool type_output_is_dump(const struct func_env *env);

#endif

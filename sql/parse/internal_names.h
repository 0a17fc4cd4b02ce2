/*
 * internal_names.h - the pseudo-schemas under which stored SQL refers to objects by id.
 *
 * Such a reference bypasses name resolution and the privilege checks that go with it, so only
 * text that the catalog stores may contain one (sql_parse_kept()).
 */
#ifndef MRD_SQL_INTERNAL_NAMES_H
#define MRD_SQL_INTERNAL_NAMES_H

#include <stdbool.h>
#include <string.h>

#include "sql/types/datum.h"

/* Relations. "meridian.id"."105:1,3" is object 105, of which columns 1 and 3 are visible. The
 * second part can be much longer than an identifier. */
#define NAMES_BY_ID "meridian.id"

/* User-defined functions. In "meridian.function.105".f(x) the id selects the function, and f only
 * names the result column. */
#define NAMES_FUNCTION "meridian.function."

static inline bool schema_is_internal(const char *name)
{
    return strcmp(name, NAMES_BY_ID) == 0 || strcmp(name, TYPE_BY_ID_SCHEMA) == 0 ||
           strncmp(name, NAMES_FUNCTION, strlen(NAMES_FUNCTION)) == 0;
}

#endif

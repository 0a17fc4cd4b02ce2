/*
 * shared_names.h - finds roles and databases by name, also from within a database in SQL_ASCII.
 *
 * Such a database shows a character above U+00FF as its bytes in UTF-8, and reads those bytes as
 * several characters. A name that it has shown must still find its object, or no dump would load.
 * Pure functions.
 */
#ifndef MRD_SQL_CATALOG_SHARED_NAMES_H
#define MRD_SQL_CATALOG_SHARED_NAMES_H

#include "sql/catalog/catalog.h"

/* Returns the role or database that the catalog's database shows under this name, or whose name has
 * these bytes in UTF-8. NULL if there is none, or if the database is not in SQL_ASCII. */
const struct object *shared_name_as_shown(const struct catalog *c, enum object_kind kind,
                                          const char *name);

#endif

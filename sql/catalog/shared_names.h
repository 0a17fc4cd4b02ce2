/*
 * shared_names.h - what the databases share, as seen from within one in SQL_ASCII.
 *
 * Such a database shows the names of roles and databases as their bytes in UTF-8, and reads those
 * bytes as several characters. A name that it has shown must still find its object, or no dump
 * would load. Pure functions, whose results may be their input.
 */
#ifndef MRD_SQL_CATALOG_SHARED_NAMES_H
#define MRD_SQL_CATALOG_SHARED_NAMES_H

#include "sql/catalog/catalog.h"

struct func_user;

/* Returns the role or database that the catalog's database shows under this name, or whose name has
 * these bytes in UTF-8. NULL if there is none, or if the database is not in SQL_ASCII. */
const struct object *shared_name_as_shown(const struct catalog *c, enum object_kind kind,
                                          const char *name);

/* Returns the name of a role or a database, or NULL, as the catalog's database shows it. */
const char *shared_name_shown(const struct catalog *c, const char *name, struct arena *mem);
/* The same for roles_name(). */
const char *shared_role_shown(const struct catalog *c, const struct func_user *user, uint32_t id,
                              struct arena *mem);
/* The reverse: returns how a name that was written in the catalog's database is stored. */
const char *shared_name_stored(const struct catalog *c, const char *name, struct arena *mem);

/* Below, `database` is an id among all databases, or 0 for what belongs to none. */

/* Returns text of that database, or NULL, as the catalog's database shows it. The result reaches a
 * client as valid UTF-8, so one database cannot make the views of another fail. */
const char *shared_text_shown(const struct catalog *c, uint32_t database, const char *text,
                              struct arena *mem);
/* Returns text that was written in the catalog's database, or NULL, as that database holds it. */
const char *shared_text_stored(const struct catalog *c, uint32_t database, const char *text,
                               struct arena *mem);

#endif

/*
 * extension.h - which extensions a database has installed, and in which schemas.
 *
 * An installation is an object that has the extension's name. It makes the extension's type and
 * functions visible in its schema. Stored SQL names them by the extension's fixed id instead, so it
 * is bound without a look at the catalog. Pure functions over a snapshot of one database.
 */
#ifndef MRD_SQL_CATALOG_EXTENSION_H
#define MRD_SQL_CATALOG_EXTENSION_H

#include "sql/catalog/names.h"
#include "sql/func/func_extension.h"

struct installation {
    const struct extension *of;
    uint32_t database; /* id */
    uint32_t schema;   /* id; 0: pg_catalog */
};

/* Returns NULL if it is built in or not installed, or if e is NULL. */
const struct object *extension_installed(const struct catalog *c, const struct extension *e);
const char *extension_schema_name(const struct catalog *c, const struct object *installed);
/* A copy of a dropped schema installs the extensions that went with it. A hidden comment on each
 * holds the copy's name. While the schema has that name, whoever needs the extension takes it out,
 * so that nothing in use comes to depend on the copy. */
#define LENT_EXTENSION_OBJECT "k0lent"
bool extension_is_lent(const struct catalog *c, const struct object *installed);
/* Is it installed in this schema; or, if that is NULL, in one on the path? */
bool extension_is_visible(const struct catalog *c, const struct search_path *path,
                          const struct extension *e, const char *schema);
/* Returns the schema of the extension with this id if that is not on the path; otherwise NULL. */
const char *extension_hidden_schema(const struct catalog *c, const struct search_path *path,
                                    uint32_t id);
/* Does the name of this type or relation, without a schema, mean an extension's type instead? */
bool extension_hides_type(const struct catalog *c, const struct search_path *path,
                          const struct object *o);
/* Returns the extension whose type has that name, or NULL. */
const struct extension *extension_with_type(const char *name);
/* Returns the extension's type or array type that the name means, or TYPE_UNKNOWN. */
enum sql_type extension_find_type(const struct catalog *c, const struct search_path *path,
                                  const struct qual_name *name);

#endif

/*
 * dump_options.h - the options by which a stock pg_dump carries what PostgreSQL does not have.
 *
 * pg_dump copies pg_class.reloptions into WITH (...), and pg_db_role_setting into ALTER DATABASE
 * ... SET. pg_options.c shows these options there; sql/session/session_restore.c and
 * sql/ddl/ddl_options.c apply them. expiry_wait.h has two more.
 */
#ifndef MRD_SQL_CATALOG_DUMP_OPTIONS_H
#define MRD_SQL_CATALOG_DUMP_OPTIONS_H

#include "sql/catalog/catalog.h"

struct func_env;

/* The policy of a table or, as a setting, of the database. */
#define OPTION_PLACEMENT "placement"
/* The database's policy, if it gives the table a residency. The restored table gets it as its own
 * unless the database there has the same policy. */
#define OPTION_INHERITED_PLACEMENT "inherited_placement"
/* Statements that create the table's indexes and set the policies of its indexes and rows. pg_dump
 * creates indexes after loading the rows, which is too late for these policies. */
#define OPTION_PLACEMENT_SETUP "placement_setup"

/* As the value of "history", it keeps changes = on from giving the table a history of its own. */
#define HISTORY_DEFAULT "default"

/* The name of the foreign key that INTERLEAVE IN PARENT creates, for SHOW CREATE. With it, the key
 * columns need not have the parent's names: either side may have been renamed or widened. */
#define OPTION_INTERLEAVE_CONSTRAINT "interleave_constraint"

/* The parent of an interleaved table, as after INTERLEAVE IN PARENT. Both primary keys come from
 * placement_setup. pg_dump may load a child's rows before its parent's, so the foreign key is
 * created NOT VALID, and the restore does not check it until its ADD CONSTRAINT validates it. */
#define OPTION_INTERLEAVE_IN_PARENT "interleave_in_parent"
static inline bool is_awaited_interleaving(const struct constraint *k)
{
    return k->not_valid && k->foreign != NULL && k->foreign->interleaved;
}
/* Returns the foreign key that interleaves the table, or NULL. */
const struct constraint *table_interleaving(const struct table *t);
/* Returns how many of the foreign keys that refer to the table are such awaited ones. */
size_t table_awaited_children(const struct catalog *c, const struct table *t);

/* How the names of the schemas and databases begin in which RESTORE builds objects. pg_dump skips
 * schemas that begin with "pg_", and users cannot create them. */
#define RESTORE_STAGING_PREFIX "pg_restore_"
static inline bool is_staging_name(const char *name)
{
    return strncmp(name, RESTORE_STAGING_PREFIX, strlen(RESTORE_STAGING_PREFIX)) == 0;
}
/* A restore drops whatever database has the name of its job, so users cannot choose one. */
static inline bool is_staging_database_name(const char *name)
{
    size_t prefix = strlen(RESTORE_STAGING_PREFIX);

    return is_staging_name(name) && name[prefix + strspn(name + prefix, "0123456789")] == '\0';
}
/* Is a restore building this schema, or the whole database of the catalog? */
bool schema_is_staged(const struct catalog *c, uint32_t schema);
/* Is a restore building this database? Until it gets its name, it grants nothing to anybody. */
static inline bool database_is_staged(const struct object *database)
{
    return is_staging_name(database->name) && database->acl != NULL && database->acl->n == 0;
}
/* Is the extension installed in a schema that a restore is building? */
bool extension_is_staged(const struct catalog *c, const struct object *installed);

/* Is the session making a dump? pg_dump empties search_path, as hardly another client does. */
bool dump_is_reading(const struct func_env *env);
/* Returns the session's setting include_placement. */
bool dump_includes_placement(const struct func_env *env);

#endif

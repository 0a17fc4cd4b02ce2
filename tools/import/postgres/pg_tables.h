/*
 * pg_tables.h - the tables of a PostgreSQL source: reading them from its catalog, and their stored
 * definitions. Thread: the shard's.
 */
#ifndef MRD_TOOLS_IMPORT_POSTGRES_PG_TABLES_H
#define MRD_TOOLS_IMPORT_POSTGRES_PG_TABLES_H

#include "tools/import/follow/shard.h"
#include "tools/import/postgres/pg_client.h"

/* The condition for the schemas that are moved, on pg_namespace. */
#define PG_USER_SCHEMA "nspname !~ '^(pg_|information_schema$|" SLOT_PREFIX ")'"
/* The condition for the relations that no extension owns, on pg_class AS c. */
#define PG_USER_RELATION                                                             \
    PG_USER_SCHEMA " AND NOT EXISTS (SELECT FROM pg_depend WHERE objid = c.oid AND " \
                   "classid = 'pg_class'::regclass AND deptype = 'e')"

struct pg_column {
    const char *name;
    const char *missing;   /* its value in rows that were written before it existed, or NULL */
    const char *operators; /* of a key column: the quoted schema of its index's operators */
    uint32_t number, type, modifier;
    uint32_t key_position; /* from 1; 0 if it is not in the primary key */
    bool is_generated;
};

struct pg_table {
    const char *name; /* for display and patterns: with its schema, unless that is public */
    const char *schema, *relation, *sql_name;
    uint32_t oid;
    uint32_t file;         /* It changes when the rows are rewritten. */
    uint32_t membership;   /* the oid of its entry in the publication, or 0 */
    uint32_t n_attributes; /* with dropped columns */
    const char *versions;  /* It changes when a column's definition does. */
    struct pg_column *columns;
    size_t n_columns;
};

struct pg_tables {
    struct pg_table *items; /* those that store rows and that --table selects */
    size_t n;
    const char **excluded; /* the SQL names of those that --table leaves out */
    size_t n_excluded;
};

/* Reads the catalog into `mem`, and refuses tables whose changes cannot be followed exactly.
 * `publication` is empty before the move has begun. */
enum status pg_tables_read(struct pg_client *c, const struct import_options *options,
                           const char *publication, struct arena *mem, struct pg_tables *out,
                           struct err *err);
/* Appends the stored form of each table, in `mem`. It keeps its phase in `old` unless its rows may
 * have changed in a way that the log does not show. */
void pg_tables_store(struct pg_tables *tables, const struct table_set *old, struct arena *mem,
                     struct stored_tables *out);
/* Interprets stored definitions. Sets *out also on failure. */
enum status pg_tables_load(const struct source *source, const struct stored_tables *stored,
                           struct table_set **out, struct err *err);

#endif

/*
 * database_ancestry.h - the databases whose past a restored one shares.
 *
 * A restored database has a new id, while its earlier backups are filed under the old ones. It
 * records those in a hidden comment, from FEATURE_SELECTIVE_RECOVERY on. Thread: any.
 */
#ifndef MRD_SQL_CATALOG_DATABASE_ANCESTRY_H
#define MRD_SQL_CATALOG_DATABASE_ANCESTRY_H

#include "sql/catalog/catalog.h"

#define ANCESTRY_OBJECT "pg_ancestry"

enum { ANCESTRY_MAX = 16 }; /* older ones are forgotten */

struct ancestry {
    uint32_t ids[ANCESTRY_MAX + 1];
    /* The time that was restored. What an ancestor held later is not the database's past. */
    tstamp until[ANCESTRY_MAX + 1];
    size_t n;
};

/* Returns the database itself, and then those that it was restored from, newest first. The first
 * database is left out, because its id means another one in each database's catalog. */
struct ancestry database_ancestry(const struct catalog *c, uint32_t database);
/* Returns the oldest database that it remembers, which may be the first one, or else itself. */
uint32_t database_ancestry_root(const struct catalog *c, uint32_t database);
/* Returns the comment for a database that is restored from this one of the source, at `ts`. */
const char *database_ancestry_text(const struct catalog *source, uint32_t database, tstamp ts,
                                   struct arena *mem);

#endif

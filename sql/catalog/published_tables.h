/*
 * published_tables.h - checks at a commit that publications and their tables agree (LR1).
 *
 * A restore names its tables without the lock that orders other new tables with changes of
 * publications, because any owner could hold that. Thread: any.
 */
#ifndef MRD_SQL_CATALOG_PUBLISHED_TABLES_H
#define MRD_SQL_CATALOG_PUBLISHED_TABLES_H

#include "base/version.h"
#include "sql/catalog/change.h"

/* Returns ST_ABORT 40001 if the writes to `last`, the newest catalog of all databases, would leave
 * a published table untracked, or a table tracked for a publication that it does not have. */
enum status published_tables_check(const struct cluster_version *version, struct catalog *last,
                                   const struct catalog_writes *w, struct arena *mem,
                                   struct err *err) MRD_CHECKED;

#endif

/*
 * pg_labels.h - what a dump does before its rows, although pg_dump would do it after them.
 *
 * pg_dump writes an object's security label right after it has created the object. These labels are
 * blocks of PL/pgSQL, which the parser reads as DO. Each first tests what the load has created,
 * because a dump may be restored in part. Pure functions; no code of a user's runs.
 */
#ifndef MRD_SQL_SYSVIEWS_PG_LABELS_H
#define MRD_SQL_SYSVIEWS_PG_LABELS_H

#include "sql/sysviews/virtual_pg.h"

/* Returns the label or NULL for each object of the catalog. Only a dump sees any. */
const char **pg_dump_labels(const struct pg_text_source *from);

/* pg_text.c: returns the statement for an index or exclusion constraint that a label creates. */
const char *pg_index_statement(const struct pg_text_source *from, const struct table *t,
                               const struct index *ix);
/* pg_options.c: returns the index's own policy, unless the table's residency overrides it. */
const char *pg_index_policy(const struct catalog *c, const struct table *t, const struct index *ix);

#endif

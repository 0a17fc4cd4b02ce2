/*
 * qualifier.h - the database in a name such as db.schema.table.
 *
 * Only the session's own database can be meant, so the parser checks the qualifier and drops it.
 * The name to compare with is the calling thread's. A thread that serves no client accepts any,
 * because a restore runs a database's code under another name.
 */
#ifndef MRD_SQL_PARSE_QUALIFIER_H
#define MRD_SQL_PARSE_QUALIFIER_H

#include <stdbool.h>

/* The name is copied. */
void qualifier_use_database(const char *name);
bool qualifier_is_own(const char *name);

#endif

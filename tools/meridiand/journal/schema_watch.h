/*
 * schema_watch.h - tells the timeline which objects differ between two catalogs. Thread: any.
 */
#ifndef MRD_TOOLS_MERIDIAND_JOURNAL_SCHEMA_WATCH_H
#define MRD_TOOLS_MERIDIAND_JOURNAL_SCHEMA_WATCH_H

#include "sql/catalog/catalog.h"
#include "tools/meridiand/journal/timeline.h"

/* Adds an event "schema.changed" for each object, at the commit timestamp of the last change that
 * `after` has. Both are catalogs of all databases. */
void schema_watch_compare(const struct catalog *before, const struct catalog *after,
                          struct timeline *to);

#endif

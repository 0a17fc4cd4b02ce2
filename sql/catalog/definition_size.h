/*
 * definition_size.h - the limit on the definitions of one database (--max-definitions).
 *
 * Every node holds the whole catalog in memory, and backups and restores copy parts of it. So a
 * role that may create objects must not make it grow without bound. Sizes are those of the stored
 * descriptors. Pure functions; no threads.
 */
#ifndef MRD_SQL_CATALOG_DEFINITION_SIZE_H
#define MRD_SQL_CATALOG_DEFINITION_SIZE_H

#include "sql/catalog/change.h"

/* `all` is a catalog of all databases, and a `max` of 0 is no limit. */

size_t definitions_size(const struct catalog *all, uint32_t database);
/* 53400 if `more` bytes would take the database beyond the limit. */
enum status definitions_check_room(const struct catalog *all, uint32_t database, size_t more,
                                   size_t max, struct err *err) MRD_CHECKED;
/* 53400 if the writes, which `all` lacks, make a database grow beyond the limit. */
enum status definitions_check_writes(struct catalog *all, const struct catalog_writes *w,
                                     size_t max, struct err *err) MRD_CHECKED;

#endif

/*
 * backup_catalog.h - loads the catalog that a backup holds.
 *
 * Thread: the reader's. The call blocks.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_BACKUP_CATALOG_H
#define MRD_SQL_RECOVERY_RESTORE_BACKUP_CATALOG_H

#include "recovery/format/reader.h"
#include "sql/catalog/catalog.h"

/* Returns a reference to the catalog of all databases at the reader's timestamp. */
enum status backup_catalog_load(struct backup_reader *r, struct catalog **out,
                                struct err *err) MRD_CHECKED;
/* Finds a time from which on that catalog has not changed. */
enum status backup_catalog_since(struct backup_reader *r, tstamp *out, struct err *err) MRD_CHECKED;

/* Returns what a backup of one database holds of the catalog: the database's own objects, the names
 * of the roles that they name, and the cluster's placement. It is a property of the manifest. */
const char *backup_catalog_encode(struct catalog *all, uint32_t database, struct arena *mem);
/* Returns a reference to a catalog that has only those objects. */
enum status backup_catalog_decode(const char *property, struct catalog **out,
                                  struct err *err) MRD_CHECKED;
/* 22023 if the reader's time lies within a backup, and the source was loading rows then: its newest
 * versions were no consistent state. */
enum status backup_check_consistent(struct backup_reader *r, struct err *err) MRD_CHECKED;

#endif

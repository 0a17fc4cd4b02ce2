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

#endif

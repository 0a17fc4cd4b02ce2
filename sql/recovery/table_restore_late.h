/*
 * table_restore_late.h - restored views, functions and domains that name a dependent index.
 *
 * An index of a table in use comes back in the transaction that publishes the restored objects. So
 * the staging area lacks what names it, directly or not, and that transaction creates it.
 *
 * Thread: the job's.
 */
#ifndef MRD_SQL_TABLE_RESTORE_LATE_H
#define MRD_SQL_TABLE_RESTORE_LATE_H

#include "sql/recovery/table_restore.h"

/* Returns a flag for each object of `then`, which is a catalog of the source. With `today`, only
 * the indexes count that are missing there. */
bool *restore_late_objects(struct restore_run *run, const struct catalog *then,
                           const struct catalog *today);
/* Do the references lead to an object that has such a flag? */
struct refs;
bool restore_needs_late(const struct catalog *then, const struct object *o, struct refs some,
                        const bool *is_late);
/* Creates a late object under its name in `then`. After ST_REJECT the caller undoes it. */
enum status restore_create_late(struct restore_run *run, struct catalog *then,
                                const struct object *o, struct err *err) MRD_CHECKED;

#endif

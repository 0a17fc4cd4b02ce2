/*
 * exec_update_errors.h - an UPDATE does not wait for a row whose new version is refused.
 *
 * PostgreSQL computes and checks it from the snapshot before it locks the row. Meridian locks
 * first, because the lock brings the row and so saves a read. An update that fails in PostgreSQL
 * could then wait here, and deadlock. So under READ COMMITTED one that may fail first asks for its
 * rows without waiting, and computes them from the snapshot if that is refused.
 *
 * Thread: the run's.
 */
#ifndef MRD_SQL_EXEC_UPDATE_ERRORS_H
#define MRD_SQL_EXEC_UPDATE_ERRORS_H

#include "sql/exec/exec_int.h"

/* Locks the rows for the scan of a `fallible` update. It overwrites the relation's slots. */
enum status update_errors_lock(struct node *n, const struct rte *r, struct lookups *l,
                               struct err *err) MRD_CHECKED;

#endif

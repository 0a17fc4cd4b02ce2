/*
 * undone_ids.h - keeps a standby that goes back from giving out the ids of what it undoes (R10).
 *
 * The undone state stays in the history, and reads and restores of it match columns, indexes and
 * enum labels with today's by their ids. Pure.
 */
#ifndef MRD_SQL_RECOVERY_CLUSTER_RESTORE_UNDONE_IDS_H
#define MRD_SQL_RECOVERY_CLUSTER_RESTORE_UNDONE_IDS_H

#include "sql/catalog/catalog.h"

/* Changes `io`, an earlier version of `undone`, so that its later versions differ from that one.
 * An enum keeps the undone labels, since it has no counter. New parts are in mem. */
void keep_undone_ids(struct object *io, const struct object *undone, struct arena *mem);

#endif

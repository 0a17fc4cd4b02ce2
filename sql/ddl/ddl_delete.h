/* ddl_delete.h - what a statement tells the job that removes dropped rows. Thread: any; blocks. */
#ifndef MRD_SQL_DDL_DELETE_H
#define MRD_SQL_DDL_DELETE_H

#include "txn/jobs/jobs.h"

/* Tells the job that what was dropped up to `purged` has no history left to wait for. */
enum status ddl_note_purge(struct txn_space *space, struct jobs *jobs, tstamp purged,
                           const struct txn_patience *how, struct err *err) MRD_CHECKED;

#endif

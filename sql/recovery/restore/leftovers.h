/*
 * leftovers.h - removes the staging areas that a cluster restore has brought along (R12).
 *
 * A backup holds the staging areas of the restores that were running, but not their jobs. Their
 * names have the ids of those jobs. Thread: any that may block.
 */
#ifndef MRD_SQL_RECOVERY_RESTORE_LEFTOVERS_H
#define MRD_SQL_RECOVERY_RESTORE_LEFTOVERS_H

#include "sql/catalog/catalog.h"
#include "txn/jobs/jobs.h"

struct ddl_env;

/* `env` is that of jobs, and is borrowed. */
void leftovers_register(struct ddl_env *env);
/* For the transaction that opens a restored cluster for writes. If the catalog has staging areas,
 * keeps their ids from new jobs, and creates a job that drops them. */
enum status leftovers_note(struct txn_space *space, struct jobs *jobs, struct txn *t,
                           const struct catalog *all, struct err *err) MRD_CHECKED;

#endif

/*
 * job_import.h - continues jobs of the cluster that a backup was taken from.
 *
 * Threads: that of the transaction.
 */
#ifndef MRD_PLACEMENT_JOB_IMPORT_H
#define MRD_PLACEMENT_JOB_IMPORT_H

#include "txn/jobs/jobs.h"

/* True if the row of the jobs table is a job that has not ended, of a kind that is `restored`. */
bool job_is_importable(const struct jobs *j, struct bytes key, struct bytes row);
/* True if the row is a job that a statement started to change data, and that has not ended. */
bool job_is_unfinished_change(const struct jobs *j, struct bytes key, struct bytes row);
/* Writes an importable job under a new id, with its state and progress, for any node to take. */
enum status job_import(struct jobs *j, struct txn *t, struct bytes row,
                       struct err *err) MRD_CHECKED;
/* Keeps new jobs from getting `id` or a lower one. It commits on its own. */
enum status job_skip_ids(struct txn_space *space, uint64_t id, struct err *err) MRD_CHECKED;

#endif

/* job_replace.h - gives the one job of a kind new arguments. Threads: that of the transaction. */
#ifndef MRD_TXN_JOBS_JOB_REPLACE_H
#define MRD_TXN_JOBS_JOB_REPLACE_H

#include "txn/jobs/jobs.h"

/* Creates a job as job_create() does, and marks the running ones of its kind as done. The kind must
 * find its work by itself, so that none is lost. Does nothing while such a job is paused. */
enum status job_replace(struct jobs *j, struct txn *t, const struct job_order *order,
                        struct err *err) MRD_CHECKED;

#endif

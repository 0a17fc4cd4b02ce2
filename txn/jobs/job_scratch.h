/*
 * job_scratch.h - memory and temporary files that a task keeps from one slice to the next.
 *
 * They end with the task, so a job that is paused, restarted or taken over must be able to continue
 * from its row alone. Thread: the task's.
 */
#ifndef MRD_TXN_JOBS_JOB_SCRATCH_H
#define MRD_TXN_JOBS_JOB_SCRATCH_H

#include "txn/jobs/jobs.h"

/* Sets the directory for temporary files, before anything runs. It is borrowed, and may be NULL. */
void jobs_set_spill_dir(struct jobs *j, const char *dir);
const char *job_spill_dir(const struct job_slice *s);

/* Gives `scratch` to the task, once. `release` runs after the last slice, on any thread. */
void job_set_scratch(struct job_slice *s, void *scratch, void (*release)(void *scratch));
void *job_scratch(const struct job_slice *s); /* NULL: none was set */

#endif

/*
 * ddl_job_share.h - keeps one database from taking all of a node's threads for a kind of job.
 *
 * A job on a table runs its owner's code and waits for its owner's locks, for as long as the owner
 * likes. Jobs beyond the database's share give up their thread and try again later. Thread: any.
 */
#ifndef MRD_SQL_DDL_DDL_JOB_SHARE_H
#define MRD_SQL_DDL_DDL_JOB_SHARE_H

#include "sql/ddl/ddl.h"
#include "txn/jobs/jobs.h"

enum {
    JOB_SHARE_TASKS = JOBS_TASKS_PER_KIND,    /* of one kind, for each database on a node */
    JOB_SHARE_ALL_TASKS = 8 * JOB_SHARE_TASKS /* for job_kind.tasks_max */
};

struct job_shares *job_shares_new(void);
void job_shares_free(struct job_shares *shares);

/* For job_kind.has_lost_target, with a struct ddl_env. */
bool job_has_lost_table(void *env, const struct job *job);

/* Calls `step` with `env`, or puts the job off if its database has used up its share. */
enum status job_share_step(struct ddl_env *env,
                           enum status (*step)(void *env, struct job_slice *s, struct err *err),
                           struct job_slice *s, struct err *err) MRD_CHECKED;

#endif

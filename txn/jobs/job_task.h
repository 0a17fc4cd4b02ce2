/*
 * job_task.h - for kinds of jobs whose work is straight-line, blocking code (job_kind.run).
 *
 * It may wait for other nodes or for a backup destination for as long as it likes: the runner
 * renews the job's lease meanwhile, and stores the progress that the task reports.
 *
 * Each call of `run` is a new *attempt*: after a crash, a takeover, a retry or RESUME JOB.
 * The task of an older attempt is told to stop, but it may still be running on a stalled node. So
 * a task writes only in transactions that have passed job_task_fence(), and `run` must be able to
 * continue from whatever an earlier attempt committed.
 *
 * Threads: the job_task_* calls that take a task are for any thread, until `run` returns.
 */
#ifndef MRD_PLACEMENT_JOB_TASK_H
#define MRD_PLACEMENT_JOB_TASK_H

#include "txn/jobs/jobs.h"

/* The job as it was when this attempt started. */
const struct job *job_task_job(const struct job_task *task);
/* The checkpoint that was stored when this attempt started; empty at first. */
struct bytes job_task_checkpoint(const struct job_task *task);
/* Reads a job's checkpoint into mem. It is empty if there is none, and after the job's end. */
enum status job_task_read_checkpoint(struct txn *t, uint64_t job, enum txn_lock lock,
                                     struct arena *mem, struct bytes *out,
                                     struct err *err) MRD_CHECKED;

/* Reads any job into mem. ST_NOTFOUND if it never existed, or ended long ago. */
enum status job_get(struct jobs *j, uint64_t id, const bool *cancel, struct arena *mem,
                    struct job *out, struct err *err) MRD_CHECKED;

/* Becomes true when the task must return: the job was paused, cancelled or taken over, or the node
 * stops. For txn_options.cancel and the like. */
const bool *job_task_stop_flag(const struct job_task *task);
/* Registers fn, which another thread calls when it sets that flag. It must not block. */
void job_task_on_stop(struct job_task *task, void (*fn)(void *arg), void *arg);
/* Fails with 57014 if the task must return. */
enum status job_task_check(const struct job_task *task, struct err *err) MRD_CHECKED;
/* Sleeps for ns, or until the task must return; then like job_task_check(). */
enum status job_task_sleep(struct job_task *task, int64_t ns, struct err *err) MRD_CHECKED;

/* Sets what SHOW JOBS displays within about a second. `status` is copied, and may be "". */
void job_task_progress(struct job_task *task, uint64_t n_done, const char *status);

/* The number of this attempt, from 1. */
uint64_t job_task_attempt(const struct job_task *task);
/* Takes a shared lock that keeps any newer attempt from starting, and the job from ending, until
 * `t` ends. ST_RETRY 40001: this attempt is not the current one. It works on any node, so a task
 * can pass its job id and attempt to workers elsewhere. It does not delay lease renewals. */
enum status job_task_fence(struct txn *t, uint64_t job, uint64_t attempt,
                           struct err *err) MRD_CHECKED;

/* Runs fn in a fenced read-write transaction and commits it, retrying after conflicts. fn may run
 * several times, also after a commit whose outcome was unknown. */
enum status job_task_transact(struct job_task *task,
                              enum status (*fn)(void *arg, struct txn *t, struct err *err),
                              void *arg, struct err *err) MRD_CHECKED;
/* Stores a checkpoint for later attempts, in a fenced transaction of the task. */
enum status job_task_save(struct job_task *task, struct txn *t, struct bytes checkpoint,
                          struct err *err) MRD_CHECKED;
/* Sets the bytes that job.at holds once the job is done. Copied. Only on the task's thread. */
void job_task_set_result(struct job_task *task, struct bytes result);
/* For the fenced transaction that makes the work visible. Once that commits, the job ends as done
 * with this result, even if it is cancelled before the task returns. */
enum status job_task_finish(struct job_task *task, struct txn *t, struct bytes result,
                            struct err *err) MRD_CHECKED;

#endif

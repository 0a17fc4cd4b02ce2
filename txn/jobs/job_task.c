/*
 * A task's job has two rows beside its own in the jobs table: the number of its current attempt,
 * and its checkpoint. They are separate so that fences conflict with neither lease renewals nor
 * checkpoints.
 */
#include "txn/jobs/job_task.h"

#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/keycodec.h"
#include "base/reason.h"
#include "base/system_tables.h"
#include "base/text.h"
#include "txn/jobs/jobs_int.h"
#include "txn/run.h"

/* Index ids; 1 is the job's own row. The last is there only after job_task_finish(). */
enum task_row { ROW_ATTEMPT = 2, ROW_CHECKPOINT = 3, ROW_RESULT = 4 };

/* Rows */

static struct bytes row_key(enum task_row row, uint64_t job, struct arena *mem)
{
    struct buf key = {0};

    key_put_id(&key, SYSTEM_DATABASE);
    key_put_id(&key, TABLE_JOBS);
    key_put_id(&key, row);
    key_put_int(&key, (int64_t)job, KEY_ASC);
    return buf_finish_bytes(&key, mem);
}

/* *out is 0 if no attempt has started, or the job has ended. */
static enum status read_attempt(struct txn *t, uint64_t job, enum txn_lock lock, struct arena *mem,
                                uint64_t *out, struct err *err)
{
    struct bytes row;
    enum status st = txn_get(t, row_key(ROW_ATTEMPT, job, mem), lock, mem, &row, NULL, err);

    *out = st == ST_OK && row.len == sizeof *out ? be64_get(row.ptr) : 0;
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status job_task_read_checkpoint(struct txn *t, uint64_t job, enum txn_lock lock,
                                     struct arena *mem, struct bytes *out, struct err *err)
{
    enum status st = txn_get(t, row_key(ROW_CHECKPOINT, job, mem), lock, mem, out, NULL, err);

    if (st == ST_NOTFOUND)
        *out = bytes_of(NULL, 0);
    return st == ST_NOTFOUND ? ST_OK : st;
}

enum status job_task_save(struct job_task *task, struct txn *t, struct bytes checkpoint,
                          struct err *err)
{
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = txn_put(t, row_key(ROW_CHECKPOINT, task->id, &mem), checkpoint, err);
    arena_fini(&mem);
    return st;
}

enum status job_task_finish(struct job_task *task, struct txn *t, struct bytes result,
                            struct err *err)
{
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = txn_put(t, row_key(ROW_RESULT, task->id, &mem), result, err);
    arena_fini(&mem);
    return st;
}

enum status job_task_fence(struct txn *t, uint64_t job, uint64_t attempt, struct err *err)
{
    uint64_t current;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = read_attempt(t, job, TXN_LOCK_SHARED, &mem, &current, err);
    arena_fini(&mem);
    if (st == ST_OK && current != attempt)
        st = err_set(err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
                     "could not serialize access: job %llu has ended or was taken over",
                     (unsigned long long)job);
    return st;
}

/* The task's side */

const struct job *job_task_job(const struct job_task *task)
{
    return &task->s.job;
}

struct bytes job_task_checkpoint(const struct job_task *task)
{
    return task->checkpoint;
}

uint64_t job_task_attempt(const struct job_task *task)
{
    return task->attempt;
}

const bool *job_task_stop_flag(const struct job_task *task)
{
    return &task->stop;
}

void job_task_on_stop(struct job_task *task, void (*fn)(void *arg), void *arg)
{
    pthread_mutex_lock(&task->mu);
    task->on_stop = fn;
    task->on_stop_arg = arg;
    pthread_mutex_unlock(&task->mu);
}

enum status job_task_check(const struct job_task *task, struct err *err)
{
    if (!job_task_is_stopped(task))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED, "job %llu no longer runs on node %u",
                   (unsigned long long)task->id, task->jobs->o.node);
}

enum status job_task_sleep(struct job_task *task, int64_t ns, struct err *err)
{
    struct timespec until = cond_deadline(ns > 0 ? ns : 0);

    pthread_mutex_lock(&task->mu);
    while (!task->stop && pthread_cond_timedwait(&task->wake, &task->mu, &until) == 0)
        continue;
    pthread_mutex_unlock(&task->mu);
    return job_task_check(task, err);
}

void job_task_set_status(struct job_task *task, const char *status)
{
    pthread_mutex_lock(&task->mu);
    (void)snprintf(task->status, sizeof task->status, "%s", status);
    pthread_mutex_unlock(&task->mu);
}

void job_task_progress(struct job_task *task, uint64_t n_done, const char *status)
{
    atomic_store(&task->n_done, n_done);
    job_task_set_status(task, status);
}

void job_task_set_result(struct job_task *task, struct bytes result)
{
    buf_assign(&task->result, result);
}

struct fenced {
    const struct job_task *task;
    enum status (*fn)(void *arg, struct txn *t, struct err *err);
    void *arg;
};

static enum status run_fenced(struct txn *t, void *arg, struct err *err)
{
    const struct fenced *f = arg;
    enum status st = job_task_fence(t, f->task->id, f->task->attempt, err);

    return st == ST_OK ? f->fn(f->arg, t, err) : st;
}

enum status job_task_transact(struct job_task *task,
                              enum status (*fn)(void *arg, struct txn *t, struct err *err),
                              void *arg, struct err *err)
{
    struct fenced f = {task, fn, arg};

    ASSERT(task->attempt != 0); /* 0 would pass the fence of a job that has ended */
    return txn_run(task->jobs->o.space, (struct txn_work){run_fenced, &f, .idempotent = true},
                   &(struct txn_patience){.cancel = &task->stop}, err);
}

/* Attempts */

static enum status begin_attempt(struct job_task *task, struct err *err)
{
    struct job_slice *s = &task->s;
    uint8_t row[sizeof task->attempt];
    struct txn *t = NULL;
    enum status st;

    s->job.waits_for = arena_strdup(s->mem, task->err.msg); /* of the attempt before, if any */
    TRY(job_begin(s, &t, err));
    txn_frees_room(t);
    TRY(read_attempt(t, task->id, TXN_LOCK_EXCLUSIVE, s->mem, &task->attempt, err));
    be64_put(row, ++task->attempt);
    TRY(txn_put(t, row_key(ROW_ATTEMPT, task->id, s->mem), bytes_of(row, sizeof row), err));
    TRY(job_task_read_checkpoint(t, task->id, TXN_LOCK_SHARED, s->mem, &task->checkpoint, err));
    TRY(job_save(s, t, err));
    st = txn_commit_wait(t, NULL, err);
out:
    txn_free(t);
    return st;
}

void job_attempts_run(struct job_task *task)
{
    const struct err *err = &task->err;

    err_clear(&task->err);
    buf_reset(&task->result);
    job_task_set_status(task, "");
    task->st = task->kind->run(task->kind->arg, task, &task->err);
    task->returned = task->st == ST_OK || (!jobs_is_transient(task->st, err) &&
                                           !err_is_servers(err, SQLSTATE_LOCK_NOT_AVAILABLE));
    if (task->returned)
        return;
    job_task_set_status(task, err->msg);
    task->due_mono = mono_now() + task->jobs->o.lease_ns / 3;
}

/* Work that job_task_finish() has committed cannot be undone by a later cancellation. */
static enum status take_finished(struct job_slice *s, struct txn *t, struct err *err)
{
    struct bytes key = row_key(ROW_RESULT, s->job.id, s->mem), result;
    enum status st = txn_get(t, key, TXN_LOCK_EXCLUSIVE, s->mem, &result, NULL, err);

    if (st != ST_OK)
        return st == ST_NOTFOUND ? ST_OK : st;
    s->job.state = JOB_DONE;
    s->job.at = result;
    err_clear(&s->job.error);
    return txn_delete(t, key, err);
}

enum status job_attempts_end(struct job_task *task, struct err *err)
{
    const struct job_kind *kind = task->kind;
    struct job_slice *s = &task->s;
    struct bytes attempt = row_key(ROW_ATTEMPT, s->job.id, s->mem);
    struct txn *t = NULL;
    enum status st;

    TRY(job_begin(s, &t, err));
    txn_frees_room(t);
    TRY(txn_lock_key(t, attempt, TXN_LOCK_EXCLUSIVE, err));
    TRY(take_finished(s, t, err));
    if (kind->end != NULL)
        TRY(kind->end(kind->arg, &s->job, t, err));
    TRY(txn_delete(t, attempt, err));
    TRY(txn_delete(t, row_key(ROW_CHECKPOINT, s->job.id, s->mem), err));
    TRY(job_save(s, t, err));
    st = txn_commit_wait(t, NULL, err);
out:
    txn_free(t);
    return st;
}

enum status job_attempts_step(struct job_task *task, struct err *err)
{
    if (!task->returned)
        return begin_attempt(task, err);
    if (task->st != ST_OK) {
        *err = task->err;
        return ST_REJECT;
    }
    task->s.job.state = JOB_DONE;
    task->s.job.at = buf_bytes(&task->result);
    return job_attempts_end(task, err);
}

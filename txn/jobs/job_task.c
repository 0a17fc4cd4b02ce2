/*
 * A task's job has two rows beside its own in the jobs table: the number of its current attempt,
 * and its checkpoint. They are separate so that fences conflict with neither lease renewals nor
 * checkpoints.
 */
#include "txn/jobs/job_task.h"

#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/keycodec.h"
#include "base/system_tables.h"
#include "txn/jobs/jobs_int.h"
#include "txn/run.h"

/* Index ids; 1 is the job's own row. The last is there only after job_task_finish(). */
enum task_row { ROW_ATTEMPT = 2, ROW_CHECKPOINT = 3, ROW_RESULT = 4 };

struct job_task {
    /* Immutable once the thread runs. */
    struct jobs *jobs;
    const struct job_task_kind *kind;
    struct arena mem;
    struct job job;
    struct bytes checkpoint;
    uint64_t attempt;
    pthread_t thread;

    /* The task's, until `returned` is set; then the runner's. */
    enum status st;
    struct err err;
    struct buf result;
    _Atomic bool returned;

    /* The runner's. */
    bool noticed;
    struct job_task *next;

    bool stop;          /* set under mu, read atomically */
    pthread_mutex_t mu; /* a leaf; guards what follows */
    pthread_cond_t wake;
    uint64_t n_done;
    char status[256];
    void (*on_stop)(void *arg);
    void *on_stop_arg;
};

/* Rows */

static struct bytes row_key(enum task_row row, uint64_t job, struct arena *mem)
{
    struct buf key = {0};
    struct bytes copy;

    key_put_id(&key, SYSTEM_DATABASE);
    key_put_id(&key, TABLE_JOBS);
    key_put_id(&key, row);
    key_put_int(&key, (int64_t)job, KEY_ASC);
    copy = arena_copy(mem, buf_bytes(&key));
    buf_fini(&key);
    return copy;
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
    st = txn_put(t, row_key(ROW_CHECKPOINT, task->job.id, &mem), checkpoint, err);
    arena_fini(&mem);
    return st;
}

enum status job_task_finish(struct job_task *task, struct txn *t, struct bytes result,
                            struct err *err)
{
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = txn_put(t, row_key(ROW_RESULT, task->job.id, &mem), result, err);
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

enum status job_get(struct jobs *j, uint64_t id, const bool *cancel, struct arena *mem,
                    struct job *out, struct err *err)
{
    const struct txn_options opts = {.mode = TXN_READ_ONLY, .cancel = cancel};
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(j->o.space, &opts, &t, err));
    TRY(job_read(t, id, TXN_LOCK_NONE, mem, out, NULL, err));
    st = txn_answer(t, err);
out:
    txn_free(t);
    return st;
}

/* The task's side */

const struct job *job_task_job(const struct job_task *task)
{
    return &task->job;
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
    if (!__atomic_load_n(&task->stop, __ATOMIC_RELAXED))
        return ST_OK;
    return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED, "job %llu no longer runs on node %u",
                   (unsigned long long)task->job.id, task->jobs->o.node);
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

static void set_status(struct job_task *task, const char *status)
{
    pthread_mutex_lock(&task->mu);
    (void)snprintf(task->status, sizeof task->status, "%s", status);
    pthread_mutex_unlock(&task->mu);
}

void job_task_progress(struct job_task *task, uint64_t n_done, const char *status)
{
    pthread_mutex_lock(&task->mu);
    task->n_done = n_done;
    pthread_mutex_unlock(&task->mu);
    set_status(task, status);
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
    enum status st = job_task_fence(t, f->task->job.id, f->task->attempt, err);

    return st == ST_OK ? f->fn(f->arg, t, err) : st;
}

enum status job_task_transact(struct job_task *task,
                              enum status (*fn)(void *arg, struct txn *t, struct err *err),
                              void *arg, struct err *err)
{
    struct fenced f = {task, fn, arg};

    return txn_run(task->jobs->o.space, (struct txn_work){run_fenced, &f, .idempotent = true},
                   &(struct txn_patience){.cancel = &task->stop}, err);
}

static bool wants_retry(const struct job_task *task)
{
    return jobs_is_transient(task->st, &task->err) ||
           (task->st != ST_OK && strcmp(task->err.sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) == 0);
}

static void *run(void *arg)
{
    struct job_task *task = arg;

    (void)pthread_setname_np(pthread_self(), "mrd-job-task");
    err_clear(&task->err);
    task->st = task->kind->run(task->kind->arg, task, &task->err);
    if (wants_retry(task)) {
        set_status(task, task->err.msg);
        (void)!job_task_sleep(task, task->jobs->o.lease_ns / 3, NULL); /* it ends either way */
    }
    atomic_store(&task->returned, true);
    jobs_kick(task->jobs);
    return NULL;
}

/* The runner's side */

static struct held *held_of(struct job_slice *s)
{
    return (struct held *)(void *)((char *)s - offsetof(struct held, s));
}

static struct job_task *task_new(struct jobs *j, const struct job_task_kind *kind)
{
    struct job_task *task = xcalloc(1, sizeof *task);
    pthread_condattr_t attr;

    task->jobs = j;
    task->kind = kind;
    arena_init(&task->mem, 0);
    pthread_mutex_init(&task->mu, NULL);
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&task->wake, &attr);
    pthread_condattr_destroy(&attr);
    return task;
}

static void task_free(struct job_task *task)
{
    pthread_cond_destroy(&task->wake);
    pthread_mutex_destroy(&task->mu);
    buf_fini(&task->result);
    arena_fini(&task->mem);
    free(task);
}

/* Frees the detached tasks that have returned or, if `wait`, all of them. */
static void reap(struct jobs *j, bool wait)
{
    for (struct job_task **at = &j->stopped_tasks; *at != NULL;) {
        struct job_task *task = *at;

        if (!wait && !atomic_load(&task->returned)) {
            at = &task->next;
            continue;
        }
        *at = task->next;
        pthread_join(task->thread, NULL);
        ASSERT(atomic_load(&task->returned));
        task_free(task);
    }
}

void job_tasks_join(struct jobs *j)
{
    reap(j, true);
}

void job_task_detach(struct jobs *j, struct held *h)
{
    struct job_task *task = h->task;

    if (task == NULL)
        return;
    pthread_mutex_lock(&task->mu);
    __atomic_store_n(&task->stop, true, __ATOMIC_RELAXED);
    if (task->on_stop != NULL)
        task->on_stop(task->on_stop_arg);
    pthread_cond_broadcast(&task->wake);
    pthread_mutex_unlock(&task->mu);
    h->task = NULL;
    task->next = j->stopped_tasks;
    j->stopped_tasks = task;
    reap(j, false);
}

bool job_task_has_news(struct held *h)
{
    if (h->task == NULL || h->task->noticed || !atomic_load(&h->task->returned))
        return false;
    h->task->noticed = true;
    return true;
}

static enum status begin_attempt(struct job_slice *s, struct job_task *task, struct err *err)
{
    uint8_t row[sizeof task->attempt];
    struct txn *t = NULL;
    enum status st;

    TRY(job_begin(s, &t, err));
    txn_frees_room(t);
    TRY(read_attempt(t, s->job.id, TXN_LOCK_EXCLUSIVE, s->mem, &task->attempt, err));
    ASSERT(held_of(s)->task == NULL); /* a node runs one attempt of a job at a time */
    be64_put(row, ++task->attempt);
    TRY(txn_put(t, row_key(ROW_ATTEMPT, s->job.id, s->mem), bytes_of(row, sizeof row), err));
    TRY(job_task_read_checkpoint(t, s->job.id, TXN_LOCK_SHARED, &task->mem, &task->checkpoint,
                                 err));
    TRY(job_save(s, t, err));
    TRY(job_decode(buf_bytes(&s->next), &task->mem, &task->job, err));
    task->job.id = s->job.id;
    task->n_done = s->job.n_done;
    st = txn_commit_wait(t, NULL, err);
out:
    txn_free(t);
    return st;
}

static enum status start(const struct job_task_kind *kind, struct job_slice *s, struct err *err)
{
    struct job_task *task = task_new(s->jobs, kind);
    enum status st = begin_attempt(s, task, err);

    if (st != ST_OK) {
        task_free(task);
        return st;
    }
    /* The attempt is committed, so this slice has succeeded. Without a thread, the next one starts
     * another attempt. */
    if (pthread_create(&task->thread, NULL, run, task) == 0)
        held_of(s)->task = task;
    else
        task_free(task);
    return ST_OK;
}

static enum status save_progress(struct job_slice *s, struct job_task *task, struct err *err)
{
    struct txn *t = NULL;
    enum status st;

    pthread_mutex_lock(&task->mu);
    s->job.n_done = task->n_done;
    s->job.waits_for = arena_strdup(s->mem, task->status);
    pthread_mutex_unlock(&task->mu);
    TRY(job_begin(s, &t, err));
    txn_frees_room(t);
    TRY(job_save(s, t, err));
    st = txn_commit_wait(t, NULL, err);
out:
    txn_free(t);
    return st;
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

static enum status end_job(void *arg, struct job_slice *s, struct err *err)
{
    const struct job_task_kind *kind = arg;
    struct bytes attempt = row_key(ROW_ATTEMPT, s->job.id, s->mem);
    struct txn *t = NULL;
    enum status st;

    if (s->job.state == JOB_CANCELLED)
        job_task_detach(s->jobs, held_of(s));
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

static enum status step(void *arg, struct job_slice *s, struct err *err)
{
    struct held *h = held_of(s);
    struct job_task *task = h->task;

    h->pause_ns = s->jobs->o.lease_ns / 5;
    if (task == NULL)
        return start(arg, s, err);
    if (!atomic_load(&task->returned))
        return save_progress(s, task, err);
    if (wants_retry(task)) {
        s->job.waits_for = arena_strdup(s->mem, task->err.msg);
        job_task_detach(s->jobs, h);
        return start(arg, s, err);
    }
    if (task->st != ST_OK) {
        *err = task->err;
        return ST_REJECT;
    }
    s->job.state = JOB_DONE;
    s->job.n_done = task->n_done;
    s->job.at = buf_bytes(&task->result);
    return end_job(arg, s, err);
}

static bool may_take(void *arg, const struct job *job)
{
    const struct job_task_kind *kind = arg;

    return kind->may_take == NULL || kind->may_take(kind->arg, job);
}

void job_task_register(struct jobs *j, const struct job_task_kind *kind)
{
    struct job_task_kind *copy = &j->task_kinds[j->n_kinds];

    jobs_register(j, &(struct job_kind){.name = kind->name,
                                        .arg = copy,
                                        .step = step,
                                        .undo = end_job,
                                        .may_take = may_take,
                                        .changes_data = kind->changes_data});
    *copy = *kind;
}

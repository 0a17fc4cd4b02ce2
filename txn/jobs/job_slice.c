/* A task's thread: it works on one job, slice by slice, until the job is no longer its own. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/cond.h"
#include "base/err_wire.h"
#include "base/fault.h"
#include "base/memory_pool.h"
#include "base/mutant.h"
#include "base/reason.h"
#include "txn/admin/version.h"
#include "txn/jobs/job_pieces_int.h"
#include "txn/space_int.h"

enum {
    BACKOFF_MS = 2, /* doubled with each failure in a row */
    BACKOFF_MAX_MS = 1000
};

/* A slice's transaction */

enum status job_begin(struct job_slice *s, struct txn **out, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_WRITE,
                               .age = s->age,
                               .deadline_mono_ns = s->deadline_mono_ns,
                               .cancel = s->stop};
    enum status st = txn_begin(s->task->jobs->o.space, &opts, out, err);

    if (st != ST_OK)
        return st;
    txn_set_lock_timeout(*out, s->lock_timeout_ns);
    if (s->job.state != JOB_RUNNING) /* it is being undone */
        txn_frees_room(*out);
    s->age = txn_id_of(*out).start;
    return ST_OK;
}

/* J1. The fields that the runner writes when it renews the lease are left out. */
static bool is_unchanged(const struct job_task *task, const struct job *stored)
{
    return jobs_owns(task->jobs, stored) && stored->state == task->state &&
           bytes_eq(stored->at, task->at) &&
           (task->kind->run != NULL || stored->n_done == task->n_saved);
}

/* For tests: acts like a thread that is frozen after its last look at the clock and its task. */
static void stall_before_commit(struct txn *t)
{
    int64_t ms;

    if (t == NULL || !t->has_writes || !faults_hit(t->s->o.faults, "piece.stall", &ms))
        return;
    mono_sleep_until(mono_now() + ms * NS_PER_MS);
    t->deadline_mono_ns = 0;
    t->cancel = NULL;
}

enum status job_save(struct job_slice *s, struct txn *t, struct err *err)
{
    struct job_task *task = s->task;
    struct job stored;
    enum status st;

    if (task->piece != NULL) { /* J10: it is published when the slice has succeeded */
        job_encode(&task->next_row, &s->job);
        if (MUTATED(piece_reported_early))
            (void)piece_publish(task);
        stall_before_commit(t);
        return ST_OK;
    }
    st = job_read(t, task->id, TXN_LOCK_EXCLUSIVE, s->mem, &stored, err);
    /* A stopped task may have a successor on this node, which the row does not reveal. */
    if (st == ST_NOTFOUND ||
        (st == ST_OK && (!is_unchanged(task, &stored) || job_task_is_stopped(task)))) {
        task->lost = true;
        st = err_set(
            err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: job %llu was changed or taken over by another node",
            (unsigned long long)task->id);
    }
    TRY(st);
    TRY(jobs_sign(task->jobs, &s->job, err));
    job_encode(&task->next_row, &s->job);
    TRY(job_write(t, &s->job, err));
out:
    return st;
}

enum status job_save_alone(struct job_slice *s, struct err *err)
{
    struct txn *t = NULL;
    enum status st;

    TRY(job_begin(s, &t, err));
    txn_frees_room(t); /* a job must be able to end, and to report, on full disks */
    TRY(job_save(s, t, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    return st;
}

/* Slices */

/* Returns to the job as it was last saved, which forgets what a failed slice has changed. */
static void reload(struct job_task *task)
{
    struct job *job = &task->s.job;
    enum status st;

    arena_reset(&task->mem);
    st = job_decode(buf_bytes(&task->row), &task->mem, job, NULL);
    ASSERT(st == ST_OK); /* this process has encoded it */
    job->id = task->id;
    job->lease = atomic_load(&task->lease);
    task->at = job->at;
    task->n_saved = job->n_done;
    if (task->kind->run != NULL)
        job->n_done = atomic_load(&task->n_done);
    buf_reset(&task->next_row);
}

/* A step that exceeds its memory budget would do so again. */
bool jobs_is_transient(enum status st, const struct err *err)
{
    return st == ST_RETRY || st == ST_ABORT || st == ST_UNKNOWN ||
           (st == ST_REJECT && strncmp(err->sqlstate, "53", 2) == 0 &&
            strcmp(err->sqlstate, SQLSTATE_OUT_OF_MEMORY) != 0 &&
            err->reason != REASON_RAISED_BY_ROUTINE);
}

/* How long the next slice may wait for a lock, while others wait for the locks that it holds. */
static int64_t lock_timeout(const struct job_task *task)
{
    int64_t ns = jobs_lease_ns(task->jobs) / 8, left = task->s.job.lock_timeout_ns;

    if (left == 0)
        return ns;
    if (task->blocked_mono != 0)
        left -= mono_now() - task->blocked_mono;
    if (left < NS_PER_MS)
        left = NS_PER_MS;
    return left < ns ? left : ns;
}

/* Whether a slice that ended with `st` was blocked by a lock, and the job may go on waiting. */
static bool waits_for_lock(struct job_task *task, enum status st, struct err *err)
{
    int64_t now = mono_now(), limit = task->s.job.lock_timeout_ns;

    if (st != ST_REJECT || !err_is_servers(err, SQLSTATE_LOCK_NOT_AVAILABLE)) {
        if (st != ST_RETRY) /* it may have had no time to come to its lock */
            task->blocked_mono = 0;
        return false;
    }
    if (task->blocked_mono == 0)
        task->blocked_mono = now - task->s.lock_timeout_ns;
    if (limit != 0 && now - task->blocked_mono >= limit)
        return false;
    (void)err_set(err, ST_RETRY, SQLSTATE_LOCK_NOT_AVAILABLE,
                  "another transaction holds a lock that the job needs");
    return true;
}

/* Undoing the job may raise other errors, which would push the long texts out. */
static void note_failure(struct job_slice *s, const struct err *failure)
{
    struct buf texts = {0};

    s->job.error = *failure;
    if (failure->whole == 0 ||
        !version_allows(txn_cluster_version(s->task->jobs->o.space), FEATURE_LONG_ERRORS))
        return;
    err_put_whole_texts(&texts, failure);
    s->job.whole_error = arena_copy(s->mem, buf_bytes(&texts));
    buf_fini(&texts);
}

/* `failure` is NULL for a job that was cancelled. */
static enum status undo(struct job_task *task, const struct err *failure, struct err *err)
{
    const struct job_kind *kind = task->kind;
    struct job_slice *s = &task->s;

    reload(task);
    s->deadline_mono_ns = jobs_slice_deadline(task->jobs);
    s->lock_timeout_ns = 0;
    s->job.state = failure != NULL ? JOB_FAILED : JOB_CANCELLED;
    s->job.waits_for = "";
    if (failure != NULL)
        note_failure(s, failure);
    if (task->piece != NULL) /* the job's own task undoes the work */
        return job_save(s, NULL, err);
    if (kind->run != NULL)
        return job_attempts_end(task, err);
    return kind->undo != NULL ? kind->undo(kind->arg, s, err) : job_save_alone(s, err);
}

static enum status do_slice(struct job_task *task, struct err *err)
{
    const struct job_kind *kind = task->kind;
    struct job_slice *s = &task->s;
    struct jobs *j = task->jobs;
    struct tt_interval now = tt_now(j->o.tt);
    struct err failure;
    enum status st;

    reload(task);
    s->now = now.latest; /* void: it cannot be saved */
    task->earliest = now.earliest;
    if (task->piece != NULL && tt_is_void(now))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "clock error of node %u is unbounded", j->o.node);
    s->deadline_mono_ns = jobs_slice_deadline(j);
    s->lock_timeout_ns = lock_timeout(task);
    s->job.waits_for = "";
    if (kind->changes_data && j->gate.fn != NULL)
        TRY(j->gate.fn(j->gate.arg, &(struct txn_patience){s->deadline_mono_ns, s->stop}, err));
    if (task->state == JOB_CANCELLING)
        return undo(task, NULL, err);
    err_clear(err);
    atomic_store(&task->step_due_mono, s->deadline_mono_ns);
    st = kind->run != NULL ? job_attempts_step(task, err) : kind->step(kind->arg, s, err);
    atomic_store(&task->step_due_mono, 0);
    if (waits_for_lock(task, st, err))
        return ST_RETRY;
    if (st == ST_OK || jobs_is_transient(st, err) || task->lost || job_task_is_stopped(task) ||
        jobs_stopping(j))
        return st;
    if (task->piece != NULL && st == ST_FATAL && strcmp(err->sqlstate, SQLSTATE_IO_ERROR) == 0)
        return ST_RETRY; /* this node is stopping, and another will take the piece */
    failure = *err;
    st = undo(task, &failure, err);
out:
    return st;
}

static void log_end(struct jobs *j, const struct job *job)
{
    bool quotes_data = job_error_may_quote_row(job);

    log_event(j->o.log, job->state == JOB_FAILED ? LOG_WARN : LOG_INFO, "job.ended",
              "job=%llu kind=\"%s\" what=\"%s\" state=%s done=%llu error=\"%s\"",
              (unsigned long long)job->id, job->kind, job->what, job_state_name(job->state),
              (unsigned long long)job->n_done,
              quotes_data ? sqlstate_name(job->error.sqlstate) : job->error.msg);
}

/* Returns whether the task goes on. */
static bool after_commit(struct job_task *task)
{
    const struct job *job = &task->s.job;

    ASSERT(task->next_row.len > 0); /* a slice that succeeds has saved */
    buf_assign(&task->row, buf_bytes(&task->next_row));
    task->s.age = 0;
    task->fails = 0;
    if (task->piece != NULL)
        return piece_publish(task);
    task->has_ended_job = job_ended(job);
    if (task->has_ended_job)
        log_end(task->jobs, job);
    if (!jobs_owns(task->jobs, job) || job->state != task->state)
        return false;
    jobs_note_lease(task, job->lease);
    job_task_set_status(task, job->waits_for);
    if (task->kind->run != NULL)
        job_attempts_run(task);
    return true;
}

static void back_off(struct job_task *task)
{
    int64_t ms = (int64_t)BACKOFF_MS << (task->fails < 9 ? task->fails : 9);
    int64_t lock_limit = task->s.job.lock_timeout_ns;

    task->fails++;
    task->due_mono = mono_now() + (ms < BACKOFF_MAX_MS ? ms : BACKOFF_MAX_MS) * (int64_t)NS_PER_MS;
    if (task->blocked_mono != 0 && lock_limit != 0 &&
        task->blocked_mono + lock_limit < task->due_mono)
        task->due_mono = task->blocked_mono + lock_limit;
}

bool job_task_work(struct job_task *task)
{
    struct err err;
    enum status st;

    if (job_task_is_stopped(task) || jobs_stopping(task->jobs))
        return false;
    err_clear(&err);
    st = do_slice(task, &err);
    if (st == ST_OK)
        return after_commit(task);
    job_task_set_status(task, err.msg);
    back_off(task);
    return !task->lost && st != ST_UNKNOWN; /* J4 */
}

void job_task_leave(struct job_task *task)
{
    if (task->piece != NULL) {
        piece_note_over(task);
        return;
    }
    atomic_store(&task->over, true);
    jobs_note_saved(task->jobs);
}

void *job_task_thread(void *arg)
{
    struct job_task *task = arg;
    bool has_steps = task->kind->step != NULL;

    (void)pthread_setname_np(pthread_self(), has_steps ? "mrd-job-steps" : "mrd-job-task");
    if (has_steps) /* backfills evaluate the users' expressions */
        memory_pool_attach(task->jobs->o.memory);
    while (job_task_work(task)) {
        if (task->due_mono > mono_now() &&
            job_task_sleep(task, task->due_mono - mono_now(), NULL) != ST_OK)
            break;
    }
    memory_pool_attach(NULL);
    job_task_leave(task);
    return NULL;
}

/* A task's life */

struct job_task *job_task_new(struct jobs *j, const struct job *job)
{
    struct job_task *task = xcalloc(1, sizeof *task);

    ASSERT(jobs_owns(j, job));
    task->jobs = j;
    task->kind = jobs_kind(j, job->kind);
    task->id = job->id;
    task->state = job->state;
    task->n_done = job->n_done;
    task->s = (struct job_slice){.task = task, .mem = &task->mem, .stop = &task->stop};
    job_encode(&task->row, job);
    jobs_note_lease(task, job->lease);
    arena_init(&task->mem, 0);
    pthread_mutex_init(&task->mu, NULL);
    cond_init_monotonic(&task->wake);
    return task;
}

void job_task_stop(struct job_task *task)
{
    pthread_mutex_lock(&task->mu);
    if (!__atomic_exchange_n(&task->stop, true, __ATOMIC_SEQ_CST) && task->on_stop != NULL)
        task->on_stop(task->on_stop_arg);
    pthread_cond_broadcast(&task->wake);
    pthread_mutex_unlock(&task->mu);
}

void job_task_free(struct job_task *task)
{
    if (task->has_thread)
        pthread_join(task->thread, NULL);
    job_spread_free(task->spread);
    if (task->scratch != NULL)
        task->release_scratch(task->scratch);
    pthread_cond_destroy(&task->wake);
    pthread_mutex_destroy(&task->mu);
    buf_fini(&task->s.bound);
    buf_fini(&task->row);
    buf_fini(&task->next_row);
    buf_fini(&task->result);
    arena_fini(&task->mem);
    free(task);
}

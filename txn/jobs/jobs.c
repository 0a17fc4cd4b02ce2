/* The runner: looks for jobs, starts and stops their tasks, and renews their leases. */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/cond.h"
#include "base/memory_pool.h"
#include "txn/admin/distance.h"
#include "txn/jobs/job_pieces_int.h"
#include "txn/run.h"

enum {
    RENEWALS_PER_LEASE = 5,
    RENEWAL_WAITS_PER_LEASE = 50, /* a slice that has locked the row is about to renew it */
    LEASE_ROUND_TRIPS = 120, /* a slice has a quarter of them, and may commit a schema change */
    RELEASE_MS = 500         /* for giving jobs back when the node stops */
};

struct jobs *jobs_new(const struct jobs_options *opts)
{
    struct jobs *j = xcalloc(1, sizeof *j);

    j->o = *opts;
    if (j->o.lease_ns == 0)
        j->o.lease_ns = JOBS_LEASE_MS * (int64_t)NS_PER_MS;
    if (j->o.look_ns == 0)
        j->o.look_ns = JOBS_LOOK_MS * (int64_t)NS_PER_MS;
    arena_init(&j->mem, 0);
    pthread_mutex_init(&j->mu, NULL);
    cond_init_monotonic(&j->changed);
    return j;
}

int64_t jobs_lease_ns(const struct jobs *j)
{
    int64_t distant_ns = LEASE_ROUND_TRIPS * txn_farthest_rtt_ns(j->o.space);

    return distant_ns > j->o.lease_ns ? distant_ns : j->o.lease_ns;
}

int64_t jobs_slice_deadline(const struct jobs *j)
{
    return mono_now() + jobs_lease_ns(j) / 4;
}

void jobs_register(struct jobs *j, const struct job_kind *kind)
{
    ASSERT(j->n_kinds < JOBS_KINDS_MAX && jobs_kind(j, kind->name) == NULL);
    ASSERT((kind->step == NULL) != (kind->run == NULL));
    j->kinds[j->n_kinds++] = *kind;
}

void jobs_set_gate(struct jobs *j, struct job_gate gate)
{
    j->gate = gate;
}

const struct job_kind *jobs_kind(const struct jobs *j, const char *name)
{
    for (size_t i = 0; i < j->n_kinds; i++) {
        if (strcmp(j->kinds[i].name, name) == 0)
            return &j->kinds[i];
    }
    return NULL;
}

bool jobs_stopping(struct jobs *j)
{
    return __atomic_load_n(&j->stop, __ATOMIC_RELAXED);
}

void jobs_note_saved(struct jobs *j)
{
    pthread_mutex_lock(&j->mu);
    j->saves++;
    pthread_cond_broadcast(&j->changed);
    pthread_mutex_unlock(&j->mu);
}

void jobs_kick(struct jobs *j)
{
    pthread_mutex_lock(&j->mu);
    j->kicked = true;
    pthread_cond_broadcast(&j->changed);
    pthread_mutex_unlock(&j->mu);
}

/* Leases */

enum status jobs_sign(struct jobs *j, struct job *job, struct err *err)
{
    struct tt_interval now = tt_now(j->o.tt);

    if (tt_is_void(now))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "clock error of node %u is unbounded", j->o.node);
    if (job_ended(job))
        job->ended = now.latest;
    if (job_ended(job) || job->not_before != 0 || job->state == JOB_PAUSED) {
        job->node = 0;
        job->incarnation = 0;
        job->lease = 0;
        return ST_OK;
    }
    job->node = j->o.node;
    job->incarnation = j->o.incarnation;
    job->lease = now.latest + jobs_lease_ns(j);
    return ST_OK;
}

void jobs_note_lease(struct job_task *task, tstamp lease)
{
    atomic_store(&task->lease, lease);
    atomic_store(&task->renew_mono, mono_now() + task->jobs->o.lease_ns / RENEWALS_PER_LEASE);
}

bool jobs_owns(const struct jobs *j, const struct job *job)
{
    return job->node == j->o.node && job->incarnation == j->o.incarnation;
}

static bool is_work(const struct job *job)
{
    return job->state == JOB_RUNNING || job->state == JOB_CANCELLING;
}

/* Nobody else runs it: its node is silent, has started anew, or there is none. */
static bool is_free(const struct jobs *j, const struct job *job, struct tt_interval now)
{
    return job->node == 0 || job->node == j->o.node || tt_passed(now, job->lease);
}

static bool is_due(const struct job *job, struct tt_interval now)
{
    return job->not_before <= now.latest || job->state == JOB_CANCELLING;
}

/* A transaction of the runner. Its body fails with ST_NOTFOUND if it is no longer called for. */
struct change {
    struct jobs *jobs;
    struct job_task *task;       /* whose lease is renewed */
    const struct job_kind *kind; /* of a job that is wanted */
    const struct job *all;       /* as the last look saw them */
    size_t n_all;
    uint64_t id;
    struct job job; /* as written */
};

/* It is short, so that renewals stay on time. After a failure, a later round tries again. */
static enum status run_change(struct change *c, txn_body *body)
{
    const struct txn_patience how = {jobs_slice_deadline(c->jobs), &c->jobs->stop};
    struct err err;

    return txn_run(c->jobs->o.space, (struct txn_work){body, c, .idempotent = true}, &how, &err);
}

static enum status take_lease(struct txn *t, void *arg, struct err *err)
{
    struct change *c = arg;
    struct tt_interval now = tt_now(c->jobs->o.tt);
    enum status st;

    txn_frees_room(t); /* a job must not be lost, and people want to know what it waits for */
    TRY(job_read(t, c->id, TXN_LOCK_EXCLUSIVE, &c->jobs->mem, &c->job, err));
    if (tt_is_void(now) || !is_work(&c->job) || !is_due(&c->job, now) ||
        !is_free(c->jobs, &c->job, now))
        return ST_NOTFOUND;
    c->job.not_before = 0;
    TRY(jobs_sign(c->jobs, &c->job, err));
    TRY(job_write(t, &c->job, err));
out:
    return st;
}

static enum status lock_own_job(struct txn *t, struct change *c, struct err *err)
{
    enum status st = job_read(t, c->id, TXN_LOCK_EXCLUSIVE, &c->jobs->mem, &c->job, err);

    txn_frees_room(t);
    return st == ST_OK && !(is_work(&c->job) && jobs_owns(c->jobs, &c->job)) ? ST_NOTFOUND : st;
}

static enum status renew_lease(struct txn *t, void *arg, struct err *err)
{
    struct change *c = arg;
    enum status st;

    txn_set_lock_timeout(t, jobs_lease_ns(c->jobs) / RENEWAL_WAITS_PER_LEASE);
    TRY(lock_own_job(t, c, err));
    if (c->task->kind->run != NULL)
        c->job.n_done = atomic_load(&c->task->n_done);
    pthread_mutex_lock(&c->task->mu);
    c->job.waits_for = arena_strdup(&c->jobs->mem, c->task->status);
    pthread_mutex_unlock(&c->task->mu);
    TRY(jobs_sign(c->jobs, &c->job, err));
    TRY(job_write(t, &c->job, err));
out:
    return st;
}

static enum status release_lease(struct txn *t, void *arg, struct err *err)
{
    struct change *c = arg;
    enum status st = lock_own_job(t, c, err);

    c->job.node = 0;
    return st == ST_OK ? job_write(t, &c->job, err) : st;
}

/* A step that runs a user's code may never end by itself. */
static bool works_in_vain(const struct job_task *task, const struct job *job)
{
    int64_t due = atomic_load(&task->step_due_mono);

    return task->kind->has_lost_target != NULL && due < mono_now() &&
           task->kind->has_lost_target(task->kind->arg, job);
}

/* This is also where a task learns that its job was paused or cancelled on another node. */
static void renew(struct jobs *j, struct job_task *task)
{
    struct change c = {.jobs = j, .task = task, .id = task->id};
    enum status st = run_change(&c, renew_lease);

    jobs_note_lease(task, st == ST_OK ? c.job.lease : atomic_load(&task->lease));
    if (st == ST_NOTFOUND ||
        (st == ST_OK && (c.job.state != task->state || works_in_vain(task, &c.job)))) {
        job_task_stop(task);
        j->look_mono = 0;
    }
}

/* Looking for jobs. */

/* Stops the job's task if the row has outdated it. Returns whether a task keeps another from
 * starting. A stopped `run` does not, since it may be blocked for long, and J5 fences it. */
static bool review_tasks(struct jobs *j, const struct job *job)
{
    bool has_task = false;

    for (struct job_task *task = j->tasks; task != NULL; task = task->next) {
        if (task->id != job->id)
            continue;
        if (!jobs_owns(j, job) || job->state != task->state)
            job_task_stop(task);
        has_task |= task->kind->run == NULL || !job_task_is_stopped(task);
    }
    return has_task;
}

static bool has_room(struct jobs *j, const struct job_kind *kind, const struct job *job)
{
    size_t n = 0, max = kind->tasks_max != 0 ? kind->tasks_max : JOBS_TASKS_PER_KIND;

    for (const struct job_task *task = j->tasks; task != NULL; task = task->next)
        n += task->kind == kind;
    if (n < max || (n < 2 * max && kind->uses_reserve != NULL && kind->uses_reserve(job)))
        return true;
    j->has_backlog = true;
    return false;
}

static void add_task(struct jobs *j, const struct job *job)
{
    struct job_task **at = &j->tasks;

    while (*at != NULL)
        at = &(*at)->next;
    *at = job_task_new(j, job);
}

static void take_over(struct jobs *j, const struct job *job)
{
    struct change c = {.jobs = j, .id = job->id};

    if (run_change(&c, take_lease) != ST_OK)
        return; /* another node was faster; if not, the next look finds it */
    log_event(j->o.log, LOG_INFO, "job.taken", "job=%llu kind=\"%s\" what=\"%s\" from=%u",
              (unsigned long long)job->id, job->kind, job->what, job->node);
    add_task(j, &c.job);
}

static void consider(struct jobs *j, const struct job *job, struct tt_interval now)
{
    const struct job_kind *kind;
    bool undoes = job->state == JOB_CANCELLING;

    if (review_tasks(j, job) || !is_work(job) || (kind = jobs_kind(j, job->kind)) == NULL)
        return;
    if (!is_due(job, now)) {
        int64_t due = mono_now() + (job->not_before - now.latest);

        if (due < j->look_mono)
            j->look_mono = due;
        return;
    }
    /* Undoing is short, and a job that waits for a thread must be able to end. */
    if (!is_free(j, job, now) || (!undoes && !has_room(j, kind, job)))
        return;
    if (jobs_owns(j, job))
        add_task(j, job);
    else if (undoes || kind->may_take == NULL || kind->may_take(kind->arg, job))
        take_over(j, job);
}

/* The oldest ended jobs are forgotten. */
static enum status forget_old(struct txn *t, void *arg, struct err *err)
{
    const struct change *c = arg;
    struct buf key = {0};
    size_t n_ended = 0;
    enum status st = ST_OK;

    for (size_t i = c->n_all; st == ST_OK && i-- > 0;) {
        if (!job_ended(&c->all[i]) || ++n_ended <= JOBS_ENDED_MAX)
            continue;
        job_key(&key, c->all[i].id);
        st = txn_delete(t, buf_bytes(&key), err);
    }
    buf_fini(&key);
    return st;
}

static bool has_active(const struct job *jobs, size_t n, const char *kind)
{
    for (size_t i = 0; i < n; i++) {
        if (!job_ended(&jobs[i]) && strcmp(jobs[i].kind, kind) == 0)
            return true;
    }
    return false;
}

/* Under a lock on all jobs: several nodes may see the same need. */
static enum status make_wanted(struct txn *t, void *arg, struct err *err)
{
    struct change *c = arg;
    const struct job_order order = {.kind = c->kind->name, .what = c->kind->wanted_what};
    struct job *jobs;
    size_t n;
    enum status st;

    txn_frees_room(t); /* as the work itself may */
    TRY(jobs_list(t, TXN_LOCK_SHARED, &c->jobs->mem, &jobs, &n, err));
    st =
        has_active(jobs, n, order.kind) ? ST_NOTFOUND : job_create(c->jobs, t, &order, &c->id, err);
out:
    return st;
}

static void look(struct jobs *j)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY, .cancel = &j->stop};
    struct tt_interval now = tt_now(j->o.tt);
    bool wanted[JOBS_KINDS_MAX] = {false};
    struct txn *t = NULL;
    struct job *jobs;
    size_t n, n_ended = 0;
    struct err err;
    enum status st;

    TRY(txn_begin(j->o.space, &opts, &t, &err));
    TRY(jobs_list(t, TXN_LOCK_NONE, &j->mem, &jobs, &n, &err));
    for (size_t i = 0; i < j->n_kinds; i++) {
        const struct job_kind *kind = &j->kinds[i];

        if (kind->wanted != NULL && !has_active(jobs, n, kind->name))
            TRY(kind->wanted(kind->arg, t, &wanted[i], &err));
    }
    j->has_backlog = false;
    for (size_t i = 0; i < n; i++) {
        n_ended += job_ended(&jobs[i]);
        if (!tt_is_void(now))
            consider(j, &jobs[i], now);
    }
    if (n_ended > JOBS_ENDED_MAX + JOBS_ENDED_MAX / 4)
        (void)run_change(&(struct change){j, .all = jobs, .n_all = n}, forget_old);
    for (size_t i = 0; i < j->n_kinds; i++) {
        if (wanted[i] &&
            run_change(&(struct change){j, .kind = &j->kinds[i]}, make_wanted) == ST_OK)
            j->look_mono = 0;
    }
out:
    if (st != ST_OK && !jobs_stopping(j))
        log_event(j->o.log, LOG_DEBUG, "job.unseen", "error=\"%s\"", err.msg);
    txn_free(t);
}

/* Frees the tasks that are over. It must precede a look, which then sees all that they wrote. */
static void reap(struct jobs *j)
{
    for (struct job_task **at = &j->tasks, *task; (task = *at) != NULL;) {
        if (!atomic_load(&task->over)) {
            at = &task->next;
            continue;
        }
        if (!task->has_ended_job || j->has_backlog)
            j->look_mono = 0;
        *at = task->next;
        job_task_free(task);
    }
}

/* Starts the task's thread, or without a runner does a slice. A failed start is repeated. */
static void start(struct job_task *task, bool threaded)
{
    if (threaded || task->kind->run != NULL)
        task->has_thread = pthread_create(&task->thread, NULL, job_task_thread, task) == 0;
    else if (task->due_mono <= mono_now() && !job_task_work(task))
        job_task_leave(task);
}

int64_t jobs_round(struct jobs *j)
{
    bool kicked, threaded;
    int64_t due = INT64_MAX;

    pthread_mutex_lock(&j->mu);
    kicked = j->kicked;
    threaded = j->threaded;
    j->kicked = false;
    pthread_mutex_unlock(&j->mu);
    reap(j);
    piece_host_round(j);
    if (kicked || mono_now() >= j->look_mono) {
        j->look_mono = mono_now() + j->o.look_ns;
        look(j);
    }
    for (struct job_task *task = j->tasks; task != NULL; task = task->next) {
        if (!task->has_thread)
            start(task, threaded);
    }
    for (struct job_task *task = j->tasks; task != NULL; task = task->next) {
        if (atomic_load(&task->over) || job_task_is_stopped(task))
            continue;
        if (atomic_load(&task->renew_mono) <= mono_now())
            renew(j, task);
        if (atomic_load(&task->renew_mono) < due)
            due = atomic_load(&task->renew_mono);
    }
    arena_reset(&j->mem);
    return j->look_mono < due ? j->look_mono : due;
}

/* So that another node need not wait for the lease to pass. */
static void give_back(struct jobs *j, struct job_task *task)
{
    const struct txn_patience how = {.deadline_mono_ns =
                                         mono_now() + RELEASE_MS * (int64_t)NS_PER_MS};
    struct change c = {.jobs = j, .id = task->id};
    struct err err;
    enum status st =
        txn_run(j->o.space, (struct txn_work){release_lease, &c, .idempotent = true}, &how, &err);

    if (st != ST_OK && st != ST_NOTFOUND) /* until its lease passes */
        log_event(j->o.log, LOG_DEBUG, "job.kept", "job=%llu", (unsigned long long)task->id);
}

static void free_tasks(struct jobs *j)
{
    for (struct job_task *task; (task = j->tasks) != NULL;) {
        j->tasks = task->next;
        job_task_stop(task);
        job_task_free(task);
    }
}

void jobs_run(struct jobs *j)
{
    memory_pool_attach(j->o.memory);
    pthread_mutex_lock(&j->mu);
    j->threaded = true;
    while (j->busy)
        pthread_cond_wait(&j->changed, &j->mu);
    while (!jobs_stopping(j)) {
        uint64_t seen = j->saves;
        struct timespec until;
        int64_t due;

        pthread_mutex_unlock(&j->mu);
        due = jobs_round(j);
        until = cond_deadline(due - mono_now());
        pthread_mutex_lock(&j->mu);
        while (!j->kicked && j->saves == seen && !jobs_stopping(j) && due > mono_now() &&
               pthread_cond_timedwait(&j->changed, &j->mu, &until) == 0)
            continue;
    }
    pthread_mutex_unlock(&j->mu);
    for (struct job_task *task = j->tasks; task != NULL; task = task->next)
        job_task_stop(task);
    for (struct job_task *task = j->tasks; task != NULL; task = task->next)
        give_back(j, task);
    free_tasks(j);
    memory_pool_attach(NULL);
}

void jobs_stop(struct jobs *j)
{
    pthread_mutex_lock(&j->mu);
    __atomic_store_n(&j->stop, true, __ATOMIC_RELAXED);
    pthread_cond_broadcast(&j->changed);
    pthread_mutex_unlock(&j->mu);
    piece_host_stop(j);
}

void jobs_free(struct jobs *j)
{
    if (j == NULL)
        return;
    free_tasks(j);
    piece_host_free(j);
    arena_fini(&j->mem);
    pthread_cond_destroy(&j->changed);
    pthread_mutex_destroy(&j->mu);
    free(j);
}

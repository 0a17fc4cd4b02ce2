/* Those who want a job: make it, wait for it, pause, resume and cancel it. */
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "txn/admin/distance.h"
#include "txn/jobs/job_replace.h"
#include "txn/jobs/jobs_int.h"
#include "txn/run.h"

enum {
    READ_MS = 500,        /* how often a job that another node runs is looked at */
    NAP_MS = 20,          /* how soon a cancelled statement ends */
    READ_WAIT_MS = 1000,  /* for a leader */
    READ_ROUND_TRIPS = 4, /* added to that */
    UNDO_WAIT_MS = 2000   /* a cancelled statement waits that long for its job to clean up */
};

enum status job_create(struct jobs *j, struct txn *t, const struct job_order *order,
                       uint64_t *out_id, struct err *err)
{
    struct tt_interval now = tt_now(j->o.tt);
    struct job job = {.kind = order->kind,
                      .what = order->what,
                      .state = JOB_RUNNING,
                      .args = order->args,
                      .lock_timeout_ns = order->lock_timeout_ns,
                      .waits_for = "",
                      .node = order->unowned ? 0 : j->o.node,
                      .incarnation = order->unowned ? 0 : j->o.incarnation};
    enum status st;

    ASSERT(jobs_kind(j, order->kind) != NULL);
    if (tt_is_void(now))
        return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                       "clock error of node %u is unbounded", j->o.node);
    job.created = now.latest;
    job.lease = now.latest + jobs_lease_ns(j);
    TRY(job_take_id(j->o.space, &job.id, err));
    TRY(job_write(t, &job, err));
    *out_id = job.id;
out:
    return st;
}

enum status job_replace(struct jobs *j, struct txn *t, const struct job_order *order,
                        struct err *err)
{
    struct arena mem;
    struct job *all;
    uint64_t id;
    size_t n;
    enum status st;

    arena_init(&mem, 0);
    TRY(jobs_list(t, TXN_LOCK_SHARED, &mem, &all, &n, err));
    for (size_t i = 0; i < n; i++) {
        struct job *job = &all[i];

        if (job_ended(job) || strcmp(job->kind, order->kind) != 0)
            continue;
        if (job->state != JOB_RUNNING)
            goto out;
        job->state = JOB_DONE;
        job->waits_for = "";
        TRY(jobs_sign(j, job, err));
        TRY(job_write(t, job, err));
    }
    st = job_create(j, t, order, &id, err);
out:
    arena_fini(&mem);
    return st;
}

static bool is_set(const bool *flag)
{
    return flag != NULL && __atomic_load_n(flag, __ATOMIC_RELAXED);
}

static enum status no_such_job(uint64_t id, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "job %llu does not exist",
                   (unsigned long long)id);
}

/* Waiting. */

static enum status get(struct jobs *j, uint64_t id, struct txn_patience how, struct arena *mem,
                       struct job *out, struct err *err)
{
    const struct txn_options opts = {
        .mode = TXN_READ_ONLY, .deadline_mono_ns = how.deadline_mono_ns, .cancel = how.cancel};
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(j->o.space, &opts, &t, err));
    TRY(job_read(t, id, TXN_LOCK_NONE, mem, out, err));
    TRY(txn_answer(t, err));
out:
    txn_free(t);
    return st;
}

enum status job_get(struct jobs *j, uint64_t id, const bool *cancel, struct arena *mem,
                    struct job *out, struct err *err)
{
    return get(j, id, (struct txn_patience){.cancel = cancel}, mem, out, err);
}

static enum status read_job(struct jobs *j, uint64_t id, struct arena *mem, struct job *out,
                            struct err *err)
{
    int64_t wait_ns =
        READ_WAIT_MS * (int64_t)NS_PER_MS + READ_ROUND_TRIPS * txn_farthest_rtt_ns(j->o.space);

    return get(j, id, (struct txn_patience){mono_now() + wait_ns, NULL}, mem, out, err);
}

/* Where no thread runs jobs, those who wait do it. */
static void run_here(struct jobs *j)
{
    pthread_mutex_lock(&j->mu);
    if (j->busy || j->threaded) {
        struct timespec until = cond_deadline(NAP_MS * (int64_t)NS_PER_MS);

        (void)pthread_cond_timedwait(&j->changed, &j->mu, &until); /* the caller looks again */
        pthread_mutex_unlock(&j->mu);
        return;
    }
    j->busy = true;
    pthread_mutex_unlock(&j->mu);
    (void)jobs_round(j);
    pthread_mutex_lock(&j->mu);
    j->busy = false;
    pthread_cond_broadcast(&j->changed);
    pthread_mutex_unlock(&j->mu);
}

/* NULL: it is not, as far as the one who waits is concerned. */
static const char *why_over(const struct job_wait *how)
{
    if (is_set(how->cancel))
        return "canceling statement due to user request";
    if (how->deadline_mono_ns != 0 && mono_now() >= how->deadline_mono_ns)
        return "canceling statement due to statement timeout";
    return NULL;
}

/* Until this node's runner has news, it is time to look again, or the wait is over. */
static void nap(struct jobs *j, uint64_t seen, const struct job_wait *how)
{
    int64_t end = mono_now() + READ_MS * (int64_t)NS_PER_MS;
    bool threaded;

    pthread_mutex_lock(&j->mu);
    threaded = j->threaded;
    while (threaded && j->saves == seen && !jobs_stopping(j) && why_over(how) == NULL &&
           mono_now() < end) {
        struct timespec until = cond_deadline(NAP_MS * (int64_t)NS_PER_MS);

        (void)pthread_cond_timedwait(&j->changed, &j->mu, &until); /* the loop looks */
    }
    pthread_mutex_unlock(&j->mu);
    if (!threaded)
        run_here(j);
}

static uint64_t saves(struct jobs *j)
{
    uint64_t n;

    pthread_mutex_lock(&j->mu);
    n = j->saves;
    pthread_mutex_unlock(&j->mu);
    return n;
}

/* ST_RETRY: it has not ended. */
static enum status how_it_ended(const struct job *job, struct err *err)
{
    if (!job_ended(job))
        return ST_RETRY;
    if (job->state == JOB_DONE)
        return ST_OK;
    if (job->state == JOB_CANCELLED)
        return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED, "job %llu was cancelled",
                       (unsigned long long)job->id);
    if (err != NULL) {
        *err = job->error;
        err->st = ST_REJECT;
    }
    return ST_REJECT;
}

static enum status stopped(uint64_t id, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_ADMIN_SHUTDOWN,
                   "the server is shutting down; job %llu continues on another node",
                   (unsigned long long)id);
}

/* The statement is over, whatever becomes of the job; but most are undone at once, and nobody then finds traces. */
static enum status give_up(struct jobs *j, uint64_t id, const char *over, struct arena *mem,
                           struct err *err)
{
    int64_t end = mono_now() + UNDO_WAIT_MS * (int64_t)NS_PER_MS;
    struct job job;
    struct err why;
    enum status st = job_ask(j, id, JOB_CANCEL, NULL, &why);

    if (st == ST_REJECT && read_job(j, id, mem, &job, &why) == ST_OK) { /* it came too late */
        if (job.state == JOB_DONE)
            return ST_OK;
        st = job_ended(&job) ? st : ST_RETRY;
    }
    if (st != ST_OK && st != ST_REJECT) {
        (void)err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED, "%s", over);
        return err_hint(err, "Job %llu could not be cancelled and is still running. See SHOW JOBS.",
                        (unsigned long long)id);
    }
    while (st == ST_OK && mono_now() < end && !jobs_stopping(j)) {
        uint64_t seen = saves(j);

        if (read_job(j, id, mem, &job, &why) == ST_OK && job_ended(&job))
            break;
        nap(j, seen, &(struct job_wait){0});
    }
    return err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED, "%s", over);
}

enum status job_wait(struct jobs *j, uint64_t id, const struct job_wait *how, struct err *err)
{
    struct arena mem;
    enum status st = ST_RETRY;

    arena_init(&mem, 0);
    while (st == ST_RETRY) {
        uint64_t seen = saves(j);
        const char *over;
        struct job job;

        arena_reset(&mem);
        st = read_job(j, id, &mem, &job, err);
        if (st == ST_NOTFOUND) {
            st = no_such_job(id, err);
        } else if (st == ST_OK) {
            st = how_it_ended(&job, err);
            if (st == ST_RETRY && how->progress != NULL)
                how->progress(how->arg, &job);
        }
        if (st != ST_RETRY)
            break;
        if (jobs_stopping(j))
            st = stopped(id, err);
        else if (is_set(how->leave) || (how->only_watches && why_over(how) != NULL))
            st = err_set(err, ST_REJECT, SQLSTATE_QUERY_CANCELED,
                         "stopped waiting for job %llu; the job continues", (unsigned long long)id);
        else if ((over = why_over(how)) != NULL)
            st = give_up(j, id, over, &mem, err);
        else
            nap(j, seen, how);
    }
    arena_fini(&mem);
    return st;
}

/* Wishes. */

static enum status not_now(const struct job *job, const char *what, struct err *err)
{
    return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                   "job %llu cannot be %s: it is %s", (unsigned long long)job->id, what,
                   job_state_name(job->state));
}

static enum status change(struct jobs *j, struct job *job, enum job_wish wish, struct err *err)
{
    const struct job_kind *kind = jobs_kind(j, job->kind);

    switch (wish) {
    case JOB_PAUSE:
        if (job->state != JOB_RUNNING)
            return not_now(job, "paused", err);
        job->state = JOB_PAUSED;
        job->node = 0;
        return ST_OK;
    case JOB_RESUME:
        if (job->state != JOB_PAUSED)
            return not_now(job, "resumed", err);
        job->state = JOB_RUNNING;
        return ST_OK;
    case JOB_CANCEL:
        if (job_ended(job))
            return not_now(job, "cancelled", err);
        if (kind != NULL && kind->undo == NULL && kind->run == NULL) {
            (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                          "job %llu cannot be cancelled: it performs required maintenance",
                          (unsigned long long)job->id);
            return err != NULL
                       ? err_hint(err, "Use PAUSE JOB to suspend it and RESUME JOB to continue it.")
                       : ST_REJECT;
        }
        if (kind != NULL && kind->why_irrevocable != NULL && kind->why_irrevocable(job) != NULL)
            return err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                           "job %llu cannot be cancelled: %s", (unsigned long long)job->id,
                           kind->why_irrevocable(job));
        job->state = JOB_CANCELLING;
        job->not_before = 0;
        return ST_OK;
    }
    return ST_REJECT;
}

/* What was read says why not: it must be sure before anybody hears of it. */
static enum status refuse(struct txn *t, enum status st, struct err *err)
{
    struct err why;

    if (st != ST_REJECT || txn_answer(t, &why) == ST_OK)
        return st;
    if (err != NULL)
        *err = why;
    return why.st;
}

struct asking {
    struct jobs *jobs;
    uint64_t id;
    enum job_wish wish;
    int64_t lock_timeout_ns;
};

static enum status ask(struct txn *t, void *arg, struct err *err)
{
    const struct asking *a = arg;
    struct arena mem;
    struct job job;
    enum status st;

    arena_init(&mem, 0);
    txn_set_lock_timeout(t, a->lock_timeout_ns);
    if (a->wish != JOB_RESUME)
        txn_frees_room(t);
    st = job_read(t, a->id, TXN_LOCK_EXCLUSIVE, &mem, &job, err);
    if (st == ST_NOTFOUND)
        st = no_such_job(a->id, err);
    TRY(refuse(t, st, err));
    if (a->wish == JOB_CANCEL && job.state == JOB_CANCELLING)
        goto out;
    TRY(refuse(t, change(a->jobs, &job, a->wish, err), err));
    TRY(job_write(t, &job, err));
out:
    arena_fini(&mem);
    return st;
}

enum status job_ask(struct jobs *j, uint64_t id, enum job_wish wish, const struct job_patience *how,
                    struct err *err)
{
    const struct job_patience p = how != NULL ? *how : (struct job_patience){0};
    struct asking a = {j, id, wish, p.lock_timeout_ns};
    enum status st = txn_run(j->o.space, (struct txn_work){ask, .arg = &a},
                             &(struct txn_patience){p.deadline_mono_ns, p.cancel}, err);

    if (st == ST_OK)
        jobs_kick(j);
    return st;
}

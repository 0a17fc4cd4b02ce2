/* The runner: looks for jobs, and does a slice of each that it has. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/check.h"
#include "base/clock.h"
#include "txn/admin/distance.h"
#include "txn/jobs/jobs_int.h"

enum {
    BACKOFF_MS = 2, /* doubled with each failure in a row */
    BACKOFF_MAX_MS = 1000,
    LEASE_ROUND_TRIPS = 120, /* a slice has a quarter of them, and may commit a schema change */
    RELEASE_MS = 500         /* for giving jobs back when the node stops */
};

struct jobs *jobs_new(const struct jobs_options *opts)
{
    struct jobs *j = xcalloc(1, sizeof *j);
    pthread_condattr_t attr;

    j->o = *opts;
    if (j->o.lease_ns == 0)
        j->o.lease_ns = JOBS_LEASE_MS * (int64_t)NS_PER_MS;
    if (j->o.look_ns == 0)
        j->o.look_ns = JOBS_LOOK_MS * (int64_t)NS_PER_MS;
    pthread_mutex_init(&j->mu, NULL);
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&j->wake, &attr);
    pthread_cond_init(&j->changed, &attr);
    pthread_condattr_destroy(&attr);
    return j;
}

int64_t jobs_lease_ns(const struct jobs *j)
{
    int64_t distant_ns = LEASE_ROUND_TRIPS * txn_farthest_rtt_ns(j->o.space);

    return distant_ns > j->o.lease_ns ? distant_ns : j->o.lease_ns;
}

void jobs_register(struct jobs *j, const struct job_kind *kind)
{
    ASSERT(j->n_kinds < JOBS_KINDS_MAX && jobs_kind(j, kind->name) == NULL);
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
    pthread_cond_signal(&j->wake);
    pthread_mutex_unlock(&j->mu);
}

/* A slice's transaction. */

enum status job_begin(struct job_slice *s, struct txn **out, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_WRITE,
                               .age = s->age,
                               .deadline_mono_ns = s->deadline_mono_ns,
                               .cancel = s->stop};
    enum status st = txn_begin(s->jobs->o.space, &opts, out, err);

    if (st != ST_OK)
        return st;
    txn_set_lock_timeout(*out, s->lock_timeout_ns);
    if (s->job.state != JOB_RUNNING) /* it is being undone */
        txn_frees_room(*out);
    s->age = txn_id_of(*out).start;
    return ST_OK;
}

/* Whose the job is from now on. */
static enum status sign(struct jobs *j, struct job *job, struct err *err)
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

enum status job_save(struct job_slice *s, struct txn *t, struct err *err)
{
    struct buf key = {0};
    struct bytes stands;
    enum status st;

    job_key(&key, s->job.id);
    st = txn_get(t, buf_bytes(&key), TXN_LOCK_EXCLUSIVE, s->mem, &stands, NULL, err);
    if (st == ST_NOTFOUND || (st == ST_OK && !bytes_eq(stands, buf_bytes(&s->row)))) {
        s->lost = true;
        st = err_set(
            err, ST_RETRY, SQLSTATE_SERIALIZATION_FAILURE,
            "could not serialize access: job %llu was changed or taken over by another node",
            (unsigned long long)s->job.id);
    }
    TRY(st);
    TRY(sign(s->jobs, &s->job, err));
    job_encode(&s->next, &s->job);
    TRY(txn_put(t, buf_bytes(&key), buf_bytes(&s->next), err));
out:
    buf_fini(&key);
    return st;
}

/* Only the row. */
static enum status save_alone(void *arg, struct job_slice *s, struct err *err)
{
    struct txn *t = NULL;
    enum status st;

    (void)arg;
    TRY(job_begin(s, &t, err));
    txn_frees_room(
        t); /* the job may: it must not be lost, and people want to know what it waits for */
    TRY(job_save(s, t, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    return st;
}

/* Jobs at hand. */

/* The job as its row has it: what a slice that came to nothing has changed is forgotten. */
static enum status restore(struct held *h, struct err *err)
{
    uint64_t id = h->s.job.id;
    enum status st;

    arena_reset(&h->mem);
    st = job_decode(buf_bytes(&h->s.row), &h->mem, &h->s.job, err);
    h->s.job.id = id;
    buf_reset(&h->s.next);
    return st;
}

static struct held *hold(struct jobs *j, const struct job *job)
{
    struct held *h = xcalloc(1, sizeof *h);
    struct held **at = &j->held;

    arena_init(&h->mem, 0);
    h->s.mem = &h->mem;
    h->s.jobs = j;
    h->s.stop = &j->stop;
    h->s.job.id = job->id;
    job_encode(&h->s.row, job);
    h->saved_mono = mono_now();
    while (*at != NULL)
        at = &(*at)->next;
    *at = h;
    return h;
}

static void let_go(struct jobs *j, struct held *h)
{
    struct held **at = &j->held;

    while (*at != h)
        at = &(*at)->next;
    *at = h->next;
    job_task_detach(j, h);
    buf_fini(&h->s.row);
    buf_fini(&h->s.next);
    arena_fini(&h->mem);
    free(h);
    jobs_note_saved(j);
}

static bool is_mine(const struct jobs *j, const struct job *job)
{
    return job->node == j->o.node && job->incarnation == j->o.incarnation;
}

static bool is_work(const struct job *job)
{
    return job->state == JOB_RUNNING || job->state == JOB_CANCELLING;
}

/* What stands in the row now? False: it is no job of ours any more, or cannot be read. */
static enum status look_again(struct jobs *j, struct held *h, bool *out_ours, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY, .cancel = &j->stop};
    struct txn *t = NULL;
    struct bytes row;
    struct job job;
    enum status st;

    arena_reset(&h->mem);
    TRY(txn_begin(j->o.space, &opts, &t, err));
    st = job_read(t, h->s.job.id, TXN_LOCK_NONE, &h->mem, &job, &row, err);
    *out_ours = st == ST_OK && is_mine(j, &job) && is_work(&job);
    if (st == ST_NOTFOUND)
        st = ST_OK;
    if (st == ST_OK && *out_ours) {
        buf_assign(&h->s.row, row);
        h->s.lost = false;
    }
out:
    txn_free(t);
    return st;
}

/* It may succeed later. A step that exceeds its memory budget would do so again. */
bool jobs_is_transient(enum status st, const struct err *err)
{
    return st == ST_RETRY || st == ST_ABORT || st == ST_UNKNOWN ||
           (st == ST_REJECT && strncmp(err->sqlstate, "53", 2) == 0 &&
            strcmp(err->sqlstate, SQLSTATE_OUT_OF_MEMORY) != 0);
}

/* How long the next slice may wait for a lock: others have their turn meanwhile, and the job may not have all day. */
static int64_t lock_timeout(const struct jobs *j, const struct held *h)
{
    int64_t ns = jobs_lease_ns(j) / 8, left;

    if (h->s.job.lock_timeout_ns == 0)
        return ns;
    left = h->s.job.lock_timeout_ns - (h->blocked_mono == 0 ? 0 : mono_now() - h->blocked_mono);
    if (left < NS_PER_MS)
        left = NS_PER_MS;
    return left < ns ? left : ns;
}

/* A slice has ended with st. True: others have held a lock that it needs, and the job may go on waiting. */
static bool waits_for_lock(struct held *h, enum status st, struct err *err)
{
    int64_t now = mono_now();

    if (st != ST_REJECT || strcmp(err->sqlstate, SQLSTATE_LOCK_NOT_AVAILABLE) != 0) {
        if (st != ST_RETRY) /* it may have had no time to come to its lock */
            h->blocked_mono = 0;
        return false;
    }
    if (h->blocked_mono == 0)
        h->blocked_mono = now - h->s.lock_timeout_ns;
    if (h->s.job.lock_timeout_ns != 0 && now - h->blocked_mono >= h->s.job.lock_timeout_ns)
        return false;
    (void)err_set(err, ST_RETRY, SQLSTATE_LOCK_NOT_AVAILABLE,
                  "another transaction holds a lock that the job needs");
    return true;
}

static enum status undo(struct held *h, const struct job_kind *kind, enum job_state end,
                        const struct err *why, struct err *err)
{
    struct err cause;
    enum status st;

    if (why != NULL)
        cause = *why;
    TRY(restore(h, err));
    h->s.deadline_mono_ns = mono_now() + jobs_lease_ns(h->s.jobs) / 4;
    h->s.lock_timeout_ns = 0;
    h->s.job.state = end;
    h->s.job.waits_for = "";
    if (why != NULL)
        h->s.job.error = cause;
    st = kind->undo != NULL ? kind->undo(kind->arg, &h->s, err) : save_alone(NULL, &h->s, err);
out:
    return st;
}

static enum status do_slice(struct jobs *j, struct held *h, struct err *err)
{
    const struct job_kind *kind;
    struct err why;
    enum status st;

    TRY(restore(h, err));
    kind = jobs_kind(j, h->s.job.kind);
    ASSERT(kind != NULL);
    h->s.now = tt_now(j->o.tt).latest; /* void: it cannot be saved */
    h->s.deadline_mono_ns = mono_now() + jobs_lease_ns(j) / 4;
    h->s.lock_timeout_ns = lock_timeout(j, h);
    h->s.job.waits_for = "";
    h->s.job.not_before = 0;
    if (kind->changes_data && j->gate.fn != NULL)
        TRY(j->gate.fn(j->gate.arg, &(struct txn_patience){h->s.deadline_mono_ns, &j->stop}, err));
    if (h->s.job.state == JOB_CANCELLING)
        return undo(h, kind, JOB_CANCELLED, NULL, err);
    err_clear(err);
    st = kind->step(kind->arg, &h->s, err);
    if (waits_for_lock(h, st, err))
        return ST_RETRY;
    if (st == ST_OK || jobs_is_transient(st, err) || h->s.lost || jobs_stopping(j))
        return st;
    why = *err;
    return undo(h, kind, JOB_FAILED, &why, err);
out:
    return st;
}

/* The message of a data exception (class 22) may quote a row's value, which must not be logged. */
static void log_end(struct jobs *j, const struct job *job)
{
    bool quotes_data = strncmp(job->error.sqlstate, "22", 2) == 0;

    log_event(j->o.log, job->state == JOB_FAILED ? LOG_WARN : LOG_INFO, "job.ended",
              "job=%llu kind=\"%s\" what=\"%s\" state=%s done=%llu error=\"%s\"",
              (unsigned long long)job->id, job->kind, job->what, job_state_name(job->state),
              (unsigned long long)job->n_done,
              quotes_data ? sqlstate_name(job->error.sqlstate) : job->error.msg);
}

/* The slice is in the key space. */
static void succeeded(struct jobs *j, struct held *h)
{
    struct buf was = h->s.row;

    ASSERT(h->s.next.len > 0); /* a slice that succeeds has saved */
    h->s.row = h->s.next;
    h->s.next = was;
    h->s.age = 0;
    h->fails = 0;
    h->due_mono = h->pause_ns == 0 ? 0 : mono_now() + h->pause_ns;
    h->saved_mono = mono_now();
    if (job_ended(&h->s.job))
        log_end(j, &h->s.job);
    if (!is_mine(j, &h->s.job)) {
        if (h->s.job.not_before != 0)
            j->look_mono = 0; /* to learn when it is due */
        let_go(j, h);
    }
}

/* Nothing was done, or nobody knows. Others must not believe that this node is dead, and people want to know. */
static void failed(struct jobs *j, struct held *h, enum status st, const struct err *why)
{
    int64_t pause = (int64_t)BACKOFF_MS << (h->fails < 9 ? h->fails : 9);
    struct err err;

    h->s.lost |= st == ST_UNKNOWN;
    h->fails++;
    h->due_mono =
        mono_now() + (pause > BACKOFF_MAX_MS ? BACKOFF_MAX_MS : pause) * (int64_t)NS_PER_MS;
    if (h->blocked_mono != 0 && h->s.job.lock_timeout_ns != 0 &&
        h->blocked_mono + h->s.job.lock_timeout_ns < h->due_mono)
        h->due_mono = h->blocked_mono + h->s.job.lock_timeout_ns;
    (void)snprintf(h->why, sizeof h->why, "%.*s", (int)sizeof h->why - 1, why->msg);
    if (h->s.lost || mono_now() - h->saved_mono < jobs_lease_ns(j) / 3 || restore(h, &err) != ST_OK)
        return;
    h->s.job.waits_for = h->why;
    h->s.deadline_mono_ns = mono_now() + jobs_lease_ns(j) / 4;
    st = save_alone(NULL, &h->s, &err);
    if (st == ST_OK) {
        struct buf was = h->s.row;

        h->s.row = h->s.next;
        h->s.next = was;
        h->saved_mono = mono_now();
    }
    h->s.lost |= st == ST_UNKNOWN;
}

static void work_on(struct jobs *j, struct held *h)
{
    struct err err;
    bool ours = true;
    enum status st = ST_OK;

    err_clear(&err);
    if (h->s.lost) {
        st = look_again(j, h, &ours, &err);
        if (st == ST_OK && !ours) {
            let_go(j, h);
            return;
        }
    }
    if (st == ST_OK)
        st = do_slice(j, h, &err);
    if (st == ST_OK)
        succeeded(j, h);
    else
        failed(j, h, st, &err);
}

/* Looking for jobs. */

static struct held *find_held(struct jobs *j, uint64_t id)
{
    struct held *h = j->held;

    while (h != NULL && h->s.job.id != id)
        h = h->next;
    return h;
}

/* Nobody else runs it: its node is silent, has started anew, or there is none. */
static bool is_free(const struct jobs *j, const struct job *job, struct tt_interval now)
{
    return job->node == 0 || job->node == j->o.node || tt_passed(now, job->lease);
}

static bool may_take(const struct jobs *j, const struct job *job)
{
    const struct job_kind *kind = jobs_kind(j, job->kind);

    return job->state == JOB_CANCELLING || kind->may_take == NULL || kind->may_take(kind->arg, job);
}

static void take_over(struct jobs *j, const struct job *job)
{
    struct held *h = hold(j, job);
    struct err err;
    enum status st;

    h->s.deadline_mono_ns = mono_now() + jobs_lease_ns(j) / 4;
    TRY(restore(h, &err));
    h->s.job.not_before = 0;
    TRY(save_alone(NULL, &h->s, &err));
    log_event(j->o.log, LOG_INFO, "job.taken", "job=%llu kind=\"%s\" what=\"%s\" from=%u",
              (unsigned long long)job->id, job->kind, job->what, job->node);
    succeeded(j, h);
    return;
out:
    (void)st; /* another node was faster; if not, the next look finds it */
    let_go(j, h);
}

static void consider(struct jobs *j, const struct job *job, struct tt_interval now)
{
    struct held *h = find_held(j, job->id);
    struct buf row = {0};

    if (h != NULL) { /* somebody may have changed it */
        job_encode(&row, job);
        h->s.lost |= !bytes_eq(buf_bytes(&row), buf_bytes(&h->s.row));
        if (h->s.lost)
            h->due_mono = 0;
        buf_fini(&row);
        return;
    }
    if (!is_work(job) || jobs_kind(j, job->kind) == NULL)
        return;
    if (job->not_before > now.latest && job->state != JOB_CANCELLING) {
        int64_t due = mono_now() + (job->not_before - now.latest);

        if (due < j->look_mono)
            j->look_mono = due;
        return;
    }
    if (is_mine(j, job))
        (void)hold(j, job);
    else if (is_free(j, job, now) && may_take(j, job))
        take_over(j, job);
}

/* The oldest ended jobs are forgotten. */
static void forget_old(struct jobs *j, const struct job *jobs, size_t n, size_t n_ended)
{
    struct txn_options opts = {.mode = TXN_READ_WRITE, .cancel = &j->stop};
    struct txn *t = NULL;
    struct buf key = {0};
    struct err err;
    enum status st;

    if (n_ended <= JOBS_ENDED_MAX + JOBS_ENDED_MAX / 4)
        return;
    TRY(txn_begin(j->o.space, &opts, &t, &err));
    for (size_t i = 0; i < n && n_ended > JOBS_ENDED_MAX; i++) {
        if (!job_ended(&jobs[i]))
            continue;
        n_ended--;
        job_key(&key, jobs[i].id);
        TRY(txn_delete(t, buf_bytes(&key), &err));
    }
    TRY(txn_commit_wait(t, NULL, &err));
out:
    (void)st; /* the next look tries again */
    txn_free(t);
    buf_fini(&key);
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
static void make_wanted(struct jobs *j, const struct job_kind *kind)
{
    struct txn_options opts = {.mode = TXN_READ_WRITE, .cancel = &j->stop};
    struct txn *t = NULL;
    struct arena mem;
    struct job *jobs;
    size_t n;
    uint64_t id;
    struct err err;
    enum status st;

    arena_init(&mem, 0);
    TRY(txn_begin(j->o.space, &opts, &t, &err));
    txn_frees_room(t); /* as the work itself may */
    TRY(jobs_list(t, TXN_LOCK_SHARED, &mem, &jobs, &n, &err));
    if (!has_active(jobs, n, kind->name)) {
        TRY(job_create(j, t, &(struct job_order){.kind = kind->name, .what = kind->wanted_what},
                       &id, &err));
        TRY(txn_commit_wait(t, NULL, &err));
        j->look_mono = 0;
    }
out:
    (void)st; /* the next look tries again */
    txn_free(t);
    arena_fini(&mem);
}

static void look(struct jobs *j)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY, .cancel = &j->stop};
    struct tt_interval now = tt_now(j->o.tt);
    bool wanted[JOBS_KINDS_MAX] = {false};
    struct txn *t = NULL;
    struct arena mem;
    struct job *jobs;
    size_t n, n_ended = 0;
    struct err err;
    enum status st;

    arena_init(&mem, 0);
    TRY(txn_begin(j->o.space, &opts, &t, &err));
    TRY(jobs_list(t, TXN_LOCK_NONE, &mem, &jobs, &n, &err));
    for (size_t i = 0; i < j->n_kinds; i++) {
        const struct job_kind *kind = &j->kinds[i];

        if (kind->wanted != NULL && !has_active(jobs, n, kind->name))
            TRY(kind->wanted(kind->arg, t, &wanted[i], &err));
    }
    for (size_t i = 0; i < n; i++) {
        n_ended += job_ended(&jobs[i]);
        if (!tt_is_void(now))
            consider(j, &jobs[i], now);
    }
    forget_old(j, jobs, n, n_ended);
    for (size_t i = 0; i < j->n_kinds; i++) {
        if (wanted[i])
            make_wanted(j, &j->kinds[i]);
    }
out:
    if (st != ST_OK && !jobs_stopping(j))
        log_event(j->o.log, LOG_DEBUG, "job.unseen", "error=\"%s\"", err.msg);
    txn_free(t);
    arena_fini(&mem);
}

int64_t jobs_round(struct jobs *j)
{
    struct held *next;
    int64_t due, now;
    bool kicked;

    pthread_mutex_lock(&j->mu);
    kicked = j->kicked;
    j->kicked = false;
    pthread_mutex_unlock(&j->mu);
    if (kicked || mono_now() >= j->look_mono) {
        j->look_mono = mono_now() + j->o.look_ns;
        look(j);
    }
    now = mono_now();
    for (struct held *h = j->held; h != NULL && !jobs_stopping(j); h = next) {
        next = h->next;
        if (job_task_has_news(h) || h->due_mono <= now)
            work_on(j, h);
    }
    due = j->look_mono;
    for (const struct held *h = j->held; h != NULL; h = h->next)
        due = h->due_mono < due ? h->due_mono : due;
    return due;
}

/* So that another node need not wait for the leases to pass. */
static void give_back(struct jobs *j)
{
    struct err err;

    while (j->held != NULL) {
        struct held *h = j->held;
        struct txn *t = NULL;
        bool ours;

        h->s.stop = NULL;
        h->s.deadline_mono_ns = mono_now() + RELEASE_MS * (int64_t)NS_PER_MS;
        ours = !h->s.lost && restore(h, &err) == ST_OK && job_begin(&h->s, &t, &err) == ST_OK &&
               job_save(&h->s, t, &err) == ST_OK;
        if (ours)
            txn_frees_room(t);
        h->s.job.node = 0;
        if (!ours || job_write(t, &h->s.job, &err) != ST_OK ||
            txn_commit_wait(t, NULL, &err) != ST_OK)
            log_event(j->o.log, LOG_DEBUG, "job.kept", "job=%llu", /* until its lease passes */
                      (unsigned long long)h->s.job.id);
        txn_free(t);
        let_go(j, h);
    }
}

void jobs_run(struct jobs *j)
{
    pthread_mutex_lock(&j->mu);
    j->threaded = true;
    pthread_mutex_unlock(&j->mu);
    while (!jobs_stopping(j)) {
        int64_t due = jobs_round(j);
        struct timespec until = cond_deadline(due - mono_now());

        pthread_mutex_lock(&j->mu);
        while (!j->kicked && !jobs_stopping(j) && due > mono_now() &&
               pthread_cond_timedwait(&j->wake, &j->mu, &until) == 0)
            ;
        pthread_mutex_unlock(&j->mu);
    }
    give_back(j);
    job_tasks_join(j);
}

void jobs_stop(struct jobs *j)
{
    pthread_mutex_lock(&j->mu);
    __atomic_store_n(&j->stop, true, __ATOMIC_RELAXED);
    pthread_cond_broadcast(&j->wake);
    pthread_cond_broadcast(&j->changed);
    pthread_mutex_unlock(&j->mu);
}

void jobs_free(struct jobs *j)
{
    if (j == NULL)
        return;
    while (j->held != NULL)
        let_go(j, j->held);
    job_tasks_join(j);
    pthread_cond_destroy(&j->wake);
    pthread_cond_destroy(&j->changed);
    pthread_mutex_destroy(&j->mu);
    free(j);
}

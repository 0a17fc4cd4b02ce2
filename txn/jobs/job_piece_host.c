/* The pieces that a node runs for the jobs of any node. */
#include <stdlib.h>

#include "base/admission.h"
#include "base/check.h"
#include "base/clock.h"
#include "base/cond.h"
#include "base/rpc_types.h"
#include "txn/admin/distance.h"
#include "txn/admin/version.h"
#include "txn/jobs/job_pieces_int.h"

enum {
    PIECES_MAX = 256, /* running on a node, and so the requests that it serves */
    LEASE_S = 10,     /* of a piece, from its last assignment */
    CANCEL_POLL_MS = 20,
    /* Across such a distance a piece mostly waits for its commits, so more run at once. */
    DISTANT_FACTOR = 4
};

/* One task's direction of a job. */
struct run_id {
    node_id node;
    uint64_t number;
};

struct job_piece {
    /* Constant. */
    struct job_task *task; /* owned */
    struct run_id run;
    uint64_t id;
    struct arena mem; /* of the next two */
    struct key_span span;
    struct bytes final_at;

    /* Guarded by the host's mutex. */
    struct buf row;     /* as of its last slice that has committed or failed for good */
    int64_t until_mono; /* 0: it is no longer assigned, and is freed when it is over */
};

struct piece_host {
    struct job_rpc *rpc; /* owned */
    pthread_mutex_t mu;  /* taken before the mutex of a task; guards what follows */
    pthread_cond_t piece_ended;
    ARRAY_OF(struct job_piece *)
};

struct assigned {
    uint64_t id;
    struct key_span span;
    struct bytes at;
    uint64_t n_done;
};

struct assignment {
    struct run_id run;
    struct job job;
    struct bytes final_at;
    ARRAY_OF(struct assigned)
};

/* A piece's task */

const struct key_span *job_piece_span(const struct job_slice *s)
{
    return s->task->piece != NULL ? &s->task->piece->span : NULL;
}

bool piece_publish(struct job_task *task)
{
    struct piece_host *h = task->jobs->piece_host;
    const struct job *job = &task->s.job;
    bool is_done = bytes_starts(job->at, task->piece->final_at);

    pthread_mutex_lock(&h->mu);
    buf_assign(&task->piece->row, buf_bytes(&task->next_row));
    pthread_mutex_unlock(&h->mu);
    job_task_set_status(task, job->waits_for);
    if (is_done)
        log_event(task->jobs->o.log, job->n_done > 0 ? LOG_INFO : LOG_DEBUG, "job.piece_ended",
                  "job=%llu done=%llu", (unsigned long long)job->id,
                  (unsigned long long)job->n_done);
    return !is_done && !job_ended(job);
}

void piece_note_over(struct job_task *task)
{
    struct piece_host *h = task->jobs->piece_host;

    pthread_mutex_lock(&h->mu);
    atomic_store(&task->over, true);
    pthread_cond_broadcast(&h->piece_ended);
    pthread_mutex_unlock(&h->mu);
}

/* Starting and ending */

static bool is_of_run(const struct job_piece *p, struct run_id run)
{
    return p->run.node == run.node && p->run.number == run.number && p->until_mono != 0;
}

static void free_piece(struct job_piece *p)
{
    job_task_free(p->task);
    buf_fini(&p->row);
    arena_fini(&p->mem);
    free(p);
}

static void dismiss_locked(struct job_piece *p)
{
    p->until_mono = 0;
    job_task_stop(p->task);
}

/* Removes a piece that is dismissed and over, or returns NULL. */
static struct job_piece *take_ended(struct piece_host *h)
{
    struct job_piece *ended = NULL;
    int64_t now = mono_now();

    pthread_mutex_lock(&h->mu);
    for (size_t i = 0; i < h->n && ended == NULL; i++) {
        struct job_piece *p = h->items[i];

        if (p->until_mono > now)
            continue;
        dismiss_locked(p);
        if (atomic_load(&p->task->over)) {
            ended = p;
            ARRAY_REMOVE(h, i);
        }
    }
    pthread_mutex_unlock(&h->mu);
    return ended;
}

void piece_host_round(struct jobs *j)
{
    for (struct job_piece *p; j->piece_host != NULL && (p = take_ended(j->piece_host)) != NULL;)
        free_piece(p);
}

/* A job always gets its first piece, so that one whose rows are slow or locked delays no other. */
static bool has_room_locked(const struct jobs *j, const struct assignment *a)
{
    const size_t own_max = jobs_kind(j, a->job.kind)->tasks_max;
    const struct piece_host *h = j->piece_host;
    size_t limit = (admission_count_cpus() + 1) / 2, n_all = 0, n_own = 0;

    if (txn_farthest_rtt_ns(j->o.space) >= TXN_DISTANT_NS)
        limit *= DISTANT_FACTOR;
    for (size_t i = 0; i < h->n; i++) {
        bool runs = !atomic_load(&h->items[i]->task->over);

        n_all += runs;
        n_own += runs && is_of_run(h->items[i], a->run);
    }
    if (own_max != 0 && n_own >= own_max)
        return false;
    return n_all < PIECES_MAX && (n_own == 0 || n_all < limit);
}

/* A piece that gets no thread is started by a later assignment. */
static void start_locked(struct jobs *j, const struct assignment *a, const struct assigned *x)
{
    struct job_piece *p = xcalloc(1, sizeof *p);
    struct job job = a->job;

    job.at = x->at;
    job.n_done = x->n_done;
    job.node = j->o.node;
    job.incarnation = j->o.incarnation;
    *p = (struct job_piece){.task = job_task_new(j, &job),
                            .run = a->run,
                            .id = x->id,
                            .until_mono = mono_now() + LEASE_S * (int64_t)NS_PER_S};
    arena_init(&p->mem, 0);
    p->span = key_span_copy(&p->mem, x->span);
    p->final_at = arena_copy(&p->mem, a->final_at);
    job_encode(&p->row, &job);
    p->task->piece = p;
    p->task->has_thread = pthread_create(&p->task->thread, NULL, job_task_thread, p->task) == 0;
    if (p->task->has_thread)
        *ARRAY_PUSH(j->piece_host) = p;
    else
        free_piece(p);
}

static struct job_piece *find_locked(const struct piece_host *h, struct run_id run, uint64_t id)
{
    for (size_t i = 0; i < h->n; i++)
        if (is_of_run(h->items[i], run) && h->items[i]->id == id)
            return h->items[i];
    return NULL;
}

static void start_assigned_locked(struct jobs *j, const struct assignment *a)
{
    for (size_t i = 0; i < a->n; i++) {
        if (find_locked(j->piece_host, a->run, a->items[i].id) != NULL)
            continue;
        if (!has_room_locked(j, a))
            return;
        start_locked(j, a, &a->items[i]);
    }
}

/* Renews the leases of the run's pieces that are listed, and dismisses the others. */
static void reconcile_locked(struct piece_host *h, const struct assignment *a)
{
    for (size_t i = 0; i < h->n; i++) {
        struct job_piece *p = h->items[i];
        size_t k = 0;

        if (!is_of_run(p, a->run))
            continue;
        while (k < a->n && a->items[k].id != p->id)
            k++;
        if (k < a->n)
            p->until_mono = mono_now() + LEASE_S * (int64_t)NS_PER_S;
        else
            dismiss_locked(p);
    }
}

/* Assignments */

static enum status decode(const struct jobs *j, struct bytes request, struct arena *mem,
                          struct assignment *out, struct err *err)
{
    struct rd in = rd_of(request);
    uint8_t format = rd_u8(&in);
    const struct job_kind *kind;
    uint64_t job_id;
    enum status st;

    out->run.node = rd_u32(&in);
    out->run.number = rd_u64(&in);
    job_id = rd_u64(&in);
    TRY(job_decode(rd_bytes(&in), mem, &out->job, err));
    out->job.id = job_id;
    out->final_at = rd_bytes(&in);
    while (!in.bad && rd_left(&in) > 0) {
        struct assigned *x = ARRAY_PUSH(out);

        x->id = rd_u64(&in);
        x->span = key_span_read(&in);
        x->at = rd_bytes(&in);
        x->n_done = rd_varint(&in);
    }
    kind = jobs_kind(j, out->job.kind);
    if (in.bad || format != ASSIGNMENT_FORMAT || kind == NULL || kind->step == NULL ||
        out->job.state != JOB_RUNNING)
        st = err_set(err, ST_REJECT, SQLSTATE_PROTOCOL_VIOLATION,
                     "malformed assignment of pieces of job %llu", (unsigned long long)job_id);
out:
    return st;
}

static bool has_news_locked(const struct piece_host *h, const struct assignment *a)
{
    for (size_t i = 0; i < h->n; i++)
        if (is_of_run(h->items[i], a->run) && atomic_load(&h->items[i]->task->over))
            return true;
    return a->n == 0;
}

static void report_locked(const struct piece_host *h, struct run_id run, struct buf *out)
{
    for (size_t i = 0; i < h->n; i++) {
        struct job_piece *p = h->items[i];

        if (!is_of_run(p, run))
            continue;
        buf_put_u64(out, p->id);
        buf_put_u8(out, atomic_load(&p->task->over));
        buf_put_bytes(out, buf_bytes(&p->row));
        pthread_mutex_lock(&p->task->mu);
        buf_put_bytes(out, bytes_str(p->task->status));
        pthread_mutex_unlock(&p->task->mu);
    }
}

static void follow(struct jobs *j, struct assignment *a, const bool *cancel, struct buf *out)
{
    int64_t until_mono = mono_now() + PIECE_POLL_MS * (int64_t)NS_PER_MS;
    struct piece_host *h = j->piece_host;

    pthread_mutex_lock(&h->mu);
    reconcile_locked(h, a);
    while (!__atomic_load_n(cancel, __ATOMIC_RELAXED)) {
        struct timespec poll = cond_deadline(CANCEL_POLL_MS * (int64_t)NS_PER_MS);

        start_assigned_locked(j, a);
        if (has_news_locked(h, a) || mono_now() >= until_mono)
            break;
        (void)pthread_cond_timedwait(&h->piece_ended, &h->mu, &poll); /* the loop checks */
    }
    if (__atomic_load_n(cancel, __ATOMIC_RELAXED)) { /* the job's task has ended */
        a->n = 0;
        reconcile_locked(h, a);
    }
    report_locked(h, a->run, out);
    pthread_mutex_unlock(&h->mu);
}

static enum status serve(void *arg, struct bytes request, const bool *cancel, struct buf *out,
                         struct err *err)
{
    struct assignment a = {.n = 0};
    struct jobs *j = arg;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(decode(j, request, &mem, &a, err));
    follow(j, &a, cancel, out);
    piece_host_round(j);
    if (__atomic_load_n(cancel, __ATOMIC_RELAXED))
        st = err_set(err, ST_RETRY, SQLSTATE_ADMIN_SHUTDOWN, "the request was interrupted");
out:
    ARRAY_FINI(&a);
    arena_fini(&mem);
    return st;
}

/* Life */

void jobs_enable_pieces(struct jobs *j, struct rpc *rpc)
{
    struct piece_host *h = xcalloc(1, sizeof *h);

    pthread_mutex_init(&h->mu, NULL);
    cond_init_monotonic(&h->piece_ended);
    j->piece_host = h;
    h->rpc = job_rpc_new(&(struct job_rpc_options){.rpc = rpc,
                                                   .version = txn_cluster_version(j->o.space),
                                                   .feature = "pieces of jobs",
                                                   .thread_name = "mrd-job-pieces",
                                                   .type = JOB_PIECES_RPC,
                                                   .requests_max = PIECES_MAX,
                                                   .serve = serve,
                                                   .arg = j});
}

struct job_rpc *piece_host_rpc(const struct jobs *j)
{
    return j->piece_host->rpc;
}

void piece_host_stop(struct jobs *j)
{
    struct piece_host *h = j->piece_host;
    struct job_piece **all;
    size_t n;

    if (h == NULL)
        return;
    job_rpc_stop(h->rpc);
    pthread_mutex_lock(&h->mu);
    for (size_t i = 0; i < h->n; i++)
        dismiss_locked(h->items[i]);
    all = h->items;
    n = h->n;
    h->items = NULL;
    h->n = h->cap = 0;
    pthread_mutex_unlock(&h->mu);
    for (size_t i = 0; i < n; i++)
        free_piece(all[i]);
    free(all);
}

void piece_host_free(struct jobs *j)
{
    struct piece_host *h = j->piece_host;

    if (h == NULL)
        return;
    piece_host_stop(j);
    job_rpc_free(h->rpc);
    pthread_cond_destroy(&h->piece_ended);
    pthread_mutex_destroy(&h->mu);
    free(h);
}

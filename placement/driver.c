/* The driver: jobs, and the thread that does their work. The jobs' runner renews what this node drives, and writes down how far it is. */
#include "placement/driver.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "base/fork_join.h"
#include "base/text.h"
#include "placement/driver_int.h"
#include "txn/admin/tablet_list.h"
#include "txn/jobs/jobs_int.h"

enum {
    HOLD_MS = 3000,    /* a job is this node's for so long after its runner has said so */
    BUSY_MS = 20,      /* between two rounds ... */
    IDLE_MS = 200,     /* ... and where nothing is under way */
    CONFIRM_MS = 2000, /* for leaders to answer */
    GAP_LOOKS = 5      /* whoever misses so many looks does not know who was away meanwhile */
};

/* What this node does for a job: the course says what, the driver's thread does it, and the jobs' runner writes down how far it is. */
struct drive {
    struct drive *next; /* guarded by driver.mu, as what follows */
    uint64_t job;
    node_id drains;     /* 0: it keeps the policies */
    int64_t until_mono; /* then the job is no longer this node's */
    struct course_progress progress;
    bool over;
    /* J7: the drained node is told to leave only after the job's row says so. */
    bool is_leaving, may_leave;
    char waits_for[MOVES_TEXT_MAX];

    /* Of the driver's thread. */
    struct course course;
    struct fork_join *pushers; /* owned; has threads for batches of n_pushers moves */
    size_t n_pushers;
    bool has_logged_wait;
    char logged_wait[MOVES_TEXT_MAX];
    tstamp schema; /* under this version of it the plan is known to be good */
};

static bool is_stopping(const struct driver *d)
{
    return __atomic_load_n(&d->stop, __ATOMIC_RELAXED);
}

/* The side of the jobs */

enum { PROGRESS_FORMAT = 1 }; /* of job.at */

/* Earlier releases ignore the last byte. */
static struct bytes put_progress(struct arena *mem, const struct drive *r)
{
    const struct course_progress *p = &r->progress;
    struct buf out = {0};

    buf_put_u8(&out, PROGRESS_FORMAT);
    buf_put_varint(&out, p->n_left);
    buf_put_varint(&out, (uint64_t)p->copied);
    buf_put_varint(&out, (uint64_t)p->to_copy);
    if (r->is_leaving)
        buf_put_u8(&out, 1);
    return buf_finish_bytes(&out, mem);
}

static bool read_progress(const struct job *job, struct course_progress *out, bool *out_is_leaving)
{
    struct rd r = rd_of(job->at);
    uint8_t format = rd_u8(&r);

    *out = (struct course_progress){.n_done = job->n_done};
    *out_is_leaving = false;
    if ((strcmp(job->kind, DRIVER_DRAIN) != 0 && strcmp(job->kind, DRIVER_PLACEMENT) != 0) ||
        format != PROGRESS_FORMAT)
        return false;
    out->n_left = rd_varint(&r);
    out->copied = (int64_t)rd_varint(&r);
    out->to_copy = (int64_t)rd_varint(&r);
    *out_is_leaving = !r.bad && rd_left(&r) > 0;
    return !r.bad;
}

bool driver_progress(const struct job *job, struct course_progress *out)
{
    bool is_leaving;

    return read_progress(job, out, &is_leaving);
}

/* A cancellation could no longer keep the node in the cluster. */
static const char *why_irrevocable(const struct job *job)
{
    struct course_progress progress;
    bool is_leaving;

    (void)read_progress(job, &progress, &is_leaving);
    return is_leaving ? "the node is already leaving the cluster" : NULL;
}

static struct drive *find_drive(struct driver *d, uint64_t job)
{
    struct drive *r = d->drives;

    while (r != NULL && r->job != job)
        r = r->next;
    return r;
}

static struct drive *drive_of(struct driver *d, const struct job *job)
{
    struct drive *r = find_drive(d, job->id);
    struct rd args = rd_of(job->args);
    node_id drains = strcmp(job->kind, DRIVER_DRAIN) == 0 ? (node_id)rd_varint(&args) : 0;

    if (r != NULL)
        return r;
    r = xcalloc(1, sizeof *r);
    *r = (struct drive){.next = d->drives, .job = job->id, .drains = drains};
    (void)read_progress(job, &r->progress, &r->is_leaving); /* else there was no plan yet */
    course_init(&r->course, drains, &r->progress);
    d->drives = r;
    d->wanted &= drains != 0;
    return r;
}

static enum status save(void *arg, struct job_slice *s, struct err *err)
{
    (void)arg;
    return job_save_alone(s, err);
}

/* Once the lease in the row has passed another node may drive, whatever the runner here believes. */
static int64_t hold_until(const struct job_slice *s)
{
    int64_t left = s->job.lease - s->now, hold = HOLD_MS * (int64_t)NS_PER_MS;

    return mono_now() + (left < hold ? left : hold);
}

static enum status step(void *arg, struct job_slice *s, struct err *err)
{
    struct driver *d = arg;
    struct drive *r;
    struct bytes at;
    bool news;

    pthread_mutex_lock(&d->mu);
    r = drive_of(d, &s->job);
    r->until_mono = hold_until(s);
    r->may_leave = r->is_leaving && why_irrevocable(&s->job) != NULL;
    at = put_progress(s->mem, r);
    news = r->over || r->progress.n_done != s->job.n_done || !bytes_eq(at, s->job.at);
    s->job.n_done = r->progress.n_done;
    s->job.at = at;
    s->job.waits_for = arena_strdup(s->mem, r->waits_for);
    if (r->over)
        s->job.state = JOB_DONE;
    pthread_mutex_unlock(&d->mu);
    if (!news) /* the runner tells people of it, now and then */
        return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "%s", s->job.waits_for);
    return save(NULL, s, err);
}

static enum status wanted(void *arg, struct txn *t, bool *out, struct err *err)
{
    struct driver *d = arg;

    (void)t;
    (void)err;
    pthread_mutex_lock(&d->mu);
    *out = d->wanted;
    pthread_mutex_unlock(&d->mu);
    return ST_OK;
}

size_t driver_draining(struct driver *d, node_id out[static STORE_NODES_MAX])
{
    size_t n = 0;

    pthread_mutex_lock(&d->mu);
    for (const struct drive *r = d->drives; r != NULL && n < STORE_NODES_MAX; r = r->next)
        if (r->drains != 0 && !r->over)
            out[n++] = r->drains;
    pthread_mutex_unlock(&d->mu);
    return n;
}

/* Life */

struct driver *driver_new(const struct driver_options *opts)
{
    struct driver *d = xcalloc(1, sizeof *d);
    /* Nothing is taken back: where replicas are then, they are good. */
    const struct job_kind placement = {.name = DRIVER_PLACEMENT,
                                       .arg = d,
                                       .step = step,
                                       .undo = save,
                                       .wanted = wanted,
                                       .wanted_what = DRIVER_PLACEMENT_WHAT};
    const struct job_kind drain = {.name = DRIVER_DRAIN,
                                   .arg = d,
                                   .step = step,
                                   .undo = save,
                                   .why_irrevocable = why_irrevocable};

    d->o = *opts;
    pthread_mutex_init(&d->mu, NULL);
    d->settled_mono = mono_now() + opts->balance_after_ns;
    d->absences.gap_ns = GAP_LOOKS * COURSE_LOOK_MS * (int64_t)NS_PER_MS;
    d->m_moves = metrics_counter(opts->metrics, "meridian_placement_steps_total",
                                 "Replica moves and leadership transfers made by this node.");
    d->m_open = metrics_gauge(opts->metrics, "meridian_placement_open_steps",
                              "Replica moves and leadership transfers that this node has started "
                              "and that have not ended.");
    jobs_register(opts->jobs, &placement);
    jobs_register(opts->jobs, &drain);
    return d;
}

void driver_stop(struct driver *d)
{
    __atomic_store_n(&d->stop, true, __ATOMIC_RELAXED);
}

static void free_drive(struct drive *r)
{
    course_fini(&r->course);
    fork_join_free(r->pushers);
    free(r);
}

void driver_free(struct driver *d)
{
    if (d == NULL)
        return;
    while (d->drives != NULL) {
        struct drive *r = d->drives;

        d->drives = r->next;
        free_drive(r);
    }
    pthread_mutex_destroy(&d->mu);
    free(d);
}

/* The side of the work */

static enum status check_tablet_has_left(const struct txn_tablet *t, node_id node, struct err *err)
{
    for (size_t i = 0; i < t->n_replicas; i++)
        if (t->replicas[i] == node)
            return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                           "tablet %llu still has a replica on node %u",
                           (unsigned long long)t->group, node);
    if (t->leader == node) /* no member any more, but its transfer is deferred */
        return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "tablet %llu is still led by node %u",
                       (unsigned long long)t->group, node);
    return ST_OK;
}

/* J7: asks every leader, because a look at the nodes may lack a tablet. Each request has a timeout
 * of its own. A deadline for all of them would never be met by a cluster that is large enough. */
static enum status check_empty(struct driver *d, node_id node, struct err *err)
{
    const struct txn_patience how = {.cancel = &d->stop};
    struct txn_tablets all;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    TRY(txn_tablets_in(d->o.space, (struct key_span){0}, &how, &mem, &all, err));
    for (size_t i = 0; i < all.n; i++)
        TRY(check_tablet_has_left(&all.items[i], node, err));
out:
    arena_fini(&mem);
    return st;
}

enum status driver_schema(struct driver *d, tstamp *out, struct err *err)
{
    const struct txn_patience how = {
        .cancel = &d->stop, .deadline_mono_ns = mono_now() + CONFIRM_MS * (int64_t)NS_PER_MS};
    struct txn_schema_lease lease;
    enum status st;

    TRY(txn_schema_lease(d->o.space, &how, NULL, &lease, err));
    *out = lease.from;
out:
    return st;
}

/* Returns whether the job's row has recorded that the drained node is leaving. */
static bool set_leaving(struct driver *d, struct drive *r, bool is_leaving)
{
    bool is_recorded;

    pthread_mutex_lock(&d->mu);
    r->is_leaving = is_leaving;
    is_recorded = r->may_leave &= is_leaving;
    pthread_mutex_unlock(&d->mu);
    return is_recorded;
}

static void plan(struct driver *d, struct drive *r)
{
    struct course *c = &r->course;
    int64_t begun = thread_cpu_ns();
    struct view v;
    struct err err;

    view_init(&v);
    if (driver_schema(d, &r->schema, &err) != ST_OK ||
        driver_plan(d, c->drains, &v, &err) != ST_OK) {
        course_blind(c, &err);
    } else {
        course_planned(c, mono_now(), &v, thread_cpu_ns() - begun);
        if (c->next != COURSE_CONFIRM && !c->over) /* the node has a replica again */
            (void)set_leaving(d, r, false);
        /* A job that waits plans up to five times a second. */
        if (c->moves.n > 0 || !r->has_logged_wait || strcmp(r->logged_wait, c->waits_for) != 0)
            log_event(d->o.log, LOG_INFO, "placement.plan",
                      "job=%llu steps=%zu tablets=%zu no_room=%zu waits_for=\"%s\"",
                      (unsigned long long)r->job, c->moves.n, v.n, v.plan.n_stuck,
                      c->moves.n > 0 ? "" : c->waits_for);
        r->has_logged_wait = c->moves.n == 0;
        memcpy(r->logged_wait, c->waits_for, sizeof r->logged_wait);
    }
    view_fini(&v);
}

static void look(struct driver *d, struct course *c)
{
    struct view v;
    struct err err;

    if (driver_look(d, c->drains, &v, &err) == ST_OK)
        course_looked(c, &v);
    else
        course_blind(c, &err);
    view_fini(&v);
}

/* J8. ST_ABORT: the plan is out of date. */
static enum status check_plan(struct driver *d, struct drive *r, struct err *err)
{
    struct view v;
    tstamp schema;
    enum status st;

    if (driver_schema(d, &schema, err) != ST_OK)
        return ST_RETRY;
    if (schema == r->schema)
        return ST_OK;
    st = driver_look(d, r->drains, &v, err) == ST_OK ? ST_OK : ST_RETRY;
    if (st == ST_OK && view_hash(&v) != r->course.hash)
        st = err_set(err, ST_ABORT, SQLSTATE_SERIALIZATION_FAILURE,
                     "could not serialize access: the placement plan is being recomputed");
    if (st == ST_OK)
        r->schema = schema;
    view_fini(&v);
    return st;
}

struct planned_batch {
    struct driver *driver;
    tstamp schema;
    struct course_push *pushes;
};

static enum status permit_step(void *arg, tstamp *out_deadline, struct err *err)
{
    const struct planned_batch *batch = arg;

    return driver_permit(batch->driver, batch->schema, out_deadline, err);
}

static void push_one(void *arg, size_t i)
{
    struct planned_batch *batch = arg;
    struct course_push *p = &batch->pushes[i];
    struct driver *d = batch->driver;
    struct move *m = p->move;

    p->st = driver_push(d, m, (struct members_guard){permit_step, batch}, &p->err);
    if (p->st != ST_OK)
        return;
    metric_add(d->m_moves, 1);
    log_event(d->o.log, LOG_INFO, "placement.step", "group=%llu kind=%d out=%u in=%u",
              (unsigned long long)m->group, (int)m->kind, m->out, m->in);
}

/* A push mostly waits for round trips, so each move of the batch gets a thread. */
static void push(struct driver *d, struct drive *r)
{
    struct course *c = &r->course;
    struct err err;
    enum status st = check_plan(d, r, &err);
    struct planned_batch batch = {d, r->schema, c->batch};

    if (r->n_pushers < c->n_batch) {
        fork_join_free(r->pushers);
        r->n_pushers = c->n_batch;
        r->pushers = fork_join_new((unsigned)r->n_pushers - 1, "mrd-placement");
    }
    if (st == ST_OK)
        (void)fork_join_run(r->pushers, push_one, &batch, c->n_batch); /* by whichever thread */
    for (size_t i = 0; i < c->n_batch && st != ST_OK; i++) {
        c->batch[i].st = st;
        c->batch[i].err = err;
    }
    course_pushed(c, mono_now());
}

/* The runner of jobs and the course tell each other what is new. False: the job is no longer this node's. */
static bool exchange(struct driver *d, struct drive *r)
{
    const struct course *c = &r->course;
    bool ours;

    pthread_mutex_lock(&d->mu);
    r->progress = c->progress;
    r->over = c->over;
    memcpy(r->waits_for, c->waits_for, sizeof r->waits_for);
    ours = mono_now() < r->until_mono;
    pthread_mutex_unlock(&d->mu);
    return ours;
}

static void drive(struct driver *d, struct drive *r)
{
    struct course *c = &r->course;
    struct err err;

    while (!is_stopping(d) && exchange(d, r)) {
        switch (course_next(c, mono_now())) {
        case COURSE_PLAN:
            plan(d, r);
            break;
        case COURSE_LOOK:
            look(d, c);
            break;
        case COURSE_PUSH:
            push(d, r);
            break;
        case COURSE_CONFIRM:
            course_confirmed(c, check_empty(d, c->drains, &err), &err);
            break;
        case COURSE_STOP_NODE:
            if (set_leaving(d, r, true))
                d->o.stop_node(d->o.stop_arg, c->drains);
            break;
        case COURSE_REMOVE_NODE:
            if (set_leaving(d, r, true))
                store_remove_node(d->o.store, c->drains);
            break;
        case COURSE_REST:
            return;
        }
    }
}

/* The next one that is this node's; those that are not any more are forgotten. */
static struct drive *next_drive(struct driver *d, const struct drive *after)
{
    struct drive **at = &d->drives, *found = NULL;

    pthread_mutex_lock(&d->mu);
    while (*at != NULL && after != NULL && *at != after)
        at = &(*at)->next;
    if (*at != NULL && after != NULL)
        at = &(*at)->next;
    while (*at != NULL && found == NULL) {
        struct drive *r = *at;

        if (mono_now() < r->until_mono) {
            found = r;
        } else {
            *at = r->next;
            free_drive(r);
        }
    }
    pthread_mutex_unlock(&d->mu);
    return found;
}

/* The node that leads the catalog looks whether policies are kept; if not, a job comes. */
static void look_for_need(struct driver *d)
{
    int64_t used = thread_cpu_ns(), pause = COURSE_LOOK_MS * (int64_t)NS_PER_MS;
    struct moves moves = {.n = 0};
    char why[160];
    bool needed, planned;
    uint32_t fingerprint;
    struct view v;
    struct err err;

    if (d->o.wanted == NULL || mono_now() < d->look_mono ||
        group_leader(store_group(d->o.store, TXN_CATALOG_GROUP)) != d->o.node)
        return;
    fingerprint = driver_fingerprint(d);
    if (driver_is_calm(d, fingerprint)) {
        d->look_mono = mono_now() + pause;
        return;
    }
    d->calm_mono = 0;
    planned = driver_plan(d, 0, &v, &err) == ST_OK;
    if (planned)
        moves_make(&v, &moves);
    else
        pause = COURSE_AGAIN_MS * (int64_t)NS_PER_MS;
    needed = moves.n > 0 || view_blocked(&v, why, sizeof why);
    if (planned && !needed)
        driver_note_calm(d, &v, fingerprint);
    pthread_mutex_lock(&d->mu);
    d->wanted = needed;
    pthread_mutex_unlock(&d->mu);
    if (needed)
        jobs_kick(d->o.jobs); /* it asks whether a job is wanted */
    moves_fini(&moves);
    view_fini(&v);
    used = COURSE_LOOK_SHARE * (thread_cpu_ns() - used);
    pause = pause > used ? pause : used;
    driver_pause_looks(d, fingerprint, pause);
    pthread_mutex_lock(&d->mu);
    d->absences.gap_ns = GAP_LOOKS * pause;
    pthread_mutex_unlock(&d->mu);
}

/* Replicas that this node has no more, and whose keys others want here. */
static void make_way(struct driver *d)
{
    const struct members_wait wait = {
        .deadline_mono_ns = mono_now() + COURSE_AGAIN_MS * (int64_t)NS_PER_MS, .cancel = &d->stop};
    struct err err;

    group_scan_begin(&d->way_scan, d->o.store, 0);
    for (struct group *g; (g = group_scan_next(&d->way_scan)) != NULL;) {
        if (!group_in_the_way(g) || group_is_over(g))
            continue;
        group_mark(g); /* until it is out of the way */
        if (members_leave(g, &wait, &err) != ST_OK)
            log_err(d->o.log, LOG_DEBUG, "placement.in_the_way", &err);
    }
}

int64_t driver_round(struct driver *d)
{
    bool busy = false, keeps = false;
    size_t n_open = 0;

    for (struct drive *r = NULL; !is_stopping(d) && (r = next_drive(d, r)) != NULL;) {
        drive(d, r);
        keeps |= r->course.drains == 0;
        busy |= course_is_busy(&r->course);
        n_open += r->course.moves.open.n;
    }
    metric_set(d->m_open, (int64_t)n_open);
    make_way(d);
    if (!keeps)
        look_for_need(d);
    return (busy ? BUSY_MS : IDLE_MS) * (int64_t)NS_PER_MS;
}

/* What people ask of the driver: that a node is emptied, that policies are left alone for a while, and that what they place by hand stays. */
#include <stdio.h>
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "placement/driver_int.h"
#include "placement/pins.h"
#include "txn/admin/admin.h"
#include "txn/jobs/jobs_int.h"
#include "txn/run.h"

enum { TRIES_MAX = 100, LOOKS_MAX = 15 /* for a tablet that is between two leaders */ };
enum { LOCALITY_WAIT_S = 5 }; /* a node repeats its announcement at least every 2 s */

/* The job of that kind that has not ended, for this node (0: whatever it is for); NULL: there is none. All jobs are locked. */
static enum status find_job(struct txn *t, const char *kind, node_id node, struct arena *mem,
                            const struct job **out, struct err *err)
{
    struct job *jobs;
    size_t n;
    enum status st;

    TRY(jobs_list(t, TXN_LOCK_EXCLUSIVE, mem, &jobs, &n, err));
    *out = NULL;
    for (size_t i = 0; i < n && *out == NULL; i++) {
        struct rd args = rd_of(jobs[i].args);

        if (!job_ended(&jobs[i]) && strcmp(jobs[i].kind, kind) == 0 &&
            (node == 0 || rd_varint(&args) == node))
            *out = &jobs[i];
    }
out:
    return st;
}

/* What is to be done, in one transaction. */
struct errand {
    struct driver *driver; /* set by run(), as the next */
    struct arena mem;
    node_id node;
    enum driver_wish wish;
    size_t n_others; /* nodes that were drained when room was looked for */
    struct key_span keys;
    uint64_t job;
};

static enum status run(struct driver *d, txn_body *body, struct errand *io, struct err *err)
{
    enum status st;

    io->driver = d;
    arena_init(&io->mem, 0);
    st = txn_run(d->o.space, (struct txn_work){body, .arg = io},
                 &(struct txn_patience){.cancel = &d->stop}, err);
    arena_fini(&io->mem);
    if (st == ST_OK)
        jobs_kick(d->o.jobs);
    return st;
}

/* Draining */

/* Two drains that are asked for at once may each have room alone. */
static enum status check_no_news(struct txn *t, struct arena *mem, const struct errand *e,
                                 struct err *err)
{
    struct job *jobs;
    size_t n, n_others = 0;
    enum status st;

    TRY(jobs_list(t, TXN_LOCK_EXCLUSIVE, mem, &jobs, &n, err));
    for (size_t i = 0; i < n; i++)
        n_others += !job_ended(&jobs[i]) && strcmp(jobs[i].kind, DRIVER_DRAIN) == 0;
    if (n_others > e->n_others)
        st = err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "other nodes are being drained");
out:
    return st;
}

static enum status make_drain(struct txn *t, void *arg, struct err *err)
{
    struct errand *io = arg;
    const struct job *is;
    struct buf args = {0};
    char what[32];
    enum status st = find_job(t, DRIVER_DRAIN, io->node, &io->mem, &is, err);

    if (st != ST_OK)
        return st;
    if (is != NULL) {
        io->job = is->id;
        return ST_OK;
    }
    st = check_no_news(t, &io->mem, io, err);
    if (st != ST_OK)
        return st;
    (void)snprintf(what, sizeof what, "node %u", io->node);
    buf_put_varint(&args, io->node);
    st = job_create(
        io->driver->o.jobs, t,
        &(struct job_order){.kind = DRIVER_DRAIN, .what = what, .args = buf_bytes(&args)}, &io->job,
        err);
    buf_fini(&args);
    return st;
}

/* Before anything moves. */
static enum status check_room(struct driver *d, struct errand *io, struct err *err)
{
    const struct plan_tablet *stays;
    node_id node = io->node;
    struct view v;
    enum status st;

    TRY(driver_plan(d, node, &v, err));
    io->n_others = v.n_drained > 0 ? v.n_drained - 1 : 0;
    stays = view_stays(&v, node);
    if (stays == NULL)
        stays = view_stays_drained(&v);
    if (stays != NULL) {
        size_t at = topology_find(&v.t, node);
        const char *region = v.t.nodes[at].at.region;

        st = err_set(err, ST_REJECT, SQLSTATE_INSUFFICIENT_RESOURCES,
                     "the other nodes cannot take the replicas of node %u", node);
        (void)err_detail(err,
                         "Tablet %llu has %zu replicas, each on a different node, and no node that "
                         "is up%s%s can replace this node within the tablet's policy, which "
                         "may need a node in this zone.",
                         (unsigned long long)stays->group, stays->is.now.n,
                         *region == '\0' ? "" : " in region ", region);
        (void)err_hint(err,
                       "Add a node there first, or move the replicas elsewhere: ALTER CLUSTER "
                       "REPLACE NODE %u WITH NODE n. If the tablet can do with fewer replicas: "
                       "ALTER CLUSTER GROUP %llu REMOVE NODE %u",
                       node, (unsigned long long)stays->group, node);
    }
out:
    view_fini(&v);
    return st;
}

enum status driver_drain(struct driver *d, node_id node, uint64_t *out_job, struct err *err)
{
    struct errand e = {.node = node};
    enum status st = ST_OK;

    if (store_knows(d->o.store, node) == STORE_KNOWS_NOT)
        return err_set(err, ST_REJECT, SQLSTATE_UNDEFINED_OBJECT, "node %u does not exist", node);
    for (int i = 0; i < TRIES_MAX; i++) {
        TRY(check_room(d, &e, err));
        st = run(d, make_drain, &e, err);
        if (st != ST_RETRY || strcmp(err->sqlstate, SQLSTATE_OBJECT_IN_USE) != 0)
            break;
    }
    TRY(st);
    *out_job = e.job;
out:
    return st;
}

/* Pausing */

/* A job that pauses is what keeps others from coming. */
static enum status change_placement(struct txn *t, void *arg, struct err *err)
{
    struct errand *io = arg;
    const struct job_order order = {.kind = DRIVER_PLACEMENT, .what = DRIVER_PLACEMENT_WHAT};
    const struct job *is;
    struct job job;
    enum status st;

    TRY(find_job(t, DRIVER_PLACEMENT, 0, &io->mem, &is, err));
    if (is == NULL && io->wish == DRIVER_RESUME)
        goto out;
    if (is == NULL) {
        TRY(job_create(io->driver->o.jobs, t, &order, &io->job, err));
        TRY(job_read(t, io->job, TXN_LOCK_EXCLUSIVE, &io->mem, &job, err));
    } else {
        job = *is;
    }
    job.state = io->wish == DRIVER_PAUSE ? JOB_PAUSED : JOB_RUNNING;
    if (io->wish == DRIVER_PAUSE)
        job.node = 0;
    TRY(job_write(t, &job, err));
out:
    return st;
}

enum status driver_ask(struct driver *d, enum driver_wish wish, struct err *err)
{
    struct errand e = {.wish = wish};

    return run(d, change_placement, &e, err);
}

/* Changes by hand */

/* As its leader knows them: a view lacks the borders of tablets that have not reported. May look again. ST_NOTFOUND: all have a leader, and it is none of them. */
static enum status find_keys(struct driver *d, group_id group, struct view *io,
                             struct key_span *out, struct err *err)
{
    const struct txn_patience how = {.cancel = &d->stop};
    const struct topology_tablet *seen;
    struct txn_tablet tablet;
    enum status st;

    for (int i = 0; (seen = view_seen(io, group)) == NULL; i++) {
        if (i > 1 && !io->t.partial)
            return err_set(err, ST_NOTFOUND, SQLSTATE_UNDEFINED_OBJECT,
                           "no node reports being the leader of tablet %llu",
                           (unsigned long long)group);
        if (i == LOOKS_MAX)
            return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW, "tablet %llu has no leader",
                           (unsigned long long)group);
        if (i > 0)
            mono_sleep_until(mono_now() + COURSE_SOON_MS * (int64_t)NS_PER_MS);
        d->o.topology->look(d->o.topology->arg, &io->mem, &io->t);
    }
    TRY(txn_tablet_at(d->o.space, seen->start, &how, &io->mem, &tablet, err));
    *out = (struct key_span){tablet.start, tablet.end};
out:
    return st;
}

static enum status check_coming(const struct view *v, const struct driver_manual *m,
                                struct key_span keys, struct err *err)
{
    for (size_t i = 0; i < m->n_coming; i++) {
        const struct wanted_range *w = view_forbids(v, m->group, keys, m->coming[i].node);

        if (w == NULL)
            continue;
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "node %u is outside the residency of %s", m->coming[i].node, w->object);
        return err_hint(err, "Change its policy first (dropped rows keep their policy until they "
                             "are purged), or select other tablets with ALTER CLUSTER GROUP n.");
    }
    return ST_OK;
}

/* Is a node rejected only because its locality is not known here? */
static bool lacks_locality(const struct view *v, const struct driver_manual *m)
{
    for (size_t i = 0; i < m->n_coming; i++) {
        size_t at = topology_find(&v->t, m->coming[i].node);

        if (at < v->t.n && v->t.nodes[at].at.region[0] == '\0' &&
            view_forbids(v, m->group, (struct key_span){0}, m->coming[i].node) != NULL)
            return true;
    }
    return false;
}

/* A node that has just joined answers before its locality has reached all other nodes. */
static void await_localities(struct driver *d, const struct driver_manual *m, struct view *io)
{
    const int64_t deadline = mono_now() + LOCALITY_WAIT_S * (int64_t)NS_PER_S;

    while (lacks_locality(io, m) && mono_now() < deadline) {
        mono_sleep_until(mono_now() + COURSE_SOON_MS * (int64_t)NS_PER_MS);
        d->o.topology->look(d->o.topology->arg, &io->mem, &io->t);
    }
}

/* Where all keys may come to these nodes, a group need not have a leader yet. */
static enum status check_residency(struct driver *d, const struct driver_manual *m, struct err *err)
{
    struct key_span keys = {0};
    struct view v;
    enum status st;

    TRY(driver_look(d, 0, &v, err));
    await_localities(d, m, &v);
    if (m->group != 0 && check_coming(&v, m, keys, err) != ST_OK)
        TRY(find_keys(d, m->group, &v, &keys, err));
    st = check_coming(&v, m, keys, err);
out:
    view_fini(&v);
    return st == ST_NOTFOUND ? ST_REJECT : st;
}

static enum status check_promises(struct driver *d, const struct driver_manual *m, struct err *err)
{
    const struct wanted_range *w;
    struct view v;
    enum status st;

    TRY(driver_look(d, 0, &v, err));
    w = view_needs(&v, m->group, m->going);
    if (w != NULL) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "without node %u, %s would not meet the survival goal of its policy",
                      m->going, w->object);
        st = err_hint(err,
                      "Move its replicas to other nodes first (meridian node drain %u), or change "
                      "the policy.",
                      m->going);
    }
out:
    view_fini(&v);
    return st;
}

enum status driver_manual_begin(struct driver *d, const struct driver_manual *m, struct err *err)
{
    enum status st = m->n_coming == 0 ? ST_OK : check_residency(d, m, err);

    if (st == ST_OK && m->going != 0)
        st = check_promises(d, m, err);
    pthread_mutex_lock(&d->mu);
    d->n_manual += st == ST_OK;
    pthread_mutex_unlock(&d->mu);
    return st;
}

static enum status permit_once(struct driver *d, struct driver_manual *m, tstamp *out_deadline,
                               struct err *err)
{
    tstamp schema;
    enum status st;

    TRY(driver_schema(d, &schema, err));
    if (schema != m->schema)
        TRY(check_residency(d, m, err));
    m->schema = schema;
    st = driver_permit(d, schema, out_deadline, err);
out:
    return st;
}

enum status driver_manual_permit(struct driver *d, struct driver_manual *m,
                                 const struct members_wait *wait, tstamp *out_deadline,
                                 struct err *err)
{
    enum { CHECKS_MAX = 20 };
    enum status st = permit_once(d, m, out_deadline, err);

    for (int i = 1; st == ST_RETRY && i < CHECKS_MAX && mono_now() < wait->deadline_mono_ns; i++) {
        if (wait->cancel != NULL && __atomic_load_n(wait->cancel, __ATOMIC_RELAXED))
            break;
        st = permit_once(d, m, out_deadline, err);
    }
    return st;
}

void driver_manual_end(struct driver *d)
{
    pthread_mutex_lock(&d->mu);
    ASSERT(d->n_manual > 0);
    d->n_manual--;
    d->settled_mono = mono_now() + d->o.balance_after_ns;
    pthread_mutex_unlock(&d->mu);
}

bool driver_is_unsettled(struct driver *d)
{
    bool is;

    pthread_mutex_lock(&d->mu);
    is = d->n_manual > 0 || mono_now() < d->settled_mono;
    pthread_mutex_unlock(&d->mu);
    return is;
}

static enum status pin(struct txn *t, void *arg, struct err *err)
{
    const struct errand *e = arg;

    return pins_add(t, e->keys, err);
}

enum status driver_manual_pin(struct driver *d, const struct driver_manual *m, struct err *err)
{
    struct errand e = {.node = 0};
    struct view v;
    enum status st = ST_OK;

    if (!m->pins)
        return ST_OK;
    view_init(&v);
    if (m->group != 0)
        TRY(find_keys(d, m->group, &v, &e.keys, err));
    st = run(d, pin, &e, err);
out:
    view_fini(&v);
    return st == ST_NOTFOUND ? ST_OK : st; /* it has no keys, or is merged */
}

static enum status unpin_all(struct txn *t, void *arg, struct err *err)
{
    (void)arg;
    return pins_clear(t, err);
}

enum status driver_unpin_all(struct driver *d, struct err *err)
{
    return run(d, unpin_all, &(struct errand){0}, err);
}

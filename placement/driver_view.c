/* The driver looks: at nodes and tablets, at who is drained, at what people have placed by hand, and at the policies that are in force. */
#include <string.h>

#include "base/check.h"
#include "base/clock.h"
#include "placement/driver_int.h"
#include "placement/pins.h"
#include "txn/admin/erase.h"
#include "txn/admin/tablet_list.h"

enum {
    CUT_S = 2, /* a split has so long to find a quiet moment */
    ASK_S = 2, /* for the leaders of all tablets, plus the next for each */
    ASK_US_PER_TABLET = 1000
};

_Static_assert((int)VIEW_CATALOG_GROUP == (int)TXN_CATALOG_GROUP, "the core knows no txn/");

static node_id drained_by(const struct job *job)
{
    struct rd args = rd_of(job->args);

    return !job_ended(job) && strcmp(job->kind, DRIVER_DRAIN) == 0 ? (node_id)rd_varint(&args) : 0;
}

enum status driver_drained(struct driver *d, struct arena *mem, node_id **out, size_t *out_n,
                           struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY, .cancel = &d->stop};
    struct txn *t = NULL;
    struct job *jobs;
    size_t n;
    enum status st;

    TRY(txn_begin(d->o.space, &opts, &t, err));
    TRY(jobs_list(t, TXN_LOCK_NONE, mem, &jobs, &n, err));
    TRY(txn_answer(t, err));
    *out = arena_alloc(mem, (n + 1) * sizeof **out);
    *out_n = 0;
    for (size_t i = 0; i < n; i++)
        if (drained_by(&jobs[i]) != 0)
            (*out)[(*out_n)++] = drained_by(&jobs[i]);
out:
    txn_free(t);
    return st;
}

/* By the jobs, as they came; before there is one, a node is looked at as if it were the only one. */
static enum status look_for_drained(struct driver *d, node_id drains, struct view *io,
                                    struct err *err)
{
    bool has_job = drains == 0;
    node_id *nodes;
    size_t n;
    enum status st;

    TRY(driver_drained(d, &io->mem, &nodes, &n, err));
    for (size_t i = 0; i < n; i++)
        has_job |= nodes[i] == drains;
    if (!has_job)
        view_drain(io, drains, drains);
    for (size_t i = 0; i < n; i++)
        view_drain(io, nodes[i], drains);
out:
    return st;
}

static enum status look_for_pins(struct driver *d, struct view *io, struct err *err)
{
    struct txn_options opts = {.mode = TXN_READ_ONLY, .cancel = &d->stop};
    struct txn *t = NULL;
    enum status st;

    TRY(txn_begin(d->o.space, &opts, &t, err));
    TRY(pins_list(t, &io->mem, &io->pinned, &io->n_pinned, err));
    TRY(txn_answer(t, err));
out:
    txn_free(t);
    return st;
}

enum status driver_look(struct driver *d, node_id drains, struct view *out, struct err *err)
{
    const struct wanted_source *source = d->o.wanted;
    enum status st;

    view_init(out);
    d->o.topology->look(d->o.topology->arg, &out->mem, &out->t);
    pthread_mutex_lock(&d->mu);
    absences_judge(&d->absences, mono_now(), d->o.lost_after_ns, &out->t);
    pthread_mutex_unlock(&d->mu);
    TRY(look_for_drained(d, drains, out, err));
    TRY(look_for_pins(d, out, err));
    if (source != NULL)
        TRY(source->look(source->arg, &out->mem, &out->wanted, &out->n_wanted, err));
out:
    return st;
}

/* True: there are others now. */
static bool split_for_policies(struct driver *d, struct view *v)
{
    struct txn_patience how = {.cancel = &d->stop};
    struct bytes *cuts;
    size_t n = view_cuts(v, &cuts), n_made = 0;
    struct err err;

    for (size_t i = 0; i < n; i++) {
        how.deadline_mono_ns = mono_now() + CUT_S * (int64_t)NS_PER_S;
        if (txn_split(d->o.space, cuts[i], true, &how, &err) == ST_OK)
            n_made++;
        else /* the next look tries again */
            log_err(d->o.log, LOG_DEBUG, "placement.cut_put_off", &err);
    }
    return n_made > 0;
}

/* A later look shows what came of it. Each begins elsewhere, as a replica that is silent uses the time up. */
static void cut_old_logs(struct driver *d, struct view *v)
{
    const struct txn_patience how = {mono_now() + CUT_S * (int64_t)NS_PER_S, &d->stop};
    size_t first = (size_t)(mono_now() / NS_PER_MS);
    struct bytes *keys;
    size_t n = view_old_logs(v, &keys);

    for (size_t i = 0; i < n && mono_now() < how.deadline_mono_ns; i++)
        txn_erase_old_log(d->o.space, keys[(first + i) % n], &how);
}

enum status driver_plan(struct driver *d, node_id drains, struct view *out, struct err *err)
{
    enum status st;

    TRY(driver_look(d, drains, out, err));
    if (drains == 0 && split_for_policies(d, out)) {
        st = err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                     "splitting tablets at policy boundaries");
        goto out;
    }
    if (drains == 0)
        cut_old_logs(d, out);
    view_plan(out, drains);
out:
    return st;
}

/* A look lacks the tablets whose leader did not answer, so it is compared with a list of all. A
 * client waits for this, so a silent leader gets less than the operation timeout. */
static enum status check_seen(struct driver *d, struct view *v, struct err *err)
{
    const struct txn_patience how = {mono_now() + ASK_S * (int64_t)NS_PER_S +
                                         (int64_t)v->n * ASK_US_PER_TABLET * NS_PER_US,
                                     &d->stop};
    struct txn_tablets all;
    enum status st;

    TRY(txn_tablets_in(d->o.space, (struct key_span){0}, &how, &v->mem, &all, err));
    for (size_t i = 0; i < all.n; i++)
        if (view_tablet(v, all.items[i].group) == NULL)
            return err_set(err, ST_RETRY, SQLSTATE_CANNOT_CONNECT_NOW,
                           "the leader of tablet %llu has not reported",
                           (unsigned long long)all.items[i].group);
out:
    return st;
}

enum status driver_check_done(struct driver *d, struct err *err)
{
    struct moves moves = {.n = 0};
    char why[MOVES_TEXT_MAX];
    struct bytes *cuts;
    struct view v;
    enum status st;

    TRY(driver_look(d, 0, &v, err));
    view_plan(&v, 0);
    moves_make(&v, &moves);
    if (view_cuts(&v, &cuts) > 0)
        st = err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE,
                     "tablets must be split at policy boundaries");
    else if (moves.n > 0)
        st = err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "%zu step%s remaining", moves.n,
                     moves.n == 1 ? " is" : "s are");
    else if (view_blocked(&v, why, sizeof why))
        st = err_set(err, ST_RETRY, SQLSTATE_INSUFFICIENT_RESOURCES, "%s", why);
    else
        st = check_seen(d, &v, err);
out:
    moves_fini(&moves);
    view_fini(&v);
    return st;
}

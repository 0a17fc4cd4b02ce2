/* What of the past is here, and what goes. */
#include <stdlib.h>

#include "base/mutant.h"
#include "storage/mvcc/mvcc_collect.h"
#include "storage/tablet/tablet_int.h"

/* Whoever found the keys here, and reads them still, must know what their new owner removes. */
tstamp tablet_horizon(struct tablet *t)
{
    tstamp own = atomic_load(&t->horizon), since;
    struct tablet *heir = atomic_load(&t->heir);

    since = heir == NULL ? 0 : tablet_horizon(heir);
    return since > own ? since : own;
}

bool tablet_keeps(struct tablet *t, tstamp ts, struct bytes start, struct bytes end)
{
    struct tablet *heir = atomic_load(&t->heir);
    bool keeps = ts >= atomic_load(&t->horizon);

    if (!keeps) {
        pthread_mutex_lock(&t->mu);
        keeps = ts >= horizons_most(t->horizons, start, end);
        pthread_mutex_unlock(&t->mu);
    }
    return keeps && (heir == NULL || tablet_keeps(heir, ts, start, end));
}

struct horizons *tablet_horizons(struct tablet *t)
{
    struct tablet *heir = atomic_load(&t->heir);
    struct horizons *h;

    if (heir != NULL)
        return horizons_of(tablet_horizon(t));
    pthread_mutex_lock(&t->mu);
    h = horizons_copy(t->horizons);
    pthread_mutex_unlock(&t->mu);
    return h;
}

/* The pieces first: whoever finds the highest one too high looks at them. */
static void set_horizons_locked(struct tablet *t, struct horizons *h_take)
{
    free(t->horizons);
    t->horizons = h_take;
    atomic_store(&t->horizon, horizons_most(h_take, bytes_of(NULL, 0), bytes_of(NULL, 0)));
}

void tablet_set_horizons(struct tablet *t, struct horizons *h_take)
{
    pthread_mutex_lock(&t->mu);
    set_horizons_locked(t, h_take);
    pthread_mutex_unlock(&t->mu);
}

/* False: they are as high already, and so they are while a snapshot is installed. */
static bool raise_horizons(struct tablet *t, const struct horizons *h, struct buf *out_row)
{
    struct horizons *raised;
    bool rises;

    pthread_mutex_lock(&t->mu);
    raised = horizons_higher(t->horizons, h);
    rises = !horizons_eq(raised, t->horizons);
    horizons_encode(out_row, raised);
    set_horizons_locked(t, raised);
    pthread_mutex_unlock(&t->mu);
    return rises;
}

/* Memory first, so that no read that begins now believes what is about to go; then the row, in the same
 * table as the versions, so that no checkpoint holds their absence without it. */
enum status tablet_raise_horizons(struct tablet *t, const struct horizons *h, struct err *err)
{
    struct buf row = {0};
    enum status st = ST_OK;

    pthread_mutex_lock(&t->sweep_mu);
    if (raise_horizons(t, h, &row))
        st = tablet_put_state(t, STATE_HORIZON, buf_bytes(&row), err);
    pthread_mutex_unlock(&t->sweep_mu);
    buf_fini(&row);
    return st;
}

/* A merge may have brought keys, since the pass began, of which less has gone. Holding sweep_mu. */
static tstamp allowed(struct tablet *t, const struct tablet_collect *how, struct bytes start,
                      struct bytes end)
{
    tstamp least;

    pthread_mutex_lock(&t->mu);
    least = horizons_least(t->horizons, start, end);
    pthread_mutex_unlock(&t->mu);
    if (MUTATED(history_of_all_alike))
        return tablet_horizon(t);
    return how->horizon < least ? how->horizon : least; /* M9 */
}

static enum status collect_slice(struct tablet *t, const struct tablet_collect *how,
                                 struct arena *mem, struct mvcc_removed *io, struct err *err)
{
    struct mvcc_removal what = {.span = KEY_SPAN_OF(how),
                                .all = how->dead,
                                .max_rows = how->max_versions,
                                .resume = io->resume};
    enum status st = ST_NOTFOUND;

    *io = (struct mvcc_removed){.done = true};
    pthread_mutex_lock(&t->sweep_mu); /* installing, and changes of the range, want it as well */
    if (tablet_usable(t))
        st = ST_OK;
    if (st == ST_OK && range_cut(tablet_range(t), &what.span.start, &what.span.end)) {
        what.horizon = allowed(t, how, what.span.start, what.span.end);
        if (!how->dead || what.horizon == how->horizon) /* else a later pass removes it */
            st = mvcc_remove(t->engine, &what, mem, io, err);
    }
    if (how->dead && io->n_versions > 0)
        atomic_fetch_add(&t->sizing.erasures, 1);
    if (st == ST_OK && how->dead && t->sizing.saved.erasures != atomic_load(&t->sizing.erasures))
        st = tablet_forget_size_locked(t, err); /* its marks may be keys of the span */
    atomic_fetch_add(&t->sizing.removed, io->bytes);
    pthread_mutex_unlock(&t->sweep_mu);
    return st;
}

enum status tablet_collect(struct tablet *t, const struct tablet_collect *how, struct arena *mem,
                           bool *out_done, struct bytes *out_resume, uint64_t *out_removed,
                           struct err *err)
{
    struct mvcc_removed removed = {.resume = how->resume};
    enum status st;

    /* An erasure is confirmed by one call that finds the span empty. Passing the eras in which only
     * the rest of its table has records can take many slices. */
    do
        st = collect_slice(t, how, mem, &removed, err);
    while (st == ST_OK && how->dead && !removed.done && removed.n_versions == 0);
    *out_done = removed.done;
    *out_resume = removed.resume;
    *out_removed = removed.n_versions;
    return st;
}

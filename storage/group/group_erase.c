#include "storage/group/group_erase.h"

#include <stdlib.h>

#include "base/check.h"
#include "base/mutant.h"
#include "storage/group/group_int.h"
#include "storage/store_int.h"
#include "storage/upkeep.h"

enum { SLICE_VERSIONS = 2048 };

/* What is left of an erasure. */
struct sweep {
    struct buf start, end, resume;
    tstamp died;
};

void sweep_free(struct sweep *s)
{
    if (s == NULL)
        return;
    buf_fini(&s->start);
    buf_fini(&s->resume);
    buf_fini(&s->end);
    free(s);
}

static enum status rows_are_left(struct err *err)
{
    return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "its tablet still contains some");
}

static enum status sweep_slice(struct group *g, struct sweep *s, bool *out_done, struct err *err)
{
    const struct tablet_collect how = {.start = buf_bytes(&s->start),
                                       .end = buf_bytes(&s->end),
                                       .dead = true,
                                       .horizon = s->died,
                                       .max_versions = SLICE_VERSIONS,
                                       .resume = buf_bytes(&s->resume)};
    struct bytes resume;
    struct arena mem;
    uint64_t removed;
    enum status st;

    arena_init(&mem, 0);
    TRY(tablet_collect(g->tablet, &how, &mem, out_done, &resume, &removed, err));
    upkeep_removed(g->store->upkeep, removed);
    buf_assign(&s->resume, resume);
out:
    arena_fini(&mem);
    return st == ST_NOTFOUND ? rows_are_left(err) : st;
}

/* Reads of the range before its death are refused from then on (M9). */
static enum status raise_horizon(struct tablet *t, const struct group_erasure *what,
                                 struct err *err)
{
    const struct horizon pieces[] = {{{NULL, 0}, 0}, {what->start, what->died}, {what->end, 0}};
    struct horizons *h = horizons_make(pieces, sizeof pieces / sizeof *pieces);
    enum status st = tablet_raise_horizons(t, h, err);

    free(h);
    return st;
}

enum status group_sweep(struct group *g, const struct group_erasure *what, struct err *err)
{
    struct tablet *t = g->tablet;
    struct sweep *s = NULL, *none = NULL;
    bool done;
    enum status st;

    if (!tablet_usable(t) || tablet_applied_ts(t) < what->died ||
        tablet_unmoved_ts(t) <= what->died)
        return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "its replica is lagging");
    if (tablet_is_witness(t))
        return ST_OK;
    if (atomic_load(&g->sweep) != NULL)
        return rows_are_left(err);
    TRY(raise_horizon(t, what, err));
    s = xcalloc(1, sizeof *s);
    buf_assign(&s->start, what->start);
    buf_assign(&s->end, what->end);
    s->died = what->died;
    TRY(sweep_slice(g, s, &done, err));
    if (done)
        goto out;
    if (atomic_compare_exchange_strong(&g->sweep, &none, s))
        s = NULL;
    group_mark(g);
    upkeep_call(g->store->upkeep);
    st = rows_are_left(err);
out:
    sweep_free(s);
    return st;
}

/* After an error it is asked for again, and who asks hears of it. */
bool group_sweep_on(struct group *g)
{
    struct sweep *s = atomic_load(&g->sweep);
    struct err err;
    bool done;

    if (s == NULL)
        return false;
    if (sweep_slice(g, s, &done, &err) == ST_OK && !done)
        return true;
    sweep_free(atomic_exchange(&g->sweep, NULL));
    return false;
}

/* The segments are deleted only after the cut, or retiring them would copy the rows to LOG. */
static bool are_segments_erased_locked(struct group *g)
{
    struct store *s = g->store;

    if (!seglog_is_enabled(s->log) || MUTATED(erasure_leaves_segments))
        return true;
    if (g->erasure == 0 && atomic_load(&g->drop_agreed) >= atomic_load(&g->erased))
        g->erasure = retirer_request_erasure(&s->retirer);
    return g->erasure != 0 && retirer_has_erased(&s->retirer, g->erasure);
}

/* No slot that is applied after the death has rows of the range. Upkeep cuts the log up to there. */
static bool is_log_cut(struct group *g, tstamp died)
{
    bool is;

    pthread_mutex_lock(&g->mu);
    if (g->erased_ts < died) {
        g->erasure = 0;
        g->erased_ts = tablet_applied_ts(g->tablet);
        atomic_store(&g->erased, tablet_applied(g->tablet));
    }
    group_mark(g);
    is = g->report.first > atomic_load(&g->erased) && are_segments_erased_locked(g);
    pthread_mutex_unlock(&g->mu);
    return is;
}

enum status group_erase(struct group *g, const struct group_erasure *what, struct err *err)
{
    enum status st;

    TRY(group_sweep(g, what, err));
    if (!is_log_cut(g, what->died))
        st = err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "its log still contains some");
out:
    return st;
}

void group_erase_old_log(struct group *g)
{
    slot_no since = tablet_range(g->tablet)->since;

    pthread_mutex_lock(&g->mu);
    if (atomic_load(&g->erased) < since)
        atomic_store(&g->erased, since);
    pthread_mutex_unlock(&g->mu);
    group_mark(g);
    upkeep_call(g->store->upkeep);
}

#include "storage/group/group_erase.h"

#include <stdlib.h>

#include "storage/group/group_int.h"
#include "storage/store_int.h"
#include "storage/upkeep.h"

enum { SLICE_VERSIONS = 8192 };

/* Reads of the range before its death are refused from then on (M9). ST_RETRY: rows are left. */
static enum status sweep(struct tablet *t, const struct group_erasure *what, struct err *err)
{
    const struct horizon pieces[] = {{{NULL, 0}, 0}, {what->start, what->died}, {what->end, 0}};
    const struct tablet_collect how = {.start = what->start,
                                       .end = what->end,
                                       .dead = true,
                                       .horizon = what->died,
                                       .max_versions = SLICE_VERSIONS};
    struct horizons *h = horizons_make(pieces, sizeof pieces / sizeof *pieces);
    struct bytes resume;
    struct arena mem;
    uint64_t removed;
    bool done;
    enum status st;

    arena_init(&mem, 0);
    TRY(tablet_raise_horizons(t, h, err));
    st = tablet_collect(t, &how, &mem, &done, &resume, &removed, err);
    if (st == ST_NOTFOUND || (st == ST_OK && !done))
        st = err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "its tablet still has some");
out:
    arena_fini(&mem);
    free(h);
    return st;
}

/* No slot that is applied after the death has rows of the range. Upkeep cuts the log up to there. */
static bool is_log_cut(struct group *g, tstamp died)
{
    bool is;

    pthread_mutex_lock(&g->mu);
    if (g->erased_ts < died) {
        g->erased_ts = tablet_applied_ts(g->tablet);
        atomic_store(&g->erased, tablet_applied(g->tablet));
    }
    is = g->report.first > atomic_load(&g->erased);
    pthread_mutex_unlock(&g->mu);
    return is;
}

enum status group_erase(struct group *g, const struct group_erasure *what, struct err *err)
{
    struct tablet *t = g->tablet;
    enum status st = ST_OK;

    if (!tablet_usable(t) || tablet_applied_ts(t) < what->died ||
        tablet_unmoved_ts(t) <= what->died)
        return err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "its replica lags");
    if (!tablet_is_witness(t))
        TRY(sweep(t, what, err));
    if (!is_log_cut(g, what->died))
        st = err_set(err, ST_RETRY, SQLSTATE_OBJECT_IN_USE, "its log still has some");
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
    upkeep_call(g->store->upkeep);
}

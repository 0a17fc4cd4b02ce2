#include "sql/recovery/cluster_restore/cluster_restore.h"

#include <stdio.h>

#include "base/check.h"
#include "base/clock.h"
#include "placement/upgrade/cluster_rows.h"
#include "sql/recovery/cluster_restore/restore_int.h"
#include "txn/admin/shown.h"
#include "txn/run.h"

enum {
    IDLE_POLL_MS = 1000, /* how soon a node notices a round that another one coordinates */
    ROUND_POLL_MS = 100, /* while a round is in progress */
    CONFLICT_PAUSE_MS = 10
};

struct cluster_restore *cluster_restore_new(const struct cluster_restore_options *opts)
{
    struct cluster_restore *r = xcalloc(1, sizeof *r);
    pthread_condattr_t attr;

    r->o = *opts;
    r->m_lag = metrics_gauge(opts->metrics, "meridian_standby_lag_seconds",
                             "Age of the source's state that this standby serves; 0 otherwise.");
    r->m_read_only = metrics_gauge(opts->metrics, "meridian_cluster_read_only",
                                   "1 while the cluster is read-only, fenced, being restored or a "
                                   "standby.");
    r->m_keys =
        metrics_counter(opts->metrics, "meridian_restore_keys_total",
                        "Keys that this node has written for a cluster restore or standby.");
    pthread_mutex_init(&r->mu, NULL);
    pthread_condattr_init(&attr);
    pthread_condattr_setclock(&attr, CLOCK_MONOTONIC);
    pthread_cond_init(&r->wake, &attr);
    pthread_condattr_destroy(&attr);
    restore_register_jobs(r);
    return r;
}

void restore_wake_loader(struct cluster_restore *r)
{
    pthread_mutex_lock(&r->mu);
    r->woken = true;
    pthread_cond_signal(&r->wake);
    pthread_mutex_unlock(&r->mu);
}

void restore_interrupt_loader(struct cluster_restore *r)
{
    pthread_mutex_lock(&r->mu);
    __atomic_store_n(&r->interrupt, true, __ATOMIC_RELAXED);
    pthread_mutex_unlock(&r->mu);
    restore_wake_loader(r);
}

void cluster_restore_stop(struct cluster_restore *r)
{
    __atomic_store_n(&r->stop, true, __ATOMIC_RELAXED);
    restore_interrupt_loader(r);
}

void cluster_restore_free(struct cluster_restore *r)
{
    if (r == NULL)
        return;
    round_reader_close(&r->loader_reader);
    pthread_cond_destroy(&r->wake);
    pthread_mutex_destroy(&r->mu);
    free(r);
}

enum status restore_transact(struct cluster_restore *r, enum txn_mode mode,
                             enum status (*body)(struct txn *t, void *arg, struct err *err),
                             void *arg, const struct txn_patience *how, struct err *err)
{
    return txn_run(r->o.space, (struct txn_work){body, arg, mode, .idempotent = true}, how, err);
}

static enum status read_view(struct txn *t, void *arg, struct err *err)
{
    struct restore_view *view = arg;
    enum status st;

    view->n_parts = 0;
    TRY(restore_state_get(t, TXN_LOCK_NONE, view->mem, &view->state, err));
    if (view->state.round.phase != ROUND_NONE)
        TRY(restore_parts_list(t, view->mem, &view->parts, &view->n_parts, err));
out:
    return st;
}

enum status restore_view_read(struct cluster_restore *r, const struct txn_patience *how,
                              struct restore_view *io, struct err *err)
{
    return restore_transact(r, TXN_READ_ONLY, read_view, io, how, err);
}

enum status restore_job_state(struct cluster_restore *r, uint64_t id, const bool *cancel,
                              enum job_state *out, struct err *err)
{
    struct job job = {.state = JOB_DONE};
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    st = id == 0 ? ST_NOTFOUND : job_get(r->o.jobs, id, cancel, &mem, &job, err);
    *out = job.state;
    arena_fini(&mem);
    return st == ST_NOTFOUND ? ST_OK : st;
}

bool restore_error_is_local(const struct err *err)
{
    if (err->st == ST_REJECT)
        return strcmp(err->sqlstate, SQLSTATE_DISK_FULL) == 0;
    return err->st != ST_FATAL && strcmp(err->sqlstate, SQLSTATE_IO_ERROR) != 0;
}

void round_reader_close(struct round_reader *reader)
{
    if (reader->reader != NULL)
        backup_reader_close(reader->reader);
    reader->reader = NULL;
}

enum status round_reader_open(struct round_reader *io, const struct cluster_restore *r,
                              const struct restore_state *state, const bool *cancel,
                              struct err *err)
{
    tstamp from = state->round.method == ROUND_CHANGES ? state->applied : 0;
    struct destination *d;
    enum status st;

    ASSERT(state->round.method != ROUND_REVERT);
    TRY(destinations_find(r->o.destinations, state->destination, &d, err));
    if (io->reader != NULL && io->folder.destination == d && io->from == from &&
        io->to == state->round.to && strcmp(io->source, state->source) == 0)
        return ST_OK;
    round_reader_close(io);
    (void)snprintf(io->source, sizeof io->source, "%s", state->source);
    io->folder = (struct backup_folder){d, io->source, cancel};
    io->from = from;
    io->to = state->round.to;
    st = from != 0 ? backup_reader_open_changes(&io->folder, from, io->to, &io->reader, err)
                   : backup_reader_open(&io->folder, io->to, &io->reader, err);
out:
    return st;
}

/* 0 unless the state is that of a standby. */
static int64_t lag_ns(const struct cluster_restore *r, const struct restore_state *state)
{
    int64_t lag = txn_now(r->o.space) - state->applied;
    bool follows = state->standby && state->applied != 0 && state->promotion != PROMOTION_DONE;

    return follows && lag > 0 ? lag : 0;
}

enum status cluster_restore_status(struct cluster_restore *r, const struct txn_patience *how,
                                   struct arena *mem, struct restore_status *out, struct err *err)
{
    struct restore_view view = {.mem = mem};
    const struct restore_state *state = &view.state;
    struct cluster_mode mode;
    enum status st;

    TRY(cluster_mode_latest(r->o.cache, r->o.space, how, &mode, err));
    *out =
        (struct restore_status){.mode = mode.kind, .destination = "", .source = "", .warning = ""};
    TRY(restore_view_read(r, how, &view, err));
    out->destination = state->destination;
    out->source = state->source;
    out->restored_to = state->applied;
    out->promoted_at = state->promoted_at;
    out->lag_ns = lag_ns(r, state);
    out->warning = state->warning;
    out->skip_sequences = state->skip_sequences;
out:
    return st == ST_NOTFOUND ? ST_OK : st;
}

static void pause_loader(struct cluster_restore *r, int64_t ms)
{
    struct timespec until = cond_deadline(ms * NS_PER_MS);

    pthread_mutex_lock(&r->mu);
    while (!r->woken && !__atomic_load_n(&r->stop, __ATOMIC_RELAXED) &&
           pthread_cond_timedwait(&r->wake, &r->mu, &until) == 0)
        ;
    r->woken = false;
    __atomic_store_n(&r->interrupt, __atomic_load_n(&r->stop, __ATOMIC_RELAXED), __ATOMIC_RELAXED);
    pthread_mutex_unlock(&r->mu);
}

static void update_mode_metric(struct cluster_restore *r)
{
    struct catalog *c = catalog_cache_last(r->o.cache);

    if (c != NULL)
        metric_set(r->m_read_only, catalog_mode(c).kind != CLUSTER_MODE_READ_WRITE);
    catalog_unref(c);
}

/* Returns how many milliseconds to pause. */
static int64_t look_for_work(struct cluster_restore *r, struct arena *mem)
{
    struct restore_view view = {.mem = mem};
    struct err err;
    enum status st = restore_view_read(r, &(struct txn_patience){.cancel = &r->stop}, &view, &err);

    if (st != ST_OK)
        return IDLE_POLL_MS;
    metric_set(r->m_lag, lag_ns(r, &view.state) / NS_PER_S);
    if (view.state.round.phase == ROUND_NONE) {
        round_reader_close(&r->loader_reader);
        return IDLE_POLL_MS;
    }
    st = loader_work(r, &view, &err);
    if (st == ST_OK)
        return 0;
    if (st == ST_NOTFOUND)
        return ROUND_POLL_MS;
    return st == ST_ABORT ? CONFLICT_PAUSE_MS : IDLE_POLL_MS;
}

void cluster_restore_round(struct cluster_restore *r)
{
    int64_t pause_ms = IDLE_POLL_MS;
    struct arena mem;

    update_mode_metric(r);
    if (destinations_count(r->o.destinations) > 0) {
        fence_check_after_start(r);
        arena_init(&mem, 0);
        pause_ms = look_for_work(r, &mem);
        arena_fini(&mem);
    }
    pause_loader(r, pause_ms);
}

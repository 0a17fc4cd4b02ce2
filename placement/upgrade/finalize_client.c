/* ALTER CLUSTER SET VERSION and RESET VERSION: they start or cancel the job, and wait for it. */
#include <stdarg.h>
#include <stdio.h>

#include "placement/upgrade/cluster_rows.h"
#include "placement/upgrade/upgrade_int.h"
#include "txn/run.h"

enum { NOTICE_BYTES = 256 };

static void notice(const struct upgrade_wait *how, const char *fmt, ...) MRD_PRINTF(2, 3);

static void notice(const struct upgrade_wait *how, const char *fmt, ...)
{
    char text[NOTICE_BYTES];
    va_list ap;

    va_start(ap, fmt);
    (void)vsnprintf(text, sizeof text, fmt, ap); /* a longer text is cut */
    va_end(ap);
    how->notice(how->notice_arg, text);
}

struct watcher {
    const struct upgrade_wait *how;
    char told[NOTICE_BYTES];
};

static void on_progress(void *arg, const struct job *job)
{
    struct watcher *w = arg;
    const char *obstacle = job->state == JOB_PAUSED ? "it is paused" : job->waits_for;

    if (*obstacle == '\0' || strncmp(obstacle, w->told, sizeof w->told - 1) == 0)
        return;
    (void)snprintf(w->told, sizeof w->told, "%s", obstacle); /* a longer text is cut */
    notice(w->how, "job %llu is waiting: %s", (unsigned long long)job->id, obstacle);
}

static struct job_wait job_wait_of(struct watcher *w)
{
    return (struct job_wait){.cancel = w->how->cancel,
                             .leave = w->how->leave,
                             .deadline_mono_ns = w->how->deadline_mono_ns,
                             .progress = on_progress,
                             .arg = w};
}

static enum status check_target(uint32_t version, uint32_t in_force, struct err *err)
{
    if (version > VERSION_LATEST)
        return err_set(err, ST_REJECT, SQLSTATE_INVALID_PARAMETER_VALUE,
                       "cluster version %u is unknown to release %s, which supports versions %d "
                       "to %d",
                       version, version_release(), VERSION_OLDEST, VERSION_LATEST);
    if (version >= in_force)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "the cluster is at version %u, which cannot be lowered", in_force);
    return err_hint(err, "To go back, restore an earlier backup or dump into a new cluster.");
}

/* Step (a), ahead of the job, so that a statement that cannot succeed leaves nothing behind. */
static enum status check_nodes(struct upgrade *u, uint32_t version, struct err *err)
{
    struct version_poll poll;
    struct arena mem;
    enum status st;

    arena_init(&mem, 0);
    poll = upgrade_poll(u, (struct version_request){VERSION_OP_STATUS, 0, version}, &mem);
    st = version_poll_check(&poll, version, err);
    arena_fini(&mem);
    if (st != ST_OK) {
        struct err why = *err;

        st = err_set(err, ST_REJECT, why.sqlstate, "cannot finalize cluster version %u: %s",
                     version, why.msg);
        (void)err_hint(err, "%s", why.hint);
    }
    return st;
}

struct start {
    struct upgrade *upgrade;
    uint32_t version;
    struct finalize_state state;
};

static enum status start_unless_started(struct txn *t, void *arg, struct err *err)
{
    struct start *s = arg;
    enum status st;

    TRY(finalize_read(t, TXN_LOCK_EXCLUSIVE, &s->state, err));
    if (s->state.is_active || s->state.version >= s->version)
        return ST_OK;
    txn_frees_room(t);
    TRY(finalize_create(s->upgrade, t, s->version, &s->state.job, err));
    s->state.is_active = true;
    s->state.target = s->version;
out:
    return st;
}

static enum status await_finalization(struct upgrade *u, const struct start *s,
                                      const struct upgrade_wait *how, struct err *err)
{
    struct watcher watcher = {.how = how};
    struct job_wait wait = job_wait_of(&watcher);
    enum status st;

    if (s->state.is_cancelling) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "an earlier finalization, job %llu, is still being reset",
                      (unsigned long long)s->state.job);
        return err_hint(err, "SHOW JOBS says what it waits for.");
    }
    if (s->state.target != s->version) {
        (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                      "job %llu is finalizing cluster version %u", (unsigned long long)s->state.job,
                      s->state.target);
        return err_hint(err, "Wait for it, or abandon it with ALTER CLUSTER RESET VERSION.");
    }
    jobs_kick(u->o.jobs);
    st = job_wait(u->o.jobs, s->state.job, &wait, err);
    if (st != ST_OK && err->hint[0] == '\0')
        (void)err_hint(err, "A version that has committed stays. See SHOW CLUSTER version.");
    return st;
}

enum status upgrade_finalize(struct upgrade *u, uint32_t version, const struct upgrade_wait *how,
                             struct err *err)
{
    const struct txn_patience limits = {how->deadline_mono_ns, how->cancel};
    struct start start = {.upgrade = u, .version = version};
    uint32_t in_force;
    enum status st;

    TRY(cluster_version_refresh(u->o.space, &limits, &in_force, err));
    TRY(check_target(version, in_force, err));
    TRY(finalize_look(u, &limits, &start.state, err));
    if (version > in_force && !start.state.is_active) {
        TRY(check_nodes(u, version, err));
        TRY(txn_run(u->o.space, (struct txn_work){start_unless_started, &start, .idempotent = true},
                    &limits, err));
    }
    if (start.state.is_active && (version > in_force || version == start.state.target))
        return await_finalization(u, &start, how, err);
    notice(how, "the cluster is already at version %u", version);
out:
    return st;
}

static enum status check_uncommitted(const struct finalize_state *state, uint32_t target,
                                     struct err *err)
{
    if (state->version < target)
        return ST_OK;
    (void)err_set(err, ST_REJECT, SQLSTATE_OBJECT_NOT_IN_PREREQUISITE_STATE,
                  "cluster version %u is final and cannot be reset", state->version);
    return err_hint(err, "To go back, restore an earlier backup or dump into a new cluster.");
}

/* Cancels the job and waits until it has ended in any way. *out is the state after that. */
static enum status cancel_job(struct upgrade *u, uint64_t job, uint32_t target,
                              const struct upgrade_wait *how, struct finalize_state *out,
                              struct err *err)
{
    const struct txn_patience limits = {how->deadline_mono_ns, how->cancel};
    const struct job_patience ask_limits = {how->cancel, how->deadline_mono_ns, 0};
    struct watcher watcher = {.how = how};
    struct job_wait wait = job_wait_of(&watcher);
    struct err ignored;
    enum status st, outcome = job_ask(u->o.jobs, job, JOB_CANCEL, &ask_limits, err);

    wait.only_watches = true;
    if (outcome == ST_OK) {
        TRY(finalize_look(u, &limits, out, err));
        TRY(check_uncommitted(out, target, err));
        outcome = job_wait(u->o.jobs, job, &wait, err);
    }
    st = finalize_look(u, &limits, out, outcome == ST_OK ? err : &ignored);
    if (outcome != ST_OK && (st != ST_OK || (out->is_active && out->job == job)))
        st = outcome;
out:
    return st;
}

/* A node that a stale runner has raised may be unable to read that its job has ended. */
static void lower_leftovers(struct upgrade *u, uint64_t job)
{
    struct arena mem;

    arena_init(&mem, 0);
    (void)upgrade_poll(u, (struct version_request){VERSION_OP_LOWER, job, 0}, &mem); /* see above */
    arena_fini(&mem);
}

enum status upgrade_reset(struct upgrade *u, const struct upgrade_wait *how, struct err *err)
{
    const struct txn_patience limits = {how->deadline_mono_ns, how->cancel};
    struct finalize_state state;
    uint32_t in_force, target;
    enum status st;

    TRY(cluster_version_refresh(u->o.space, &limits, &in_force, err));
    TRY(finalize_look(u, &limits, &state, err));
    target = state.is_active ? state.target : VERSION_LATEST;
    TRY(check_uncommitted(&state, target, err));
    if (state.is_active) {
        TRY(cancel_job(u, state.job, target, how, &state, err));
        TRY(check_uncommitted(&state, target, err));
    } else {
        lower_leftovers(u, state.job);
        notice(how, "no finalization is in progress");
    }
out:
    return st;
}

/*
 * The job that finalizes an upgrade. Its argument is the version, and its progress is whether the
 * version row has committed. Steps (a) to (c) are one slice, so a runner that takes the job over
 * checks every node again before it raises any.
 */
#include <stdio.h>

#include "base/clock.h"
#include "base/mutant.h"
#include "placement/upgrade/cluster_rows.h"
#include "placement/upgrade/upgrade_int.h"
#include "txn/run.h"

enum { SAVE_WAIT_MS = 1250 };

static const uint8_t committed[] = {1};

static bool has_committed(const struct job *job)
{
    return job->at.len > 0;
}

/* Returns the version that the job finalizes, or 0 if its arguments are damaged. */
static uint32_t target_of(const struct job *job)
{
    struct rd args = rd_of(job->args);
    uint32_t version = rd_u32(&args);

    return args.bad ? 0 : version;
}

static enum status hold_at(struct upgrade *u, const char *point, struct err *err)
{
    if (!FAULT(u->o.faults, point))
        return ST_OK;
    return err_set(err, ST_RETRY, SQLSTATE_IO_ERROR, "held at fault point %s", point);
}

static enum status ask_all(struct upgrade *u, struct job_slice *s, enum version_op op,
                           uint32_t version, struct err *err)
{
    struct version_poll poll =
        upgrade_poll(u, (struct version_request){op, s->job.id, version}, s->mem);

    return version_poll_check(&poll, version, err);
}

/* Saves the job, together with the version row unless `version` is 0. */
static enum status save(struct job_slice *s, uint32_t version, struct err *err)
{
    struct txn *t = NULL;
    enum status st;

    /* The polls have deadlines of their own, and may have used up that of the slice. */
    s->deadline_mono_ns = mono_now() + SAVE_WAIT_MS * (int64_t)NS_PER_MS;
    TRY(job_begin(s, &t, err));
    txn_frees_room(t);
    TRY(job_save(s, t, err));
    if (version != 0)
        TRY(cluster_version_write(t, version, err));
    TRY(txn_commit_wait(t, NULL, err));
out:
    txn_free(t);
    return st;
}

static enum status raise_and_commit(struct upgrade *u, struct job_slice *s, uint32_t version,
                                    struct err *err)
{
    enum status st;

    TRY(hold_at(u, "version.check", err));
    TRY(ask_all(u, s, VERSION_OP_STATUS, version, err));
    if (!MUTATED(commit_before_minimums))
        TRY(ask_all(u, s, VERSION_OP_RAISE, version, err)); /* U2, U3 */
    TRY(hold_at(u, "version.commit", err));
    s->job.at = bytes_of(committed, sizeof committed);
    TRY(save(s, version, err));
out:
    return st;
}

static enum status activate(struct upgrade *u, struct job_slice *s, uint32_t version,
                            struct err *err)
{
    enum status st;

    TRY(hold_at(u, "version.activate", err));
    /* There is no way back, so even a node that refuses is waited for. */
    if (ask_all(u, s, VERSION_OP_ACTIVATE, version, err) != ST_OK)
        return err->st = ST_RETRY;
    TRY(hold_at(u, "version.finish", err));
    s->job.state = JOB_DONE;
    TRY(save(s, 0, err));
out:
    return st;
}

static enum status step(void *arg, struct job_slice *s, struct err *err)
{
    uint32_t version = target_of(&s->job);

    if (version == 0)
        return err_set(err, ST_REJECT, SQLSTATE_DATA_CORRUPTED,
                       "the arguments of job %llu are damaged", (unsigned long long)s->job.id);
    return has_committed(&s->job) ? activate(arg, s, version, err)
                                  : raise_and_commit(arg, s, version, err);
}

/* U4: minimums are lowered only after the job's row has ruled out the commit. So a failure is first
 * saved as a cancellation that carries the error. */
static enum status undo(void *arg, struct job_slice *s, struct err *err)
{
    enum status st;

    if (has_committed(&s->job) && !MUTATED(reset_after_commit)) {
        s->job.state = JOB_RUNNING;
        err_clear(&s->job.error);
    } else if (s->job.state == JOB_FAILED) {
        s->job.state = JOB_CANCELLING;
    } else {
        TRY(ask_all(arg, s, VERSION_OP_LOWER, 0, err));
        if (s->job.error.msg[0] != '\0')
            s->job.state = JOB_FAILED;
    }
    TRY(save(s, 0, err));
out:
    return st;
}

void finalize_register(struct upgrade *u)
{
    jobs_register(u->o.jobs,
                  &(struct job_kind){.name = FINALIZE_KIND, .arg = u, .step = step, .undo = undo});
}

enum status finalize_create(struct upgrade *u, struct txn *t, uint32_t version, uint64_t *out_id,
                            struct err *err)
{
    struct buf args = {0};
    char what[32];
    enum status st;

    buf_put_u32(&args, version);
    (void)snprintf(what, sizeof what, "cluster version %u", version); /* fits */
    st = job_create(
        u->o.jobs, t,
        &(struct job_order){.kind = FINALIZE_KIND, .what = what, .args = buf_bytes(&args)}, out_id,
        err);
    buf_fini(&args);
    return st;
}

enum status finalize_read(struct txn *t, enum txn_lock lock, struct finalize_state *out,
                          struct err *err)
{
    struct finalize_state state = {0};
    struct arena mem;
    struct job *jobs;
    size_t n;
    enum status st;

    arena_init(&mem, 0);
    TRY(cluster_version_read(t, lock, &state.version, err));
    TRY(jobs_list(t, lock == TXN_LOCK_NONE ? lock : TXN_LOCK_SHARED, &mem, &jobs, &n, err));
    for (size_t i = 0; i < n; i++) {
        if (strcmp(jobs[i].kind, FINALIZE_KIND) != 0)
            continue;
        state.job = jobs[i].id;
        state.target = target_of(&jobs[i]);
        state.is_active = !job_ended(&jobs[i]);
        state.is_cancelling = jobs[i].state == JOB_CANCELLING && !has_committed(&jobs[i]);
    }
    *out = state;
out:
    arena_fini(&mem);
    return st;
}

static enum status read_unlocked(struct txn *t, void *out, struct err *err)
{
    return finalize_read(t, TXN_LOCK_NONE, out, err);
}

enum status finalize_look(struct upgrade *u, const struct txn_patience *how,
                          struct finalize_state *out, struct err *err)
{
    return txn_run(u->o.space, (struct txn_work){read_unlocked, out, .mode = TXN_READ_ONLY}, how,
                   err);
}
